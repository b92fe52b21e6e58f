//! Requests that are not served. Most clients see this in the list of versions, and say so themselves. But kafka-go and sarama
//! send the request anyway, and would report a closed connection as "unexpected EOF". So the common ones get an error.

use super::{ApiResult, RequestCtx, Unanswerable, str_bytes};
use bytes::{Buf, BytesMut};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::alter_configs_response::AlterConfigsResourceResponse;
use kafka_protocol::messages::create_acls_response::AclCreationResult;
use kafka_protocol::messages::delete_acls_response::DeleteAclsFilterResult;
use kafka_protocol::messages::{ApiKey::*, *};

const NO_SASL: i16 = ResponseError::UnsupportedSaslMechanism.code();

/// The error for a request that is not served, if its answer has a place for one.
pub fn reject(cx: &RequestCtx) -> ApiResult<BytesMut> {
    let code = ResponseError::UnsupportedVersion.code();
    let message = Some(str_bytes(&format!(
        "log-server does not serve {:?}",
        cx.kind
    )));

    macro_rules! error {
        ($response:ty) => {{
            <$response>::default()
                .with_error_code(code)
                .with_error_message(message.clone())
        }};
    }

    // Both requests that alter settings have this answer, with an error for each resource.
    macro_rules! reject_alter_configs {
        ($request:ty, $shape:literal) => {{
            cx.check_shape($shape)?;
            let errors = cx
                .decode::<$request>()?
                .resources
                .into_iter()
                .map(|resource| {
                    error!(AlterConfigsResourceResponse)
                        .with_resource_name(resource.resource_name)
                        .with_resource_type(resource.resource_type)
                });
            cx.reply(&AlterConfigsResponse::default().with_responses(errors.collect()))
        }};
    }

    match (cx.kind, cx.version) {
        (AlterConfigs, 0..=1) => reject_alter_configs!(AlterConfigsRequest, "[1s[ss]]1"),
        (IncrementalAlterConfigs, 0) => {
            reject_alter_configs!(IncrementalAlterConfigsRequest, "[1s[s1s]]1")
        }
        // The crate lacks version 0 of these three. An error has the same bytes in version 1.
        (DescribeAcls, 0..=1) => cx.reply_with_version(1, &error!(DescribeAclsResponse)),
        (CreateAcls, 0..=1) => {
            let errors = vec![error!(AclCreationResult); count_acls(cx)?];
            cx.reply_with_version(1, &CreateAclsResponse::default().with_results(errors))
        }
        (DeleteAcls, 0..=1) => {
            let errors = vec![error!(DeleteAclsFilterResult); count_acls(cx)?];
            cx.reply_with_version(
                1,
                &DeleteAclsResponse::default().with_filter_results(errors),
            )
        }
        (ConsumerGroupHeartbeat, _) => cx.reply(&error!(ConsumerGroupHeartbeatResponse)),
        (DescribeClientQuotas, _) => cx.reply(&error!(DescribeClientQuotasResponse)),
        (AlterPartitionReassignments, _) => cx.reply(&error!(AlterPartitionReassignmentsResponse)),
        (ListPartitionReassignments, _) => cx.reply(&error!(ListPartitionReassignmentsResponse)),
        (OffsetDelete, _) => cx.reply(&OffsetDeleteResponse::default().with_error_code(code)),
        (SaslHandshake, _) => cx.reply(&SaslHandshakeResponse::default().with_error_code(NO_SASL)),
        _ => Err(Unanswerable),
    }
}

/// The number of ACLs in a request.
fn count_acls(cx: &RequestCtx) -> ApiResult<usize> {
    cx.check_shape(if cx.version > 0 {
        "[1s1ss11]"
    } else {
        "[1sss11]"
    })?;
    Ok(usize::try_from(cx.body.clone().get_i32()).unwrap_or(0))
}
