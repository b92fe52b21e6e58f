//! Random runs in which a group stays down, operations pile up behind it, and *bystanders* must
//! still get their responses.
//!
//! A bystander's operation only names accounts that the usual load never uses, in shards that are
//! at rest in a running group. So none of Independence's exceptions applies to it, whatever the
//! design is. Those exceptions exist because a move or an unfinished transaction may need the group
//! that's down, so whatever depends on it has to wait too.

use super::super::load::{CLIENTS, Load, OPERATORS_PLACE, own_id, retries};
use super::super::promises::{Ledger, promises_for};
use super::super::support::{ACCOUNTS, OnIdeal, add, group_of};
use super::{prompt_some_clients, read_all_shards, wait_a_moment, with_jitter};
use node::Addr;
use shards::given::{Group, Op, SHARDS, ShardId, first_owner};
use sim::judge::{Plot, Service, Story, operations};
use sim::{Checker, Event, Step, Test, Violation, ms};
use std::time::Duration;

const PATIENCE: Duration = ms(2_500);
/// An extra client that's always a bystander, because all the others may be waiting.
const SPARE: u32 = OPERATORS_PLACE + 1;

pub fn judge_outages(t: &mut Test, load: Load, handlers: u64) {
    let scenario = load.scenario().client("bystander", |_| None).retrying(retries());
    let scenarios = with_jitter(scenario.lasting(PATIENCE + ms(1_000), ms(3_000)));
    let plot: Plot<OnIdeal> = match load.transfers {
        true => |story| outage(story, true),
        false => |story| outage(story, false),
    };
    let checker = (Independent::default(), promises_for(ACCOUNTS + SHARDS));
    t.stories(&scenarios, checker, &[plot], handlers);
}

fn outage(story: &mut Story<OnIdeal>, has_transfers: bool) {
    for _ in 0..story.draw().below(4) {
        work(story);
    }
    story.begin_episode();
    prompt_some_clients(story);
    wait_a_moment(story);
    let down = story.one_of(&story.nodes());
    story.crash(&[down]);
    for _ in 0..4 {
        work(story);
    }
    // From here on, no move starts, so a shard that's at rest stays at rest.
    let bystanders = Vec::from_iter((0..CLIENTS).chain([SPARE]).filter(|it| story.is_idle(*it)));
    for _ in 0..4 {
        story.begin_episode();
        let shards = available_shards(story, group_of::<OnIdeal>(down));
        if !shards.is_empty() {
            let client = story.one_of(&bystanders);
            ask_as_bystander(story, client, &shards, has_transfers);
        }
        story.wait(ms(20)..ms(60));
    }
    story.wait_for(PATIENCE, &|story| bystanders.iter().all(|it| story.is_idle(*it)));
    story.begin_episode();
    story.start(&[down]);
    read_all_shards(story);
}

/// Starts some of the usual operations, and waits long enough for each of them to reach a running
/// group.
fn work(story: &mut Story<OnIdeal>) {
    story.begin_episode();
    if story.draw().chance(0.4) {
        story.prompt(OPERATORS_PLACE);
    }
    prompt_some_clients(story);
    story.wait(ms(25)..ms(60));
}

/// The shards that are neither moving nor at the group that's down.
fn available_shards(story: &Story<OnIdeal>, down: Group) -> Vec<ShardId> {
    let moves = || {
        story.calls().iter().rev().filter_map(|call| match call.op {
            Op::Move { shard, to, .. } => Some((shard, to)),
            Op::Add { .. } => None,
        })
    };
    let moving = moves().next().filter(|_| !story.is_idle(OPERATORS_PLACE)).map(|it| it.0);
    let owner = |shard| moves().find(|it| it.0 == shard).map_or(first_owner(shard), |it| it.1);
    (0..SHARDS).filter(|shard| Some(*shard) != moving && owner(*shard) != down).collect()
}

fn ask_as_bystander(
    story: &mut Story<OnIdeal>,
    client: u32,
    shards: &[ShardId],
    has_transfers: bool,
) {
    let [one, other] = [(); 2].map(|()| ACCOUNTS + story.one_of(shards));
    let amount = story.one_of(&[0, 5, 5]);
    let amounts = match has_transfers && one != other {
        true => vec![(one, -amount), (other, amount)],
        false => vec![(one, amount)],
    };
    let server = story.one_of(&story.nodes());
    story.ask(client, server, &|turn| add(own_id(turn), &amounts));
}

/// Every bystander gets its response within [`PATIENCE`].
#[derive(Clone, PartialEq, Eq, Hash, Default)]
struct Independent {
    down: Option<Addr>,
}

impl Checker<OnIdeal> for Independent {
    fn after(&mut self, step: &Step<'_, OnIdeal>) -> Result<(), Violation> {
        step.require_history();
        if let Event::Crash = step.event {
            self.down = Some(step.node);
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, OnIdeal>) -> Result<(), Violation> {
        // If shrinking has left out the crash, a missing response is a matter for Progress.
        let Some(down) = self.down else { return Ok(()) };
        for operation in operations(step.calls(), Ledger::is_try_again) {
            let (op, deadline) = (operation.op(), operation.first.asked + PATIENCE);
            let is_bystander =
                matches!(op, Op::Add { amounts, .. } if amounts.keys().all(|it| *it >= ACCOUNTS));
            if is_bystander && operation.answer.is_none_or(|answer| answer.at > deadline) {
                let text = format!(
                    "{op:?} got no response within {PATIENCE:?} while {down} was down, but it doesn't need that group, a moving \
                     shard, or a waiting transaction's account"
                );
                let violation = Violation::new("Independence", text).at([operation.last.node]);
                return Err(violation.about([operation.id()]).since(deadline));
            }
        }
        Ok(())
    }
}
