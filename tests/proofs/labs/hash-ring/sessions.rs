//! Scripts for the given code: sessions and their locks, with restarts and repeated requests.

use crate::support::*;
use hash_ring::*;
use sim::{grade, ms};

/// The restart comes before the first snapshot.
fn play(script: impl Fn(&mut Play)) {
    let scene = with_registry(scene_of("A registry restarts"), with_snapshots(ms(60_000)));
    grade("B-I6 RegistryTruth", |t| t.script(&scene, (), &script));
}

fn restarts(w: &mut Play) {
    if w.view(REGISTRY).is_some() {
        w.crash(REGISTRY);
    }
    w.restart(REGISTRY);
}

fn acquire(session: SessionId) -> Op {
    Op::Ask(Request::Acquire(LockName::new("leader"), session))
}

fn begins(w: &mut Play, spec: SessionSpec) -> SessionId {
    match ask(w, REGISTRY, Op::Ask(Request::CreateSession(spec))) {
        Ret::Told(Reply::Session(info)) => info.id,
        other => panic!("the registry answers {other:?} instead of a session"),
    }
}

#[test]
fn a_lock_survives_a_restart_until_its_session_expires() {
    play(|w| {
        let holder = begins(w, SessionSpec { ttl: Some(TTL), ..SessionSpec::default() });
        told(w, REGISTRY, acquire(holder), Reply::Done, "the lock is free");
        w.run_for(TTL - ms(50));
        ask(w, REGISTRY, Op::Ask(Request::RenewSession(holder)));
        restarts(w);
        let rival = begins(w, SessionSpec::default());
        w.run_for(TTL - ms(50));
        told(w, REGISTRY, acquire(rival), Reply::Held(holder), "the holder's TTL has not passed");
        w.run_for(ms(100));
        told(w, REGISTRY, acquire(rival), Reply::Done, "the holder's TTL has passed");
    });
}

#[test]
fn a_lock_survives_a_restart_while_its_instance_is_well() {
    play(|w| {
        comes(w, REGISTRY, WEB1);
        let holder = begins(w, SessionSpec { checks: vec![id(WEB1)], ..SessionSpec::default() });
        told(w, REGISTRY, acquire(holder), Reply::Done, "the lock is free");
        restarts(w);
        let rival = begins(w, SessionSpec::default());
        beats(w, REGISTRY, WEB1, TTL * 3);
        told(w, REGISTRY, acquire(rival), Reply::Held(holder), "web-1 sends its heartbeats");
        w.run_for(TTL * 3);
        restarts(w);
        told(w, REGISTRY, acquire(rival), Reply::Done, "web-1 was critical before the restart");
    });
}

#[test]
fn a_confirmed_release_survives_a_crash_at_any_point() {
    let endings: [fn(SessionId) -> Request; 2] =
        [|id| Request::Release(LockName::new("leader"), id), Request::DestroySession];
    for ending in endings {
        for effect in 0..4 {
            play(|w| {
                let holder = begins(w, SessionSpec::default());
                told(w, REGISTRY, acquire(holder), Reply::Done, "the lock is free");
                w.crash_at_effect(REGISTRY, effect);
                let release = w.op(REGISTRY, Op::Ask(ending(holder)));
                w.run_for(ms(10));
                restarts(w);
                if w.answer(release).is_none() {
                    ask(w, REGISTRY, Op::Ask(ending(holder)));
                }
                let rival = begins(w, SessionSpec::default());
                told(w, REGISTRY, acquire(rival), Reply::Done, "the holder has freed the lock");
            });
        }
    }
}

#[test]
fn a_repeated_release_frees_a_retaken_lock_unless_the_session_is_new() {
    for is_new in [false, true] {
        play(|w| {
            let first = begins(w, SessionSpec::default());
            let release = Op::Ask(Request::Release(LockName::new("leader"), first));
            told(w, REGISTRY, acquire(first), Reply::Done, "the lock is free");
            told(w, REGISTRY, release.clone(), Reply::Done, "the session holds the lock");
            let second = if is_new { begins(w, SessionSpec::default()) } else { first };
            told(w, REGISTRY, acquire(second), Reply::Done, "the lock is free again");
            ask(w, REGISTRY, release);
            let rival = begins(w, SessionSpec::default());
            let reply = if is_new { Reply::Held(second) } else { Reply::Done };
            told(w, REGISTRY, acquire(rival), reply, "a release names only its session");
        });
    }
}
