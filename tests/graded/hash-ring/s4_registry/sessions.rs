//! Sessions and their locks.

use super::*;

#[test]
fn sessions_that_end_together_free_all_their_locks() {
    grade("B-I6 RegistryTruth", |t| {
        let spec = SessionSpec { ttl: Some(ms(500)), ..SessionSpec::default() };
        let session = |renewed| Session { spec: spec.clone(), created: Index(2), renewed };
        let ids: Vec<SessionId> = (1..=4).map(SessionId).collect();
        let mut sessions = Sessions::default();
        for (id, renewed) in ids.iter().zip([at(1), at(0), at(0), at(0)]) {
            sessions.all.insert(*id, session(renewed));
            for lock in ["a", "b"] {
                sessions.locks.insert(LockName::new(format!("{lock}{}", id.0)), *id);
            }
        }
        sessions.locks.retain(|_, holder| *holder != ids[3]);
        let ended = sessions.end_those_due(at(500), |_| true);
        let text = "the first session was renewed 499 ms ago and the three others 500 ms ago, with a TTL of 500 ms: the sessions that have ended";
        t.check_eq(ended, ids[1..].to_vec(), text);
        let held: BTreeSet<SessionId> = sessions.locks.values().copied().collect();
        t.check_eq(held, BTreeSet::from([ids[0]]), "the sessions that still hold locks");
        t.check_eq(sessions.locks.len(), 2, "the number of locks that the first session holds");
        // A session loses its locks no matter why it ended.
        let spec = SessionSpec { checks: vec![id(WEB1)], ..SessionSpec::default() };
        sessions.all.insert(ids[1], Session { spec, ..session(at(0)) });
        sessions.locks.insert(LockName::new("c2"), ids[1]);
        let ended = sessions.end_those_due(at(500), |_| false);
        let text = "the second session depends only on its instance, which is unhealthy: the sessions that have ended";
        t.check_eq(ended, vec![ids[1]], text);
        let held: BTreeSet<SessionId> = sessions.locks.values().copied().collect();
        let text = "the sessions that still hold locks after the second one ended";
        t.check_eq(held, BTreeSet::from([ids[0]]), text);
        // A healthy instance does not renew the session.
        let (ttl, checks) = (Some(ms(500)), vec![id(WEB1)]);
        let spec = SessionSpec { ttl, checks, ..SessionSpec::default() };
        sessions.all.insert(ids[1], Session { spec, ..session(at(0)) });
        let ended = sessions.end_those_due(at(500), |_| true);
        let text = "the second session was renewed 500 ms ago with a TTL of 500 ms, and its instance is healthy: the sessions that have ended";
        t.check_eq(ended, vec![ids[1]], text);
        each_ended_session_is_listed_once_and_in_order(t);
    });
}

fn each_ended_session_is_listed_once_and_in_order(t: &mut Test) {
    let mut sessions = Sessions::default();
    let all = [(1, None, true), (2, Some(400), false), (3, Some(100), true), (4, Some(200), false)];
    for (number, ttl, depends) in all {
        let checks = if depends { vec![id(WEB1)] } else { Vec::new() };
        let spec = SessionSpec { ttl: ttl.map(ms), checks, ..SessionSpec::default() };
        sessions.all.insert(SessionId(number), Session { spec, created: Index(2), renewed: at(0) });
    }
    let ended = sessions.end_those_due(at(500), |_| false);
    let text =
        "session 1 ends because of its check, 2 and 4 because of their TTL, and 3 for both reasons";
    t.check_eq(ended, [1, 2, 3, 4].map(SessionId).to_vec(), text);
    t.check_eq(sessions.all.len(), 0, format!("{text}: the number of sessions that are left"));
}

#[test]
fn a_session_that_isnt_renewed_ends_and_frees_its_locks() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), (), |w| {
            let name = || LockName::new("leader");
            let spec = || SessionSpec { ttl: Some(ms(500)), ..SessionSpec::default() };
            let (one, two) = (begins(w, spec()), begins(w, spec()));
            let forever = begins(w, SessionSpec::default());
            let take = |id| Op::Ask(Request::Acquire(name(), id));
            told(w, REGISTRY, take(one), Reply::Done, "the lock is free");
            told(w, REGISTRY, take(one), Reply::Done, "the session already holds the lock");
            told(w, REGISTRY, take(two), Reply::Held(one), "another session holds the lock");
            for _ in 0..4 {
                w.run_for(ms(300));
                renews(w, one, "renewed every 300 ms");
                renews(w, two, "renewed every 300 ms");
            }
            w.run_for(ms(450));
            told(
                w,
                REGISTRY,
                take(two),
                Reply::Held(one),
                "the holder was renewed 450 ms ago, with a TTL of 500 ms",
            );
            renews(w, two, "renewed 450 ms ago");
            w.run_for(ms(100));
            let lives = registry(w).sessions.contains_key(&one);
            w.expect(
                !lives,
                format!(
                    "{one} was not renewed for 550 ms, but it still exists or still holds its lock"
                ),
            );
            told(w, REGISTRY, take(two), Reply::Done, "the session that held the lock has ended");
            told(
                w,
                REGISTRY,
                Op::Ask(Request::RenewSession(one)),
                Reply::Unknown,
                "the session has ended",
            );
            told(
                w,
                REGISTRY,
                take(one),
                Reply::Unknown,
                "the session has ended and cannot take a lock",
            );
            told(
                w,
                REGISTRY,
                Op::Ask(Request::DestroySession(two)),
                Reply::Done,
                "the session exists",
            );
            told(
                w,
                REGISTRY,
                take(forever),
                Reply::Done,
                "the session that held the lock was ended",
            );
            w.run_for(ms(60_000));
            let holder = Op::Ask(Request::Holder(name()));
            let text = "a session without a TTL never times out";
            told(w, REGISTRY, holder, Reply::Held(forever), text);
        });
    });
}

#[test]
fn a_session_ends_when_one_of_its_instances_is_critical() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            let spec = |addr| SessionSpec { checks: vec![id(addr)], ..SessionSpec::default() };
            let early = ask(w, REGISTRY, Op::Ask(Request::CreateSession(spec(WEB1))));
            w.expect_eq(
                early,
                Ret::Told(Reply::Unknown),
                "the reply to creating a session when its instance web-1 is not registered",
            );
            comes(w, REGISTRY, WEB1);
            comes(w, REGISTRY, WEB2);
            let (one, two) = (begins(w, spec(WEB1)), begins(w, spec(WEB2)));
            for checks in [vec![id(WEB1), id(WEB2)], vec![id(WEB2), id(WEB1)]] {
                begins(w, SessionSpec { checks, ..SessionSpec::default() });
            }
            begins(w, SessionSpec { ttl: Some(ms(60_000)), ..spec(WEB1) });
            w.run_for(TTL);
            told(w, REGISTRY, beat(WEB2), Reply::Done, "web-2 sends a heartbeat");
            w.run_for(TTL - ms(50));
            let lives = registry(w).sessions.contains_key(&one);
            w.expect(
                lives,
                "web-1 missed a heartbeat and isn't critical yet, but its session has ended",
            );
            w.run_for(ms(100));
            let left: Vec<_> = registry(w).sessions.into_keys().collect();
            let text = "web-1 is critical, and web-2 is not: the sessions that are left";
            w.expect_eq(left, vec![two], text);
            told(w, REGISTRY, deregister(WEB2), Reply::Done, "web-2 deregisters");
            let left: Vec<_> = registry(w).sessions.into_keys().collect();
            w.expect_eq(left, vec![], "web-2 was deregistered: the sessions that are left");
        });
    });
}
