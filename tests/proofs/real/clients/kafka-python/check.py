"""kafka-python and confluent-kafka, against the broker on the port given: topics, producers with each compression, a consumer
group and its offsets. Their own code, their own defaults."""

import sys

CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
KEYS = 5
EACH = 10  # records of a key, for each compression
ALL = KEYS * EACH * len(CODECS)


def records(codec):
    """Keys and values; the values of a key count up over all codecs."""
    first = CODECS.index(codec) * EACH
    return [(b"key-%d" % key, b"%d" % (first + n)) for n in range(EACH) for key in range(KEYS)]


def in_order(read):
    assert len(read) == ALL, f"{len(read)} of {ALL} records were read"
    for key in {key for key, _ in read}:
        values = [int(value) for k, value in read if k == key]
        assert values == list(range(EACH * len(CODECS))), f"{key}: {values}"


def kafka_python(address):
    from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer
    from kafka.admin import NewTopic

    admin = KafkaAdminClient(bootstrap_servers=address)
    admin.create_topics([NewTopic("kafka-python", 3, 1)])
    for codec in CODECS:
        compression = None if codec == "none" else codec
        producer = KafkaProducer(bootstrap_servers=address, compression_type=compression)
        sent = [producer.send("kafka-python", key=key, value=value) for key, value in records(codec)]
        for future in sent:
            future.get(timeout=20)
        producer.close()
    group = {"group_id": "kafka-python", "auto_offset_reset": "earliest", "enable_auto_commit": False}
    consumer = KafkaConsumer("kafka-python", bootstrap_servers=address, consumer_timeout_ms=20_000, **group)
    read = []
    while len(read) < ALL:
        read.append(next(consumer))
    consumer.commit()
    consumer.close()
    in_order([(record.key, record.value) for record in read])

    (offsets,) = admin.list_group_offsets("kafka-python").values()
    assert sum(offset.offset for offset in offsets.values()) == ALL, offsets
    assert admin.describe_groups(["kafka-python"])["kafka-python"]["group_state"] == "Empty"
    admin.create_partitions({"kafka-python": 5})
    (topic,) = admin.describe_topics(["kafka-python"])
    assert len(topic["partitions"]) == 5, topic
    admin.delete_groups(["kafka-python"])
    admin.delete_topics(["kafka-python"])


def confluent_kafka(address):
    from confluent_kafka import Consumer, ConsumerGroupState, KafkaException, Producer, TopicPartition
    from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic

    broker = {"bootstrap.servers": address}
    admin = AdminClient(broker)
    admin.create_topics([NewTopic("confluent", 3, 1)])["confluent"].result(20)

    def delivered(error, _):
        if error:
            raise KafkaException(error)

    for codec in CODECS:
        producer = Producer({**broker, "enable.idempotence": True, "compression.type": codec})
        for key, value in records(codec):
            producer.produce("confluent", key=key, value=value, on_delivery=delivered)
        assert producer.flush(20) == 0
    group = {"group.id": "confluent", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = Consumer({**broker, **group})
    consumer.subscribe(["confluent"])
    read = []
    while len(read) < ALL:
        record = consumer.poll(20)
        assert record and not record.error(), f"after {len(read)} records: {record and record.error()}"
        read.append((record.key(), record.value()))
    consumer.commit(asynchronous=False)
    offsets = consumer.committed([TopicPartition("confluent", n) for n in range(3)], 20)
    assert sum(max(offset.offset, 0) for offset in offsets) == ALL, offsets
    consumer.close()
    in_order(read)

    described = admin.describe_consumer_groups(["confluent"])["confluent"].result(20)
    assert described.state == ConsumerGroupState.EMPTY, described.state
    admin.create_partitions([NewPartitions("confluent", 5)])["confluent"].result(20)
    assert len(admin.list_topics("confluent", 20).topics["confluent"].partitions) == 5
    admin.delete_consumer_groups(["confluent"])["confluent"].result(20)
    admin.delete_topics(["confluent"])["confluent"].result(20)


{"kafka-python": kafka_python, "confluent-kafka": confluent_kafka}[sys.argv[2]](f"127.0.0.1:{sys.argv[1]}")
print(f"{ALL} records, {len(CODECS)} codecs, a group, topics")
