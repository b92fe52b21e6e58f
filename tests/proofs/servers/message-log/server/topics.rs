//! Topics: created, described, grown and deleted; and what of them is refused.

use crate::client::{Client, with_server};
use crate::requests::*;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::create_partitions_request::{
    CreatePartitionsAssignment, CreatePartitionsTopic,
};
use kafka_protocol::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic};
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::*;
use kafka_protocol::protocol::StrBytes;

/// The error of the topic, and the number of its partitions.
async fn described(client: &mut Client) -> (i16, usize) {
    let topic = MetadataRequestTopic::default().with_name(Some(orders()));
    let request = MetadataRequest::default()
        .with_topics(Some(vec![topic]))
        .with_allow_auto_topic_creation(false);
    let answer: MetadataResponse = client.call(ApiKey::Metadata, 5, &request).await;
    (answer.topics[0].error_code, answer.topics[0].partitions.len())
}

pub async fn grown(client: &mut Client, count: i32) -> i16 {
    let topic = CreatePartitionsTopic::default().with_name(orders()).with_count(count);
    let request = CreatePartitionsRequest::default().with_topics(vec![topic]);
    let answer: CreatePartitionsResponse = client.call(ApiKey::CreatePartitions, 0, &request).await;
    answer.results[0].error_code
}

#[test]
fn a_topic_grows_and_goes_and_comes_back_empty() {
    let folder = crate::client::Folder::new("topics");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        let unknown = ResponseError::UnknownTopicOrPartition.code();
        assert_eq!(described(&mut client).await, (unknown, 0));
        assert_eq!(deleted(&mut client).await, unknown);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 1, one("lamp").bytes()).await.0, unknown);
        assert_eq!(grown(&mut client, 3).await, 0);
        assert_eq!(grown(&mut client, 3).await, ResponseError::InvalidPartitions.code());
        assert_eq!(described(&mut client).await, (0, 3));
        assert_eq!(produced(&mut client, 2, one("lamp").bytes()).await, (0, 0));
        // A consumer waits for a record that will never come.
        let mut waiting = Client::new(&server);
        waiting.send(ApiKey::Fetch, 10, &fetch(2, 1, 60_000)).await;
        tokio::task::yield_now().await;
        assert_eq!(deleted(&mut client).await, 0);
        let answer: FetchResponse = waiting.answer(10).await;
        assert_eq!(error(&answer), unknown);
        assert!(!folder.path().join("orders-2").exists());
        assert_eq!(create(&mut client, 3, &[]).await, 0);
        assert_eq!(all(&mut client, 2, 0).await, []);
        server.stop().await.unwrap();
    });
}

#[test]
fn topics_that_differ_only_in_letter_case_share_no_folder() {
    let folder = crate::client::Folder::new("case");
    let name = TopicName(StrBytes::from_static_str("Orders"));
    let folders = || -> Vec<String> {
        let names = std::fs::read_dir(folder.path()).unwrap().map(|file| file.unwrap().file_name());
        names.map(|name| name.to_string_lossy().to_lowercase()).collect()
    };
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("small").bytes()).await, (0, 0));
        let topic = CreatableTopic::default()
            .with_name(name.clone())
            .with_num_partitions(1)
            .with_replication_factor(-1);
        let request = CreateTopicsRequest::default().with_topics(vec![topic]);
        let answer: CreateTopicsResponse = client.call(ApiKey::CreateTopics, 2, &request).await;
        assert_eq!(answer.topics[0].error_code, 0);
        let mut request = produce(0, one("capital").bytes());
        request.topic_data[0].name = name.clone();
        let answer: ProduceResponse = client.call(ApiKey::Produce, 7, &request).await;
        assert_eq!(answer.responses[0].partition_responses[0].error_code, 0);
    });
    let mut names = folders();
    names.sort();
    let all = names.len();
    names.dedup();
    assert_eq!(names.len(), all, "two names differ only in letter case: {names:?}");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(all_values(&mut client, &name).await, ["capital"]);
        assert_eq!(all_values(&mut client, &orders()).await, ["small"]);
        let request = DeleteTopicsRequest::default().with_topic_names(vec![name.clone()]);
        let answer: DeleteTopicsResponse = client.call(ApiKey::DeleteTopics, 1, &request).await;
        assert_eq!(answer.responses[0].error_code, 0);
        assert_eq!(all_values(&mut client, &orders()).await, ["small"]);
        assert_eq!(folders().len(), all - 1);
    });
}

async fn all_values(client: &mut Client, topic: &TopicName) -> Vec<String> {
    let mut request = fetch(0, 0, 10_000);
    request.topics[0].topic = topic.clone();
    values(&client.call(ApiKey::Fetch, 10, &request).await)
}

#[test]
fn a_topic_of_an_old_name_has_later_leader_epochs() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let mut epochs = Vec::new();
        for _ in 0..3 {
            assert_eq!(create(&mut client, 1, &[]).await, 0);
            assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
            let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &fetch(0, 0, 10_000)).await;
            epochs.push(batches(&answer)[0].leader_epoch());
            assert_eq!(deleted(&mut client).await, 0);
        }
        assert!(epochs.is_sorted_by(|earlier, later| earlier < later), "{epochs:?}");
    });
}

#[test]
fn settings_are_chosen_at_the_beginning_and_can_be_read() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let refused = [
            ("cleanup.policy", "compact"),
            ("retention.ms", "soon"),
            ("retention.ms", "-5"),
            ("segment.bytes", "14"),
            ("unclean.leader.election.enable", "true"),
        ];
        for setting in refused {
            let why = create(&mut client, 1, &[setting]).await;
            assert_eq!(why, ResponseError::InvalidConfig.code(), "{setting:?}");
        }
        // Each setting, the value that is asked for, and the value that is in effect.
        let settings = [
            ("min.insync.replicas", "2", "1"),
            ("retention.ms", "60000", "60000"),
            ("retention.bytes", "-1", "-1"),
            ("segment.bytes", "1073741824", "33554432"),
        ];
        let asked = settings.map(|(name, asked, _)| (name, asked));
        assert_eq!(create(&mut client, 1, &asked).await, 0);
        let name = StrBytes::from_static_str("orders");
        let keys = settings.map(|(name, ..)| StrBytes::from_static_str(name));
        let resource = DescribeConfigsResource::default()
            .with_resource_type(2)
            .with_resource_name(name)
            .with_configuration_keys(Some(keys.into()));
        let request = DescribeConfigsRequest::default().with_resources(vec![resource]);
        let answer: DescribeConfigsResponse =
            client.call(ApiKey::DescribeConfigs, 1, &request).await;
        let configs = answer.results[0].configs.iter();
        let found: Vec<_> = configs.map(|c| (c.name.as_str(), c.value.as_deref())).collect();
        assert_eq!(found, settings.map(|(name, _, in_effect)| (name, Some(in_effect))));
    });
}

#[test]
fn a_transaction_is_refused_in_words_that_clients_know() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let id = TransactionalId(StrBytes::from_static_str("payments"));
        let request = InitProducerIdRequest::default().with_transactional_id(Some(id));
        let answer: InitProducerIdResponse = client.call(ApiKey::InitProducerId, 0, &request).await;
        let why = ResponseError::TransactionalIdAuthorizationFailed.code();
        assert_eq!((answer.error_code, answer.producer_id.0), (why, -1));
    });
}

#[test]
fn no_keys_ask_for_all_settings_and_a_broker_has_none() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let resources = [(2, "orders"), (4, "1")].map(|(kind, name)| {
            let resource = DescribeConfigsResource::default().with_resource_type(kind);
            resource.with_resource_name(name.into()).with_configuration_keys(Some(Vec::new()))
        });
        let request = DescribeConfigsRequest::default().with_resources(resources.into());
        let answer: DescribeConfigsResponse =
            client.call(ApiKey::DescribeConfigs, 1, &request).await;
        let found: Vec<_> =
            answer.results.iter().map(|r| (r.error_code, r.configs.len())).collect();
        assert_eq!(found, [(0, 6), (ResponseError::InvalidRequest.code(), 0)]);
    });
}

#[test]
fn replicas_are_placed_as_the_client_says_or_not_at_all() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let tries = [(7, ResponseError::InvalidReplicaAssignment.code()), (1, 0)];
        for (broker, wanted) in tries {
            let place =
                CreatableReplicaAssignment::default().with_broker_ids(vec![BrokerId(broker)]);
            let topic = CreatableTopic::default()
                .with_name(orders())
                .with_num_partitions(-1)
                .with_replication_factor(-1)
                .with_assignments(vec![place]);
            let request = CreateTopicsRequest::default().with_topics(vec![topic]);
            let answer: CreateTopicsResponse = client.call(ApiKey::CreateTopics, 4, &request).await;
            assert_eq!(answer.topics[0].error_code, wanted);
        }
        for (broker, wanted) in tries {
            let place =
                CreatePartitionsAssignment::default().with_broker_ids(vec![BrokerId(broker)]);
            let topic = CreatePartitionsTopic::default().with_name(orders()).with_count(2);
            let topics = vec![topic.with_assignments(Some(vec![place]))];
            let request = CreatePartitionsRequest::default().with_topics(topics);
            let answer: CreatePartitionsResponse =
                client.call(ApiKey::CreatePartitions, 0, &request).await;
            assert_eq!(answer.results[0].error_code, wanted);
        }
        assert_eq!(described(&mut client).await, (0, 2));
    });
}
