//! What a producer is told is stored, is stored; and what Kafka would store, is not refused.

use crate::client::{Client, Folder, config, with, with_server};
use crate::requests::*;
use dist_message_log::{
    Acks, Batch, Flush, Offset, Op, Refusal, Replica, ReplicaConfig, Reply, Request, Ret,
};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::ApiKey;
use node::Addr;
use node::shell::{Shell, ShellConfig};

#[test]
fn other_records_under_used_numbers_are_refused() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let id = new_producer(&mut client).await;
        let batch = |sequence, records| {
            stamped(&Batch::of(&vec![record("lamp", 100); records]), id, sequence)
        };
        for number in 0..7 {
            let answer = produced(&mut client, 0, batch(2 * number, 2).bytes()).await;
            assert_eq!(answer, (0, i64::from(2 * number)));
        }
        // Beyond the next number, a part of a batch, across two batches, and before all that the table knows.
        for (sequence, records) in [(12, 3), (12, 1), (11, 2), (0, 1)] {
            let answer = produced(&mut client, 0, batch(sequence, records).bytes()).await;
            let why = ResponseError::OutOfOrderSequenceNumber.code();
            assert_eq!(answer, (why, -1), "{records} records from number {sequence} on");
        }
        assert_eq!(produced(&mut client, 0, batch(12, 2).bytes()).await, (0, 12), "a copy");
        assert_eq!(offset_of(&mut client, 0, -1).await, 14);
    });
}

#[test]
fn the_given_replica_refuses_them_without_the_server() {
    with_server(None, async |_| {
        let config = ReplicaConfig::of_stage(6, None);
        let replica: Shell<Replica> =
            Shell::boot(ShellConfig::new(Addr(1)), config.into()).unwrap();
        let ask = async |sequence, records| {
            let batch = stamped(&Batch::of(&vec![record("lamp", 100); records]), 7, sequence);
            replica.call(Op::Ask(Request::Produce { acks: Acks::All, batch })).await.unwrap()
        };
        let stored = |base_offset| Ret::Reply(Reply::Produced { base_offset });
        for number in 0..7 {
            assert_eq!(ask(2 * number, 2).await, stored(Some(Offset(u64::from(2 * number)))));
        }
        for (sequence, records) in [(12, 3), (12, 1), (11, 2), (2, 3), (0, 2)] {
            let refused = Ret::Reply(Reply::Refused(Refusal::OutOfOrderSequence));
            assert_eq!(ask(sequence, records).await, refused, "{records} from {sequence} on");
        }
        assert_eq!(ask(12, 2).await, stored(Some(Offset(12))), "a copy");
    });
}

#[test]
fn a_producer_goes_on_after_the_broker_has_lost_its_memory() {
    let old = with_server(None, async |server| new_producer(&mut Client::new(&server)).await);
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_ne!(new_producer(&mut client).await, old);
        assert_eq!(produced(&mut client, 0, stamped(&one("lamp"), old, 9).bytes()).await, (0, 0));
    });
}

#[test]
fn a_producer_goes_on_in_a_new_topic_of_the_same_name() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let id = new_producer(&mut client).await;
        let batch = |sequence| stamped(&one("lamp"), id, sequence);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        // No topic was deleted yet, so batch 0 cannot have been stored anywhere.
        let gap = ResponseError::OutOfOrderSequenceNumber.code();
        assert_eq!(produced(&mut client, 0, batch(1).bytes()).await, (gap, -1));
        assert_eq!(produced(&mut client, 0, batch(0).bytes()).await, (0, 0));
        assert_eq!(deleted(&mut client).await, 0);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        for (sequence, offset) in [(1, 0), (1, 0), (2, 1)] {
            assert_eq!(produced(&mut client, 0, batch(sequence).bytes()).await, (0, offset));
        }
    });
}

#[test]
fn a_producer_that_wants_no_answer_may_close_at_once() {
    let folder = Folder::new("closes");
    let mut config = config(Some(folder.path()));
    config.flush = Flush::Synced;
    with(config, async |server| {
        let (mut client, mut producer) = (Client::new(&server), Client::new(&server));
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let request = produce(0, one("lamp").bytes()).with_acks(0).with_timeout_ms(0);
        for _ in 0..20 {
            producer.send(ApiKey::Produce, 7, &request).await;
        }
        producer.close().await;
        assert_eq!(offset_of(&mut client, 0, -1).await, 20);
    });
}

#[test]
fn a_leader_waits_for_no_more_replicas_than_there_are() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[("min.insync.replicas", "2")]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
    });
}
