//! Requests that are not served get an error that the client can show.

use crate::client::{Client, framed, with_server};
use bytes::Buf;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::alter_configs_request::AlterConfigsResource;
use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::messages::*;
use kafka_protocol::protocol::Decodable;

const UNSUPPORTED: i16 = ResponseError::UnsupportedVersion.code();

#[test]
fn each_change_of_a_setting_or_an_acl_gets_an_error() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let topic = AlterConfigsResource::default()
            .with_resource_type(2)
            .with_resource_name("orders".into());
        let request = AlterConfigsRequest::default().with_resources(vec![topic]);
        let answer: AlterConfigsResponse = client.call(ApiKey::AlterConfigs, 0, &request).await;
        let refused = &answer.responses[0];
        assert_eq!((refused.error_code, refused.resource_name.as_str()), (UNSUPPORTED, "orders"));
        assert_eq!(
            refused.error_message.as_deref(),
            Some("log-server does not serve AlterConfigs")
        );
        let request = CreateAclsRequest::default().with_creations(vec![AclCreation::default(); 2]);
        let answer: CreateAclsResponse = client.call(ApiKey::CreateAcls, 1, &request).await;
        let errors: Vec<i16> = answer.results.iter().map(|result| result.error_code).collect();
        assert_eq!(errors, [UNSUPPORTED; 2]);
    });
}

#[test]
fn a_consumer_of_the_new_group_protocol_is_refused() {
    with_server(None, async |server| {
        let (mut client, kind) = (Client::new(&server), ApiKey::ConsumerGroupHeartbeat as i16);
        let versions: ApiVersionsResponse =
            client.call(ApiKey::ApiVersions, 0, &ApiVersionsRequest::default()).await;
        assert!(
            versions.api_keys.iter().any(|key| key.api_key == kind),
            "librdkafka would not ask"
        );
        client.write(&framed(kind, 1, 7, &[0])).await;
        let mut answer = client.frame().await.unwrap();
        assert_eq!((answer.get_i32(), answer.get_u8()), (7, 0), "the header has tagged fields");
        let answer = ConsumerGroupHeartbeatResponse::decode(&mut answer, 1).unwrap();
        assert_eq!(answer.error_code, UNSUPPORTED);
    });
}
