//! The effect of time on checks and sessions. The runtime controls the time here, so it can jump.

use hash_ring_server::consul::{Answer, ConsulConfig, ConsulNode, Refused, Status, decode};
use node::Addr;
use node::shell::{Asked, Shell, ShellConfig};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::LocalSet;
use tokio::time::sleep;

/// A registry without a socket.
struct Registry(Shell<ConsulNode>);

impl Registry {
    /// Handles a request that does not wait.
    fn ask(&self, line: &str) -> Result<Answer, Refused> {
        let mut words = line.splitn(3, ' ');
        let mut word = || words.next().unwrap_or_default();
        let (method, target, body) = (word(), word(), word());
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        match self.0.ask(decode(method, path, query, body.as_bytes())?) {
            Ok(Asked::Answered(reply)) => reply.answer,
            _ => panic!("{line}: no answer"),
        }
    }

    /// The status of the only check of `web`, and its output; `None` if there is no instance.
    fn check(&self) -> Option<(Status, String)> {
        match self.ask("GET /v1/health/service/web") {
            Ok(Answer::Health(list)) => {
                let check = list.first()?.checks.first().expect("a check");
                Some((check.status, check.output.clone()))
            }
            other => panic!("{other:?}"),
        }
    }
}

fn with_registry(test: impl AsyncFnOnce(Registry)) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .start_paused(true)
        .build();
    LocalSet::new().block_on(&runtime.expect("a runtime"), async {
        let config = Arc::new(ConsulConfig::default());
        let shell = Shell::boot(ShellConfig::new(Addr(0)), config).expect("a node");
        test(Registry(shell)).await;
    });
}

async fn seconds(number: u64) {
    sleep(Duration::from_secs(number)).await;
}

const REGISTER: &str = r#"PUT /v1/agent/service/register {"Name":"web","Check":{"TTL":"10s","Status":"passing","DeregisterCriticalServiceAfter":"5s"}}"#;

#[test]
fn an_instance_that_is_silent_is_critical_and_a_minute_later_gone() {
    with_registry(async |registry| {
        registry.ask(REGISTER).expect("done");
        let pass = "PUT /v1/agent/check/pass/service:web?note=up";
        registry.ask(pass).expect("done");
        seconds(9).await;
        assert_eq!(registry.check(), Some((Status::Passing, "up".into())));
        seconds(2).await;
        let output = "TTL expired (last output before timeout follows): up";
        assert_eq!(registry.check(), Some((Status::Critical, output.into())));
        // The check asks for five seconds, but a minute is the minimum.
        seconds(57).await;
        assert!(registry.check().is_some());
        seconds(4).await;
        assert_eq!(registry.check(), None);
        let gone = registry
            .ask(pass)
            .expect_err("no check without its instance");
        assert_eq!(gone.status, 404);
    });
}

#[test]
fn to_register_again_is_a_sign_of_life_but_no_success() {
    with_registry(async |registry| {
        registry.ask(REGISTER).expect("done");
        for _ in 0..3 {
            seconds(8).await;
            registry.ask(REGISTER).expect("done");
            assert_eq!(registry.check(), Some((Status::Passing, String::new())));
        }
        seconds(11).await;
        registry.ask(REGISTER).expect("done");
        let (status, _) = registry.check().expect("an instance");
        assert_eq!(status, Status::Critical, "its check stands as it stood");
    });
}

#[test]
fn a_session_lives_for_twice_its_ttl_after_each_renewal() {
    with_registry(async |registry| {
        let created = registry.ask(r#"PUT /v1/session/create {"TTL":"10s"}"#);
        let Ok(Answer::SessionCreated(id)) = created else {
            panic!("{created:?}");
        };
        let renew = format!("PUT /v1/session/renew/{id}");
        for _ in 0..3 {
            seconds(19).await;
            registry.ask(&renew).expect("it lives");
        }
        seconds(21).await;
        assert_eq!(registry.ask(&renew).expect_err("it has ended").status, 404);
    });
}

#[test]
fn a_long_output_is_cut_and_says_so() {
    with_registry(async |registry| {
        registry.ask(REGISTER).expect("done");
        let said = "é".repeat(3_000);
        let body = format!(r#"{{"Status":"warning","Output":"x{said}"}}"#);
        registry
            .ask(&format!("PUT /v1/agent/check/update/service:web {body}"))
            .expect("done");
        let (status, output) = registry.check().expect("an instance");
        assert_eq!(status, Status::Warning);
        assert!(output.ends_with("é ... (captured 4095 of 6001 bytes)"));
        assert!(output.len() < 4_200);
    });
}

#[test]
fn a_critical_check_of_the_node_stays_until_it_passes() {
    with_registry(async |registry| {
        let web = r#"PUT /v1/agent/service/register {"Name":"web"}"#;
        registry.ask(web).expect("done");
        let check = r#"{"Name":"disk","TTL":"10s","DeregisterCriticalServiceAfter":"1m"}"#;
        let check = format!("PUT /v1/agent/check/register {check}");
        registry.ask(&check).expect("done");
        seconds(65).await;
        let pass = "PUT /v1/agent/check/pass/disk";
        registry.ask(pass).expect("the check is still registered");
        let found = registry.ask("GET /v1/health/service/web?passing");
        assert!(
            matches!(&found, Ok(Answer::Health(list)) if list.len() == 1),
            "{found:?}"
        );
    });
}
