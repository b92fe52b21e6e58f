//! Thousands that wait: woken by a real change, and by nothing else. A restart with a lower index.

use crate::measure::raise_limit;
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::ring::registry::{Kind, Registry, done, register};
use crate::ring::watching::Watching;
use crate::servers::Build;
use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

const WANTED: u64 = 5_000;
/// Writes that are no change of `web`.
const NOISE: u64 = 500;
/// Files that a process needs for itself.
const OWN: u64 = 64;
/// How long nothing may be heard after the noise.
const QUIET: Duration = Duration::from_millis(500);

/// Five thousand blocking queries on our server.
pub fn thousands() -> Checked {
    let count = raise_limit()?.saturating_sub(OWN).min(WANTED);
    let registry = Registry::start(Kind::Ours(Build::Dev))?;
    crate::block_on::block_on(wait_all(&registry, count))
}

async fn wait_all(registry: &Registry, count: u64) -> Checked {
    let mut client = registry.client();
    register(&mut client, "web", "web-0", 80).await?;
    let seen = done(&mut client, "GET", "/v1/health/service/web?passing=1", "").await?;
    let index = seen.index.unwrap_or(0);
    let before = resident_kib(registry.pid())?;
    let woken = Rc::new(Cell::new(0_u64));
    let mut waiting = JoinSet::new();
    for _ in 0..count {
        let mut client = registry.client();
        let woken = Rc::clone(&woken);
        waiting.spawn_local(async move {
            let target = format!("/v1/health/service/web?passing=1&index={index}&wait=5m");
            let told = client.ask("GET", &target, "").await;
            woken.set(woken.get() + 1);
            told.ok()
                .filter(|told| told.status == 200)
                .and_then(|told| told.index)
        });
        tokio::task::yield_now().await;
    }
    for number in 0..NOISE {
        let note = format!("/v1/agent/check/pass/service:web-0?note={number}");
        done(&mut client, "PUT", &note, "").await?;
        done(
            &mut client,
            "PUT",
            &format!("/v1/kv/noise/{}", number % 10),
            &number.to_string(),
        )
        .await?;
        let other = format!(r#"{{"Name":"other","ID":"other-{number}"}}"#);
        done(&mut client, "PUT", "/v1/agent/service/register", &other).await?;
    }
    tokio::time::sleep(QUIET).await;
    let each = resident_kib(registry.pid())?.saturating_sub(before) as f64 / count as f64;
    ensure(woken.get() == 0, || {
        format!("{} were woken by what is no change", woken.get())
    })?;
    let started = Instant::now();
    register(&mut client, "web", "web-1", 81).await?;
    let mut last = Duration::ZERO;
    while let Some(told) = waiting.join_next().await {
        last = started.elapsed();
        match told {
            Ok(Some(newer)) if newer > index => {}
            other => return fail(format!("one that waited was told {other:?}")),
        }
    }
    Ok(format!(
        "{count} waited, {each:.1} KiB each in the server; {} writes that are no change woke 0; one that is woke \
         all within {} ms",
        3 * NOISE,
        last.as_millis()
    ))
}

/// Our server restarts with a lower index: the watcher's next poll sees what is there now.
pub fn restart() -> Checked {
    let wait = Duration::from_secs(2);
    let mut registry = Registry::start(Kind::Ours(Build::Dev))?;
    crate::block_on::block_on(async {
        let mut client = registry.client();
        for number in 0..200 {
            done(&mut client, "PUT", &format!("/v1/kv/{number}"), "x").await?;
        }
        register(&mut client, "web", "old", 80).await?;
        Ok::<_, Outcome>(())
    })?;
    let mut watcher = Watching::start(true, &registry.address(), wait)?;
    watcher.wait_for(Duration::from_secs(10), |list| list == ["old"])?;
    registry.kill();
    registry.up()?;
    crate::block_on::block_on(async { register(&mut registry.client(), "web", "new", 81).await })?;
    let up = Instant::now();
    // A failed poll pauses for a second and more; then one poll.
    let limit = wait + wait / 16 + Duration::from_secs(5);
    watcher.wait_for(limit, |list| list == ["new"])?;
    Ok(format!(
        "seen {} ms after the restart, wait {wait:?}",
        up.elapsed().as_millis()
    ))
}

/// What `/proc` says the process has in memory.
fn resident_kib(pid: u32) -> Result<u64, Outcome> {
    crate::measure::resident_kib(pid)
}
