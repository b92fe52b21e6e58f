//! Sends random grants and replies to a session that's checking its grant, and compares what it
//! does with the contracts.
//!
//! A sequence ends at the first reply that counts, because the contracts don't say whether the
//! remaining checks then count as renewals.

use super::session::confirming;
use super::*;
use sim::Draw;

const SEQUENCES: u64 = 200;
const STEPS: u64 = 12;

pub fn only_a_check_of_the_newest_grant_decides(t: &mut Test) {
    for seed in 0..SEQUENCES {
        play_sequence(t, seed);
    }
}

fn play_sequence(t: &mut Test, seed: u64) {
    let (mut a, op, asked) = confirming(t);
    let mut story = String::from("at 100 ms, A is granted token 1");
    let mut now = 100;
    let mut newest = Token(1);
    // The checks before this index belong to earlier grants.
    let mut first_current = 0;
    for step in 0..STEPS {
        let draw = Draw::new(seed, step);
        now += [1, 1, 60, 400][draw.below(4) as usize];
        a.run_to(now);
        a.last(t, is_renewal, "a check of the grant");
        let checks = a.requests(is_renewal);
        if draw.again(1).chance(0.4) {
            let token = Token(1 + draw.again(2).below(4));
            story += &format!("; at {now} ms, token {token}");
            if token > newest {
                (newest, first_current) = (token, checks.len());
            }
            a.reply(asked, Reply::Granted { token });
        } else {
            let nth = draw.again(2).below(checks.len() as u64) as usize;
            let (sent, id) = checks[nth];
            let is_yes = draw.again(3).chance(0.7);
            let reply = if is_yes { Reply::Done } else { Reply::Missing };
            story += &format!("; at {now} ms, the check sent at {sent:?} gets {reply:?}");
            a.reply(id, reply);
            if nth >= first_current {
                let until = deadline(sent, TTL, DRIFT_PPM);
                let lease = (is_yes && moment(now) < until).then_some((newest, until));
                let answer = lease.map_or(Ret::Busy, |(token, _)| Ret::Locked { token });
                t.check_eq(a.answers(op), vec![answer], format!("{story}: the answers"));
                return t.check_eq(
                    a.lease(&name()),
                    lease,
                    format!("{story}: the lease (token, deadline)"),
                );
            }
        }
        t.check_eq(a.answers(op), Vec::new(), format!("{story}: the answers"));
    }
}
