package main

import (
	"context"

	"github.com/IBM/sarama"
)

// member reads until it has seen all records.
type member struct {
	seen *seen
	done context.CancelFunc
}

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case message, open := <-claim.Messages():
			if !open {
				return nil
			}
			last := m.seen.take(message.Key, message.Value)
			session.MarkMessage(message, "")
			if last {
				m.done()
			}
		case <-session.Context().Done():
			return nil
		}
	}
}

func withSarama(ctx context.Context, address string) {
	brokers := []string{address}
	config := sarama.NewConfig()
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Net.MaxOpenRequests = 1 // sarama demands it of an idempotent producer
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	admin, err := sarama.NewClusterAdmin(brokers, config)
	check(err, "connect")
	check(admin.CreateTopic("sarama", &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: 1}, false), "create a topic")
	for codec := range codecs {
		config.Producer.Compression = sarama.CompressionCodec(codec)
		producer, err := sarama.NewSyncProducer(brokers, config)
		check(err, "start a producer")
		var messages []*sarama.ProducerMessage
		for n := range keys * each {
			key, value := record(codec, n)
			messages = append(messages, &sarama.ProducerMessage{
				Topic: "sarama", Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(value),
			})
		}
		check(producer.SendMessages(messages), "produce with "+config.Producer.Compression.String())
		check(producer.Close(), "close the producer")
	}
	group, err := sarama.NewConsumerGroup(brokers, "sarama", config)
	check(err, "start a group")
	reading, done := context.WithCancel(ctx)
	read := &seen{next: map[string]int{}}
	check(group.Consume(reading, []string{"sarama"}, member{read, done}), "consume")
	check(group.Close(), "leave the group")
	must(read.count == all, "%d of %d records were read", read.count, all)

	offsets, err := admin.ListConsumerGroupOffsets("sarama", map[string][]int32{"sarama": {0, 1, 2}})
	check(err, "read the group's offsets")
	committed := int64(0)
	for partition := range int32(3) {
		committed += offsets.GetBlock("sarama", partition).Offset
	}
	must(committed == all, "%d of %d records are committed", committed, all)
	groups, err := admin.DescribeConsumerGroups([]string{"sarama"})
	check(err, "describe the group")
	must(groups[0].State == "Empty", "the group is %s", groups[0].State)
	check(admin.CreatePartitions("sarama", 5, nil, false), "add partitions")
	topics, err := admin.DescribeTopics([]string{"sarama"})
	check(err, "describe the topic")
	must(len(topics[0].Partitions) == 5, "there are %d partitions", len(topics[0].Partitions))
	check(admin.DeleteConsumerGroup("sarama"), "delete the group")
	check(admin.DeleteTopic("sarama"), "delete the topic")
}
