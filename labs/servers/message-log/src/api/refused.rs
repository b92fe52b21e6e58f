//! Error responses for requests that we don't support.
//!
//! Most clients notice that ApiVersions doesn't list a request, and report that themselves. But
//! kafka-go and sarama send it anyway, and would report a closed connection as "unexpected EOF".
//! That's why the common requests get a proper error.
//!
//! Strings such as `"[1s[ss]]1"` are the layouts of request bodies. See [`super::shape`].

use super::{ApiResult, RequestCtx, Unanswerable, str_bytes};
use bytes::{Buf, BytesMut};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::alter_configs_response::AlterConfigsResourceResponse;
use kafka_protocol::messages::create_acls_response::AclCreationResult;
use kafka_protocol::messages::delete_acls_response::DeleteAclsFilterResult;
use kafka_protocol::messages::{ApiKey::*, *};

const NO_SASL: i16 = ResponseError::UnsupportedSaslMechanism.code();

/// Encodes an error response to an unsupported request. Fails if it's malformed or isn't one of
/// those listed here, which closes the connection.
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

    // Both requests for changing settings get the same response, with one error per resource.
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
        // `kafka-protocol` doesn't have version 0 of the three ACL responses, but an error is
        // encoded the same way in version 1.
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

/// Returns the number of entries in a CreateAcls or DeleteAcls request.
fn count_acls(cx: &RequestCtx) -> ApiResult<usize> {
    cx.check_shape(if cx.version > 0 {
        "[1s1ss11]"
    } else {
        "[1sss11]"
    })?;
    Ok(usize::try_from(cx.body.clone().get_i32()).unwrap_or(0))
}
