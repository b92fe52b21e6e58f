//! Individual requests to a leader, including some that a session would never send.

use super::*;

/// A leader and its register. Messages between them arrive instantly.
#[derive(Clone)]
struct Service {
    leader: Alone,
    register: Alone,
}

impl Service {
    /// Starts the server `me`, and makes it the leader for `register`.
    fn of(scene: &Scenario<Cast>, me: Addr, register: Alone) -> Service {
        let mut service = Service { leader: Alone::of(scene, me), register };
        service.leader.op(Op::Lead);
        service.exchange();
        service
    }

    fn new() -> Service {
        Service::of(&registered(&[]), ONE, Alone::of(&registered(&[]), REGISTER))
    }

    /// Returns the service after server 2 takes over. The new leader's clock starts at 0 ms.
    fn next(&self) -> Service {
        Service::of(&registered(&[]), TWO, self.register.clone())
    }

    /// Delivers the messages between the leader and the register. Returns the leader's replies to
    /// clients.
    fn exchange(&mut self) -> Vec<Reply> {
        let mut replies = Vec::new();
        // Don't let a leader that never stops writing hang the test.
        for _ in 0..100 {
            for (_, _, msg) in self.leader.sent.drain(..) {
                match msg {
                    Msg::Reply(_, reply) => replies.push(reply),
                    msg => self.register.receive(self.leader.me, msg),
                }
            }
            for (_, _, msg) in self.register.sent.drain(..) {
                self.leader.receive(REGISTER, msg);
            }
        }
        replies
    }

    fn ask(&mut self, request: Request) -> Vec<Reply> {
        self.leader.receive(A, Msg::Request(ID, request));
        self.exchange()
    }

    fn run_to(&mut self, millis: u64) {
        self.leader.run_to(millis);
        self.exchange();
    }

    /// Has "a" take the lock `job` for one second, and returns its token.
    #[track_caller]
    fn grant(&mut self, t: &mut Test) -> Token {
        let replies = self.ask(acquire("job", "a", 1_000));
        let token = self.leader.lease(&name()).map_or(Token::NONE, |(token, _)| token);
        t.check_eq(
            replies,
            vec![Reply::Granted { token }],
            "the replies to a request for a free lock",
        );
        token
    }
}

pub(super) fn a_renewal_may_name_another_ttl(t: &mut Test) {
    for millis in [200, 3_000] {
        let mut service = Service::new();
        let token = service.grant(t);
        service.run_to(50);
        let why = format!("a has a lease for 1000 ms, and renews it for {millis} ms at 50 ms");
        let replies = service.ask(renew(by("a"), millis));
        t.check_eq(replies, vec![Reply::Done], format!("{why}: the replies"));
        let wanted = Some((token, moment(50 + millis)));
        t.check_eq(
            service.leader.lease(&name()),
            wanted,
            format!("{why}: the lease (token, expires)"),
        );
        let end = service.next().leader.lease(&name()).map(|(_, end)| end);
        let right = end.is_some_and(|end| (moment(millis)..moment(millis + 100)).contains(&end));
        let text = format!(
            "{why}. A new leader takes over right away, but the lease it has expires at {end:?}"
        );
        t.check(right, text);
    }
}

pub(super) fn a_late_copy_of_a_request_gets_the_same_grant(t: &mut Test) {
    let mut service = Service::new();
    let token = service.grant(t);
    service.run_to(150);
    service.ask(renew(by("a"), 1_000));
    for (mut service, at) in [(service.next(), "the next leader"), (service, "the same leader")] {
        let before = service.leader.lease(&name());
        let why = format!("a has renewed its lease, and a duplicate of its Acquire reaches {at}");
        let replies = service.ask(acquire("job", "a", 1_000));
        t.check_eq(replies, vec![Reply::Granted { token }], format!("{why}: the replies"));
        let text = format!("{why}: the lease (token, expires)");
        t.check_eq(service.leader.lease(&name()), before, text);
    }
}

pub(super) fn a_token_proves_only_its_own_grant(t: &mut Test) {
    let mut service = Service::new();
    let old = service.grant(t);
    let replies = service.ask(release(Proof::Token(old)));
    t.check_eq(replies, vec![Reply::Done], "the replies to a release with the lease's token");
    let token = service.grant(t);
    service.run_to(50);
    let before = service.leader.lease(&name());
    for proof in [old, Token(token.0 + 1), Token::NONE].map(Proof::Token) {
        for request in [renew(proof.clone(), 1_000), release(proof)] {
            let why = format!("the lease has token {token}, and {request:?} arrives");
            t.check_eq(service.ask(request), vec![Reply::Missing], format!("{why}: the replies"));
            let text = format!("{why}: the lease (token, expires)");
            t.check_eq(service.leader.lease(&name()), before, text);
        }
    }
    let replies = service.ask(renew(Proof::Token(token), 1_000));
    t.check_eq(replies, vec![Reply::Done], "the replies to a renewal with the lease's token");
}

pub(super) fn a_leader_refuses_each_raw_command(t: &mut Test) {
    let mut service = Service::new();
    service.grant(t);
    let before = service.leader.lease(&name());
    for request in [
        Request::Get { name: name() },
        Request::Delete { name: name() },
        Request::Expire { name: name(), ttl: Some(ms(5)) },
        Request::TimeLeft { name: name() },
        Request::Acquire { name: name(), owner: Owner::from("b"), ttl: TTL, wait: Some(TTL) },
    ] {
        let why = format!("a holds the lock, and {request:?} arrives");
        t.check_eq(service.ask(request), vec![Reply::Refused], format!("{why}: the replies"));
        let text = format!("{why}: the lease (token, expires)");
        t.check_eq(service.leader.lease(&name()), before, text);
    }
}

pub(super) fn a_new_leader_removes_each_expired_lease(t: &mut Test) {
    let leases = [("a", 40), ("b", 0), ("c", 20), ("d", 60)];
    let mut register = Alone::of(&registered(&[]), REGISTER);
    for (seq, (text, left)) in (0..).zip(leases) {
        let record = Record { owner: Owner::from(text), token: Token(1), ttl: TTL, left: ms(left) };
        let (name, expect, record) = (Name::from(text), Version(0), Some(record));
        let write = RegisterRequest::CompareAndSet { name, expect, record };
        register.receive(ONE, Msg::ToRegister(RequestId { seq, ..ID }, write));
    }
    register.sent.clear();
    let mut service = Service::of(&registered(&[]), TWO, register);
    // The first checkpoint is due after 100 ms.
    for (millis, wanted) in [(10, 3), (30, 2), (50, 1), (70, 0)] {
        service.run_to(millis);
        let held = match service.register.view() {
            View::Register(view) => view.records.iter().filter(|r| r.owner.is_some()).count(),
            _ => 0,
        };
        let text = format!(
            "a leader has taken over leases with 40, 0, 20 and 60 ms left: the leases in the register {millis} ms later"
        );
        t.check_eq(held, wanted, text);
    }
}

pub(super) fn a_refused_leader_stops_for_all_locks(t: &mut Test) {
    let mut first = Service::new();
    first.grant(t);
    first.ask(acquire("other", "a", 1_000));
    let mut second = first.next();
    second.ask(renew(by("a"), 1_000));
    second.ask(acquire("new", "b", 1_000));
    first.register = second.register;
    for request in [
        acquire("new", "a", 1_000),
        renew(by("a"), 1_000),
        release(by("a")),
        renew(by("b"), 1_000),
        release(by("b")),
    ] {
        let mut old = first.clone();
        let why = format!("server 2 has written the record, and {request:?} reaches server 1");
        t.check_eq(old.ask(request), vec![Reply::NotLeader], format!("{why}: the replies"));
        let text = format!("{why}. Then a request for another lock arrives: the replies");
        t.check_eq(old.ask(acquire("other", "a", 1_000)), vec![Reply::NotLeader], text);
        old.leader.run_to(2_000);
        let is_write =
            |msg: &Msg| matches!(msg, Msg::ToRegister(_, RegisterRequest::CompareAndSet { .. }));
        let writes = old.leader.sent.iter().any(|(_, _, msg)| is_write(msg));
        t.check(
            !writes,
            format!("{why}. It's no longer the leader, but it still writes to the register"),
        );
    }
}
