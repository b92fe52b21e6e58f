//! Bytes on the wire: in pieces, too many, and none that are a request.

use crate::client::{Client, framed, with_server};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{
    ApiKey, ApiVersionsResponse, ListGroupsRequest, ListGroupsResponse,
};
use kafka_protocol::protocol::Decodable;

#[test]
fn a_request_can_come_in_pieces_and_two_at_once() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let request = framed(ApiKey::ListGroups as i16, 0, 1, &[]);
        for byte in &request {
            client.write(&[*byte]).await;
            tokio::task::yield_now().await;
        }
        assert_eq!(client.frame().await.unwrap()[..4], 1i32.to_be_bytes());
        let next = framed(ApiKey::ListGroups as i16, 0, 2, &[]);
        client.write(&[request, next].concat()).await;
        for correlation in [1i32, 2] {
            assert_eq!(client.frame().await.unwrap()[..4], correlation.to_be_bytes());
        }
        assert_eq!(server.buffered(), 0, "an idle connection costs no buffer");
    });
}

#[test]
fn a_newer_client_learns_which_versions_are_served() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        // The header of version 4 has tags, which this server need not read.
        client.write(&framed(ApiKey::ApiVersions as i16, 4, 7, &[0, 0, 0, 0])).await;
        let mut answer = client.frame().await.unwrap();
        assert_eq!(answer.split_to(4)[..], 7i32.to_be_bytes());
        let versions = ApiVersionsResponse::decode(&mut answer, 0).unwrap();
        assert_eq!(versions.error_code, ResponseError::UnsupportedVersion.code());
        assert!(versions.api_keys.iter().any(|k| k.api_key == ApiKey::JoinGroup as i16));
    });
}

#[test]
fn what_is_no_request_closes_the_connection_and_nothing_else() {
    let join = ApiKey::JoinGroup as i16;
    let wrong: [(&str, Vec<u8>); 7] = [
        ("a negative length", vec![255; 16]),
        ("a length of two", [&2i32.to_be_bytes()[..], &[0; 12]].concat()),
        ("a huge length", [&i32::MAX.to_be_bytes()[..], &[0; 12]].concat()),
        ("an unknown kind", framed(999, 0, 1, &[])),
        ("a version that is not served", framed(join, 9, 1, &[])),
        ("a huge count", framed(ApiKey::DescribeGroups as i16, 0, 1, &[0x7f, 255, 255, 255])),
        ("bytes behind the request", framed(ApiKey::ListGroups as i16, 0, 1, &[0])),
    ];
    with_server(None, async |server| {
        let mut other = Client::new(&server);
        for (what, bytes) in wrong {
            let mut client = Client::new(&server);
            client.write(&bytes).await;
            assert!(client.frame().await.is_none(), "{what} was answered");
            let request = ListGroupsRequest::default();
            let _: ListGroupsResponse = other.call(ApiKey::ListGroups, 0, &request).await;
        }
    });
}
