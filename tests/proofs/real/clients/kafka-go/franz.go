package main

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func withFranz(ctx context.Context, address string) {
	seeds := kgo.SeedBrokers(address)
	client, err := kgo.NewClient(seeds)
	check(err, "connect")
	defer client.Close()
	admin := kadm.NewClient(client)
	_, err = admin.CreateTopic(ctx, 3, 1, nil, "franz")
	check(err, "create a topic")
	compressions := []kgo.CompressionCodec{
		kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(),
	}
	for codec, compression := range compressions {
		producer, err := kgo.NewClient(seeds, kgo.ProducerBatchCompression(compression), kgo.DefaultProduceTopic("franz"))
		check(err, "start a producer")
		var records []*kgo.Record
		for n := range keys * each {
			key, value := record(codec, n)
			records = append(records, &kgo.Record{Key: []byte(key), Value: []byte(value)})
		}
		check(producer.ProduceSync(ctx, records...).FirstErr(), "produce")
		producer.Close()
	}
	member, err := kgo.NewClient(seeds, kgo.ConsumerGroup("franz"), kgo.ConsumeTopics("franz"), kgo.DisableAutoCommit())
	check(err, "start a group")
	read := &seen{next: map[string]int{}}
	for last := false; !last; {
		fetches := member.PollFetches(ctx)
		check(fetches.Err(), "fetch")
		fetches.EachRecord(func(record *kgo.Record) { last = read.take(record.Key, record.Value) || last })
	}
	check(member.CommitUncommittedOffsets(ctx), "commit")
	groups, err := admin.DescribeGroups(ctx, "franz")
	check(err, "describe the group")
	must(groups["franz"].State == "Stable", "the group is %s", groups["franz"].State)
	member.Close()

	offsets, err := admin.FetchOffsets(ctx, "franz")
	check(err, "read the group's offsets")
	committed := int64(0)
	offsets.Each(func(offset kadm.OffsetResponse) { committed += offset.At })
	must(committed == all, "%d of %d records are committed", committed, all)
	grown, err := admin.CreatePartitions(ctx, 2, "franz")
	check(err, "add partitions")
	check(grown["franz"].Err, "add partitions")
	topics, err := admin.ListTopics(ctx, "franz")
	check(err, "describe the topic")
	must(len(topics["franz"].Partitions) == 5, "there are %d partitions", len(topics["franz"].Partitions))
	_, err = admin.DeleteGroup(ctx, "franz")
	check(err, "delete the group")
	_, err = admin.DeleteTopic(ctx, "franz")
	check(err, "delete the topic")
}
