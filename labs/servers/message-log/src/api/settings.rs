//! Converts a topic's [`Settings`] to and from Kafka's configuration keys, such as `retention.ms`.
//! Settings are fixed when the topic is created.

use super::topics::{Rejection, unknown_topic};
use super::{ApiResult, RequestCtx, distinct, str_bytes};
use crate::cluster::Topic;
use crate::logs::Settings;
use kafka_protocol::ResponseError::{InvalidConfig, InvalidRequest};
use kafka_protocol::messages::create_topics_request::CreatableTopicConfig;
use kafka_protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use kafka_protocol::messages::{DescribeConfigsRequest, DescribeConfigsResponse};
use std::time::Duration;

/// Kafka's resource type for a topic.
const RESOURCE_TOPIC: i8 = 2;
/// Kafka's code for a value that was set on the topic.
const SOURCE_TOPIC: i8 = 1;
/// Kafka's code for a value that was left at its default.
const SOURCE_DEFAULT: i8 = 5;

/// With smaller segments, there would be more files than records.
const MIN_SEGMENT_BYTES: i64 = 1 << 10;

/// Parses the settings in a CreateTopics request. Unknown keys are an error.
pub fn parse(configs: &[CreatableTopicConfig]) -> Result<Settings, Rejection> {
    let mut settings = Settings::default();
    for config in configs {
        let name = config.name.as_str();
        let value = config.value.as_deref().unwrap_or_default().trim();
        let invalid = |message| (InvalidConfig, format!("{name}={value:.100}: {message}"));
        set(&mut settings, name, value).map_err(invalid)?;
    }
    Ok(settings)
}

fn set(settings: &mut Settings, name: &str, value: &str) -> Result<(), String> {
    // A negative number means "no limit", and becomes `None`.
    let parse_at_least = |min: i64| match value.parse::<i64>() {
        Ok(number) if number >= min => Ok(u64::try_from(number).ok()),
        Ok(_) => Err(format!("the value must be at least {min}")),
        Err(_) => Err("this is no number".to_owned()),
    };

    match name {
        "retention.ms" => settings.retention = parse_at_least(-1)?.map(Duration::from_millis),
        "retention.bytes" => settings.retention_bytes = parse_at_least(i64::MIN)?,
        "segment.bytes" => settings.segment_bytes = parse_at_least(MIN_SEGMENT_BYTES)?,
        "min.insync.replicas" => settings.min_insync = parse_at_least(1)?.map(|min| min as usize),
        "cleanup.policy" if value == "delete" => {}
        "cleanup.policy" => Err("this broker deletes old records, and compacts no topic")?,
        "compression.type" if value == "producer" => {}
        "compression.type" => Err("this broker keeps batches as the producer has sent them")?,
        _ => Err("this broker does not have the setting")?,
    }
    Ok(())
}

/// Handles DescribeConfigs, which we only support for topics.
pub async fn describe(
    cx: &RequestCtx,
    request: DescribeConfigsRequest,
) -> ApiResult<DescribeConfigsResponse> {
    let state = cx.state().await?;
    let resources = distinct(request.resources, |resource| {
        let keys = resource.configuration_keys.clone();
        (resource.resource_type, resource.resource_name.clone(), keys)
    });

    let results = resources.map(|resource| {
        let name = resource.resource_name.as_str();
        let topic = match resource.resource_type {
            RESOURCE_TOPIC => state.topics.get(name).ok_or_else(unknown_topic),
            _ => Err((InvalidRequest, "only topics have settings here".into())),
        };
        let response = DescribeConfigsResult::default()
            .with_resource_type(resource.resource_type)
            .with_resource_name(resource.resource_name);
        match topic {
            Ok(topic) => {
                let keys = resource.configuration_keys.unwrap_or_default();
                let requested = effective_configs(topic, request.include_synonyms)
                    .filter(|config| keys.is_empty() || keys.contains(&config.name));
                response.with_configs(requested.collect())
            }
            Err((error, message)) => response
                .with_error_code(error.code())
                .with_error_message(Some(str_bytes(&message))),
        }
    });
    Ok(DescribeConfigsResponse::default().with_results(results.collect()))
}

/// Lists a topic's settings with the values that are in effect, which can be lower than the ones
/// that it was created with. A synonym tells the client where a value comes from.
fn effective_configs(
    topic: &Topic,
    include_synonyms: bool,
) -> impl Iterator<Item = DescribeConfigsResourceResult> {
    let settings = &topic.settings;
    let retention = settings
        .retention
        .map(|limit| limit.as_millis().to_string());
    let retention_bytes = settings.retention_bytes.map(|limit| limit.to_string());
    let segment = settings
        .segment_bytes
        .map(|_| settings.segment().to_string());
    let insync = settings
        .min_insync
        .map(|min| min.min(topic.replication).to_string());

    // Each row has the key, the value that the topic sets, and the default.
    let configs = [
        ("cleanup.policy", None, "delete".to_string()),
        ("compression.type", None, "producer".to_string()),
        ("min.insync.replicas", insync, "1".to_string()),
        ("retention.ms", retention, "-1".to_string()),
        ("retention.bytes", retention_bytes, "-1".to_string()),
        ("segment.bytes", segment, settings.segment().to_string()),
    ];

    configs.into_iter().map(move |(name, explicit, default)| {
        let source = if explicit.is_some() {
            SOURCE_TOPIC
        } else {
            SOURCE_DEFAULT
        };
        let value = Some(str_bytes(&explicit.unwrap_or(default)));
        let synonym = DescribeConfigsSynonym::default()
            .with_name(str_bytes(name))
            .with_value(value.clone())
            .with_source(source);
        DescribeConfigsResourceResult::default()
            .with_name(str_bytes(name))
            .with_value(value)
            .with_read_only(true)
            .with_config_source(source)
            .with_synonyms(include_synonyms.then_some(synonym).into_iter().collect())
    })
}
