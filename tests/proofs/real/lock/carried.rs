//! Every request that a session may send means the same on Redis, on our server and in the simulator.

use crate::lock::resp::Client;
use crate::lock::solution::commands::{command, reply};
use crate::outcome::{Checked, ensure, fail};
use crate::servers::{self, Build};
use lock_solution::{Name, Owner, Proof, Reply, Request, TimeLeft, Token, When};
use std::time::Duration;

const MINUTE: Duration = Duration::from_secs(60);

/// A request, made with the last token that was granted, and its reply; a grant's token is any.
type Step = (fn(Token) -> Request, Reply);

fn steps() -> Vec<Step> {
    let granted = || Reply::Granted { token: Token(1) };
    let plain = || Reply::Granted { token: Token::NONE };
    let value = |text: &str| Reply::Value(Some(Owner::new(text)));
    vec![
        (|_| acquire("a"), granted()),
        (|_| acquire("a"), granted()),
        (|_| acquire("b"), Reply::Refused),
        (|_| renew(Proof::Owner("a".into())), Reply::Done),
        (|_| renew(Proof::Owner("b".into())), Reply::Missing),
        (|token| renew(Proof::Token(token)), Reply::Done),
        (
            |token| renew(Proof::Token(Token(token.0 + 1))),
            Reply::Missing,
        ),
        (|_| set("b", Some(MINUTE), When::IfAbsent), Reply::Refused),
        (
            |token| release(Proof::Token(Token(token.0 + 1))),
            Reply::Missing,
        ),
        (|token| release(Proof::Token(token)), Reply::Done),
        (|token| release(Proof::Token(token)), Reply::Missing),
        (|_| set("c", Some(MINUTE), When::IfPresent), Reply::Refused),
        (|_| set("c", None, When::IfAbsent), granted()),
        (|_| time_left(), Reply::TimeLeft(TimeLeft::Forever)),
        (|token| renew(Proof::Token(token)), Reply::Done),
        (|_| time_left(), Reply::TimeLeft(TimeLeft::Left(MINUTE))),
        (|_| set("d", None, When::IfPresent), plain()),
        (|token| renew(Proof::Token(token)), Reply::Missing),
        (|_| Request::Get { name: lock() }, value("d")),
        (|_| expire(Some(MINUTE)), Reply::Done),
        (|_| time_left(), Reply::TimeLeft(TimeLeft::Left(MINUTE))),
        (|_| expire(None), Reply::Done),
        (|_| expire(None), Reply::Done),
        (|_| set("e", Some(MINUTE), When::Always), plain()),
        (|_| release(Proof::Owner("d".into())), Reply::Missing),
        (|_| Request::Delete { name: lock() }, Reply::Done),
        (|_| Request::Delete { name: lock() }, Reply::Missing),
        (|_| expire(None), Reply::Missing),
        (|_| time_left(), Reply::TimeLeft(TimeLeft::Absent)),
        (|_| Request::Get { name: lock() }, Reply::Value(None)),
        (|_| set("f", Some(MINUTE), When::IfAbsent), granted()),
        (|token| release(Proof::Token(token)), Reply::Done),
    ]
}

fn lock() -> Name {
    "lock".into()
}
fn acquire(owner: &str) -> Request {
    Request::Acquire {
        name: lock(),
        owner: owner.into(),
        ttl: MINUTE,
        wait: None,
    }
}
fn set(owner: &str, ttl: Option<Duration>, when: When) -> Request {
    let (name, owner) = (lock(), owner.into());
    Request::Set {
        name,
        owner,
        ttl,
        when,
    }
}
fn renew(proof: Proof) -> Request {
    let (name, ttl) = (lock(), MINUTE);
    Request::Renew { name, proof, ttl }
}
fn release(proof: Proof) -> Request {
    Request::Release {
        name: lock(),
        proof,
    }
}
fn expire(ttl: Option<Duration>) -> Request {
    Request::Expire { name: lock(), ttl }
}
fn time_left() -> Request {
    Request::TimeLeft { name: lock() }
}

/// Sends them to both servers.
pub fn every_request() -> Checked {
    for ours in [false, true] {
        let server = match ours {
            true => servers::ours(Build::Dev, None)?,
            false => servers::redis(false)?,
        };
        let mut client = Client::connect(&server.address())?;
        let mut last = Token::NONE;
        for (number, (request, expected)) in steps().into_iter().enumerate() {
            let request = request(last);
            let frame = client.ask(&command(&request, ours))?;
            let Some(said) = reply(&request, &frame) else {
                return fail(format!("{request:?} was answered {frame:?}"));
            };
            let same = match (&said, &expected) {
                (Reply::Granted { token }, Reply::Granted { token: wanted }) => {
                    if *token != Token::NONE {
                        last = *token;
                    }
                    (*token == Token::NONE) == (*wanted == Token::NONE)
                }
                (
                    Reply::TimeLeft(TimeLeft::Left(left)),
                    Reply::TimeLeft(TimeLeft::Left(wanted)),
                ) => left <= wanted && *left > *wanted / 2,
                _ => said == expected,
            };
            ensure(same, || {
                format!(
                    "ours: {ours}, step {number}: {request:?} was answered {said:?}, due is {expected:?}"
                )
            })?;
        }
    }
    Ok(format!("{} requests on Redis and on ours", steps().len()))
}
