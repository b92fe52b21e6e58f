//! Plays the explorer's schedules in the simulator. A schedule is a list of [`Choice`]s, such as
//! `deliver 1>2 Vote` or `crash 1`.
//!
//! A script can start an exploration from its current state. The explorer doesn't record traces, so
//! when it finds a counterexample, the script plays that schedule in the simulator. This confirms
//! the failure and produces the trace.

use super::choice::{Act, Choice};
use super::execution::{BadSync, Drawn};
use super::{Counterexample, Explored, Outside, Scope, Verdict, explore_from};
use crate::assumption::{CLONE_ADVICE, INDEPENDENT_CLONES};
use crate::call::EVERY_OPERATION_ANSWERED;
use crate::check::Checker;
use crate::disk::kept_for;
use crate::erased::Erased;
use crate::machine::SyncOutcome;
use crate::printed::Printed;
use crate::scenario::Scenario;
use crate::script::{Played, Script};
use crate::time::micros;
use crate::world::{HandlerScript, Snapshot, UnusedFaults, World};
use node::{Addr, Node, OpId};

/// How far apart a trace shows the steps of an untimed schedule, which really all happen at the
/// same time.
const STEP_MICROS: u64 = 1000;

/// How far one of the scope's clients has got in a schedule.
#[derive(Clone, Copy, Default)]
struct ClientProgress {
    requests_sent: usize,
    latest_call: Option<OpId>,
}

/// Plays a schedule, starting right after all nodes of `scenario` have booted.
pub fn replay<N: Node, C: Checker<N>>(
    scenario: &Scenario<N>,
    checker: C,
    scope: &Scope<N>,
    schedule: &[Choice],
) -> Played<()> {
    Script::play(
        scenario,
        checker,
        "the schedule can be followed",
        |script| {
            script.follow(scope, schedule, |_| ());
        },
    )
}

/// Returns how much time a tick or a wait takes, or `None` for any other step.
fn duration_micros<N: Node>(scope: &Scope<N>, act: &Act) -> Option<u64> {
    match act {
        Act::Tick => Some(scope.tick.map_or(0, |tick| micros(tick.len))),
        Act::Outside(Outside::Wait(time)) => Some(micros(*time)),
        _ => None,
    }
}

/// Returns how many microseconds late a trace shows the `nth` step since time last passed.
/// `remaining` starts with that step.
///
/// This spreads out simultaneous steps, while keeping them before the next tick or wait. For
/// example, three steps before a tick of 10 ms appear at 2, 4 and 6 ms.
fn trace_offset<N: Node>(scope: &Scope<N>, remaining: &[Choice], nth: u64) -> u64 {
    let before_wait = remaining
        .iter()
        .position(|choice| duration_micros(scope, &choice.act).is_some());
    let next_wait = before_wait.and_then(|i| duration_micros(scope, &remaining[i].act));
    let gaps = nth + before_wait.unwrap_or(remaining.len()) as u64 + 1;

    let spacing = match (scope.tick, next_wait) {
        (Some(_), Some(wait)) => wait / gaps,
        (Some(tick), None) => micros(tick.len) / gaps,
        (None, Some(wait)) => (wait / gaps).min(STEP_MICROS),
        (None, None) => STEP_MICROS,
    };
    spacing * nth
}

impl<N: Node> Script<N> {
    /// Tries every order of events in `scope`, starting from the script's current state. If none
    /// fails, the script continues from that same state.
    ///
    /// A counterexample is printed and fails the script. A search that gives up ends the script
    /// too, and doesn't count as a pass.
    #[track_caller]
    pub fn explore(&mut self, scope: &Scope<N>) -> Explored {
        self.explore_exhaustively(self.snapshot(), scope)
    }

    /// Returns the state after the first boot, with freshly booted nodes instead of clones. Even if
    /// clones share state, the search then can't change this script's nodes, so they can still
    /// confirm a counterexample.
    pub(crate) fn boot_again(&self) -> Snapshot<N, Erased<N>> {
        let printed = Printed::from_here();
        let mut twin = World::scripted(self.world.scenario(), Erased::new(()));
        twin.boot_all();
        printed.discard();
        Snapshot {
            machines: twin.snapshot().machines,
            ..self.snapshot()
        }
    }

    /// Like [`Script::explore`], but searches from `start`, which has to equal the script's current
    /// state.
    #[track_caller]
    pub(crate) fn explore_exhaustively(
        &mut self,
        start: Snapshot<N, Erased<N>>,
        scope: &Scope<N>,
    ) -> Explored {
        let explored = self.explore_up_to_the_limit(start, scope);
        self.explored.add(explored.tally);
        if !explored.passed() {
            self.give_up(explored.to_string());
        }
        explored
    }

    /// Like [`Script::explore_exhaustively`], but the script continues if the search gives up, and
    /// the scope's operations don't have to succeed.
    #[track_caller]
    pub(crate) fn explore_up_to_the_limit(
        &mut self,
        start: Snapshot<N, Erased<N>>,
        scope: &Scope<N>,
    ) -> Explored {
        scope.budget.assert_within_limits(self.world.scenario());
        if let Some(schedule) = self.schedule_from_env() {
            self.follow(scope, &schedule, |_| ());
            self.fail("the schedule of LAB_SCHEDULE breaks no invariant".to_owned());
        }

        let script_calls = start.calls.len();
        let explored = match explore_from(start, scope) {
            Ok(explored) => explored,
            Err(err) => self.fail(err.to_string()),
        };
        match &explored.verdict {
            Verdict::Exhausted | Verdict::Unknown(_) => explored,
            Verdict::Violated(found) => self.fail_with_counterexample(scope, found, script_calls),
        }
    }

    /// Prints a counterexample, and plays it so that the script fails with a trace. `script_calls`
    /// is the number of calls from before the exploration.
    #[track_caller]
    fn fail_with_counterexample(
        &mut self,
        scope: &Scope<N>,
        found: &Counterexample,
        script_calls: usize,
    ) -> ! {
        // This violation has no schedule to play.
        if found.violation.invariant == INDEPENDENT_CLONES {
            self.world.fail(found.node, found.violation.clone());
            self.unwind_if_failed();
        }

        let places = &self.world.scenario().places;
        let legend: Vec<_> = places
            .iter()
            .map(|place| format!("{} is {}", place.addr.0, place.name))
            .collect();
        crate::printed::remark(&format!("{found}\nwhere {}", legend.join(", ")));

        // The schedule should break the same invariant again, which unwinds out of here.
        self.follow(scope, &found.schedule, |_| ());
        if found.violation.invariant == EVERY_OPERATION_ANSWERED {
            self.world.check_answers(script_calls);
        }
        self.world.end();
        self.unwind_if_failed();

        self.fail(format!(
            "the explorer found a failure but can't reproduce it, so either your code is not \
             deterministic or a clone shares state. {}. {CLONE_ADVICE}",
            self.world.scenario().internal.replay_advice
        ))
    }

    /// Reads the file that `LAB_SCHEDULE` names, if it's set. It has one step per line.
    fn schedule_from_env(&mut self) -> Option<Vec<Choice>> {
        let path = std::env::var_os("LAB_SCHEDULE")?;
        let text = match std::fs::read_to_string(&path) {
            Ok(text) => text,
            Err(err) => self.fail(format!("cannot read the schedule {path:?}: {err}")),
        };
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        match lines.map(str::parse).collect() {
            Ok(schedule) => Some(schedule),
            Err(err) => self.fail(format!("{path:?}: {err}")),
        }
    }

    /// Plays a schedule, and calls `after` after every step. `scope` has to be the one in which the
    /// schedule was found.
    #[track_caller]
    #[doc(hidden)]
    pub fn follow(&mut self, scope: &Scope<N>, schedule: &[Choice], mut after: impl FnMut(&Self)) {
        self.world.hold_all();
        let mut clients = vec![ClientProgress::default(); scope.clients.len()];
        let mut remaining = schedule;
        let mut steps_since_wait = 0;

        while let [choice, rest @ ..] = remaining {
            steps_since_wait += 1;
            self.scripted_node = None;
            self.world
                .shift_trace(trace_offset(scope, remaining, steps_since_wait));
            match duration_micros(scope, &choice.act) {
                // Nothing happens while time passes. Timers that become due have their own steps.
                Some(len) => {
                    self.world.note_lasting_faults();
                    self.world.skip_to(self.world.now() + len);
                    steps_since_wait = 0;
                }
                None => self.take_step(scope, choice, &mut clients),
            }
            // The world only checks this after a handler, and a step such as a crash has none.
            self.world.try_take_over();
            self.unwind_if_failed();
            after(self);
            remaining = rest;
        }
    }

    /// Takes a step in which no time passes. Messages and timers are found by their `Debug` text.
    #[track_caller]
    fn take_step(&mut self, scope: &Scope<N>, choice: &Choice, clients: &mut [ClientProgress]) {
        if let Some(node) = self.acting_node(choice, scope, clients) {
            self.script_next_handler(node, choice);
        }

        match &choice.act {
            Act::Deliver {
                from,
                to,
                msg,
                stays,
            } => {
                if *stays {
                    self.duplicate_held(*from, *to, msg);
                }
                self.deliver(*from, *to, |held| format!("{held:?}") == *msg);
            }
            Act::Lose { from, to, msg } => {
                self.lose(*from, *to, |held| format!("{held:?}") == *msg)
            }
            Act::Fire { node, timer } => {
                let timer = self
                    .timers(*node)
                    .into_iter()
                    .find(|pending| format!("{pending:?}") == *timer);
                match timer.cloned() {
                    Some(timer) => self.fire(*node, &timer),
                    None => self.fail(format!("`{choice}`: no such timer is pending")),
                }
            }
            Act::Tick => {}
            Act::Outside(event) => self.apply_outside(*event),
            Act::Ask { client, .. } => {
                let request = scope
                    .clients
                    .get(*client)
                    .and_then(|requests| requests.get(clients[*client].requests_sent));
                let Some((node, op)) = request else {
                    self.fail(format!("`{choice}`: the scope has no such operation"))
                };
                clients[*client].requests_sent += 1;
                clients[*client].latest_call = Some(self.op(*node, op.clone()));
            }
            Act::Cancel { client } => {
                match clients.get(*client).and_then(|state| state.latest_call) {
                    Some(id) => self.cancel(id),
                    None => self.fail(format!("`{choice}`: that client hasn't sent a request")),
                }
            }
            Act::Crash(node) => {
                self.crash_keeping(*node, |file| kept_for(&choice.execution.kept, file));
            }
            Act::Restart(node) => self.restart(*node),
            Act::Amnesia(node) => self.restart_with_amnesia(*node),
            Act::Pause(node) => self.pause(*node),
            Act::Resume(node) => self.resume(*node),
            Act::FinishSync(node) => self.finish_sync(*node),
        }
    }

    /// Returns the node that runs a handler or releases held effects in this step.
    fn acting_node(
        &self,
        choice: &Choice,
        scope: &Scope<N>,
        clients: &[ClientProgress],
    ) -> Option<Addr> {
        match &choice.act {
            Act::Deliver { to, .. } => Some(*to),
            Act::Ask { node, .. } | Act::Fire { node, .. } => Some(*node),
            Act::Cancel { client } => {
                let latest = clients.get(*client)?.requests_sent.checked_sub(1)?;
                let (node, _) = scope.clients.get(*client)?.get(latest)?;
                Some(*node)
            }
            Act::Restart(node) | Act::Amnesia(node) | Act::Resume(node) | Act::FinishSync(node) => {
                Some(*node)
            }
            Act::Lose { .. } | Act::Tick | Act::Crash(_) | Act::Pause(_) | Act::Outside(_) => None,
        }
    }

    /// Arranges for the next handler of `node` to have the draws and faults of `choice`.
    fn script_next_handler(&mut self, node: Addr, choice: &Choice) {
        let execution = &choice.execution;
        let mut script = HandlerScript {
            interruption: execution.interruption,
            kept: execution.kept.clone(),
            ..HandlerScript::default()
        };
        for draw in &execution.draws {
            match draw {
                Drawn::Number(n) => script.choices.push(*n),
                Drawn::Time(time) => script.times.push(*time),
            }
        }
        if let Some((nth, bad)) = execution.sync {
            script.syncs = vec![SyncOutcome::Durable; nth];
            script.syncs.push(match bad {
                BadSync::Slow => SyncOutcome::Slow,
                BadSync::Failed => SyncOutcome::Failed,
            });
        }

        let i = self.index_of(node);
        self.world.host_mut(i).script_next(script);
        self.scripted_node = Some(i);
    }

    /// Returns the faults that the latest step asked for, but that its handler never reached.
    pub(crate) fn unused_faults(&self) -> UnusedFaults {
        self.scripted_node
            .map(|i| self.world.host(i).unused_faults())
            .unwrap_or_default()
    }

    /// Duplicates the held message whose `Debug` text is `msg`.
    fn duplicate_held(&mut self, from: Addr, to: Addr, msg: &str) {
        let from = self.index_of(from) as u16;
        let to = self.index_of(to) as u16;
        self.world
            .net_mut()
            .copy_held(from, to, &|held| format!("{held:?}") == msg);
    }
}
