//! Keeps the real history, and shows it to the judge's checkers as if it were a simulated run. It has a thread of its own, so that a
//! long check delays no message.

use crate::challenge::{Challenge, OpOf, Promise, RetOf, is_try_again, typed};
use crate::findings::{Findings, Row, Verdict};
use node::{Addr, LocalTime, Node, OpId};
use serde_json::{Value, json};
use sim::call::Ret;
use sim::internal::{Erased, Look};
use sim::judge::operations;
use sim::{Call, Checker, Event, Retries, Scenario, SimTime, Step, Violation};
use std::collections::BTreeSet;
use std::sync::mpsc::Receiver;
use tokio::sync::oneshot;

const PROGRESS: &str = "Progress";
/// A reason lists at most this number of operations.
const NAMED: usize = 6;

pub type Reports = Receiver<(SimTime, Report)>;

pub enum Report {
    /// A try begins. This is reported before the node can know of it.
    Asked {
        client: usize,
        node: Addr,
        op: Value,
        is_retry: bool,
    },
    /// The client's try has ended, with or without an answer.
    Ended { client: usize, ret: Option<Value> },
    /// A message of a given node, before it is forwarded.
    Sent {
        from: Addr,
        to: Addr,
        bytes: Vec<u8>,
    },
    /// Asks for the findings. `calm` is the end of the last fault. At rest, `polled` is the start of the last polls.
    Audit {
        calm: Option<SimTime>,
        polled: Option<SimTime>,
        reply: oneshot::Sender<Findings>,
    },
}

struct History<C: Challenge> {
    challenge: C,
    scenario: Scenario<C::Node>,
    addrs: Vec<Addr>,
    calls: Vec<Call<OpOf<C>, RetOf<C>>>,
    now: SimTime,
}

impl<C: Challenge> Look<C::Node> for History<C> {
    fn addrs(&self) -> &[Addr] {
        &self.addrs
    }
    fn view(&self, addr: Addr) -> Option<&<C::Node as Node>::View> {
        self.challenge.view(addr)
    }
    fn true_time(&self, _: Addr, _: LocalTime) -> SimTime {
        unreachable!("a judge reads no node's clock")
    }
    fn local_time(&self, _: Addr) -> LocalTime {
        unreachable!("a judge reads no node's clock")
    }
    fn calls(&self) -> &[Call<OpOf<C>, RetOf<C>>] {
        &self.calls
    }
    fn scenario(&self) -> Option<&Scenario<C::Node>> {
        Some(&self.scenario)
    }
    fn is_traced(&self) -> bool {
        true
    }
}

impl<C: Challenge> History<C> {
    fn step<'h>(&'h self, node: Addr, event: Event<'h, C::Node>) -> Step<'h, C::Node> {
        Step::new(self.now, node, event, self)
    }

    fn end(&self) -> Step<'_, C::Node> {
        self.step(self.addrs[0], Event::End)
    }

    fn last_try(&self, client: usize) -> Option<usize> {
        self.calls
            .iter()
            .rposition(|it| it.client == Some(client as u32))
    }

    /// The checker's sentence, and the operations that it names.
    fn reasons(&self, violation: &Violation) -> Vec<String> {
        let first = |call: &Call<_, _>| call.retry_of.unwrap_or(call.id).number() as usize;
        let mut named = Vec::from_iter(
            violation
                .calls
                .iter()
                .map(|id| first(&self.calls[id.number() as usize])),
        );
        named.sort_unstable();
        named.dedup();
        let line = |place: &usize| {
            let call = &self.calls[*place];
            let last = self
                .calls
                .iter()
                .rfind(|it| first(it) == *place)
                .unwrap_or(call);
            let answer = last.rets.last().map(|it| {
                format!(
                    "at {}, {} answers {:.100}",
                    it.at,
                    last.node,
                    format!("{:?}", it.value)
                )
            });
            let client = &self.scenario.clients[call.process as usize].name;
            format!(
                "at {}, {client} asks {}; {}",
                call.asked,
                C::describe(&call.op),
                answer.as_deref().unwrap_or("no answer")
            )
        };
        let mut sentence = violation.message.clone();
        for op in named.iter().map(|place| &self.calls[*place].op) {
            sentence = sentence.replace(&format!("{op:?}"), &C::describe(op));
        }
        let lines = [sentence]
            .into_iter()
            .chain(named[named.len().saturating_sub(NAMED)..].iter().map(line));
        lines.map(|it| self.scenario.with_names(&it)).collect()
    }
}

struct Collector<C: Challenge> {
    history: History<C>,
    always: Erased<C::Node>,
    findings: Findings,
    /// The number of answers at the last audit.
    audited: u64,
    /// The operations that have missed the time limit of Progress, by their first tries.
    slow: BTreeSet<OpId>,
}

pub fn run<C: Challenge>(reports: Reports) {
    let scenario = C::cards()
        .into_iter()
        .fold(C::nodes(), |it, card| it.client(card.name, |_| None));
    let mut scenario = scenario.retrying(Retries::new(|ret| is_try_again(&json!(ret))));
    scenario.internal.focused = true;
    let addrs = scenario.places.iter().map(|it| it.addr).collect();
    let progress = Promise::AtRest(
        PROGRESS,
        "once the faults stop, every operation gets a response in time",
    );
    let mut rows = Vec::from_iter(C::PROMISES.iter().copied().chain([progress]).map(Row::new));
    rows.sort_by_key(|it| matches!(it.promise, Promise::NotChecked(..)));
    let mut collector = Collector {
        history: History {
            challenge: C::default(),
            scenario,
            addrs,
            calls: Vec::new(),
            now: SimTime::default(),
        },
        always: Erased::new(C::always()),
        findings: Findings {
            rows,
            ..Findings::default()
        },
        audited: 0,
        slow: BTreeSet::new(),
    };
    for (order, (now, report)) in (0..).zip(reports) {
        collector.history.now = now;
        // After a wrong answer, the checkers' memory means nothing.
        if !collector.findings.has(Verdict::Broken)
            && let Err(violation) = collector.take(order, &report)
        {
            if violation.unknown {
                collector.note(Verdict::Undecided, &violation);
            } else {
                collector.note(Verdict::Broken, &violation);
                collector.findings.stop_checking();
            }
        }
        if let Report::Audit { reply, .. } = report
            && reply.send(collector.findings.clone()).is_err()
        {
            return;
        }
    }
}

impl<C: Challenge> Collector<C> {
    /// `order` is the report's place among all reports.
    fn take(&mut self, order: u64, report: &Report) -> Result<(), Violation> {
        let history = &mut self.history;
        match *report {
            Report::Asked {
                client,
                node,
                ref op,
                is_retry,
            } => {
                let (id, op) = (
                    OpId::external(history.calls.len() as u64),
                    typed::<OpOf<C>>(op),
                );
                let earlier = history
                    .last_try(client)
                    .filter(|_| is_retry)
                    .map(|it| &history.calls[it]);
                let retry_of = earlier.map(|it| it.retry_of.unwrap_or(it.id));
                history.calls.push(Call {
                    id,
                    process: client as u64,
                    client: Some(client as u32),
                    retry_of,
                    node,
                    op: op.clone(),
                    asked: history.now,
                    asked_order: order,
                    rets: Vec::new(),
                    done: false,
                    gone: false,
                });
                self.always
                    .after(&history.step(node, Event::Op { id, op: &op }))
            }
            Report::Ended { client, ref ret } => {
                let place = history.last_try(client).expect("a try has begun");
                let call = &mut history.calls[place];
                (call.done, call.gone) = (ret.is_some(), ret.is_none());
                let Some(ret) = ret else { return Ok(()) };
                self.findings.count(ret);
                let (id, node, ret, last) = (call.id, call.node, &typed::<RetOf<C>>(ret), true);
                call.rets.push(Ret {
                    value: ret.clone(),
                    at: history.now,
                    order,
                });
                self.always
                    .after(&history.step(node, Event::Ret { id, ret, last }))
            }
            Report::Sent {
                from,
                to,
                ref bytes,
            } => {
                let msg =
                    &postcard::from_bytes(bytes).expect("a given node has written the message");
                history.challenge.observe(from, msg);
                self.always
                    .after(&history.step(from, Event::Sent { to, msg }))
            }
            Report::Audit { calm, polled, .. } => {
                self.check_progress(calm);
                self.findings.is_settled = polled.is_some_and(|it| self.check_end(it));
                self.check_history()
            }
        }
    }

    fn note(&mut self, verdict: Verdict, violation: &Violation) {
        self.findings
            .row(&violation.invariant)
            .set(verdict, self.history.reasons(violation));
    }

    fn check_history(&mut self) -> Result<(), Violation> {
        if std::mem::replace(&mut self.audited, self.findings.answers) < self.findings.answers {
            self.always.so_far(&self.history.end())?;
            self.findings
                .rows
                .iter_mut()
                .filter(|it| matches!(it.promise, Promise::Always(..)))
                .for_each(Row::holds);
        }
        Ok(())
    }

    /// An operation's time limit starts at its first try or at `calm`, whichever is later. Progress
    /// is overdue while an operation that missed its limit has no answer, and late after that.
    fn check_progress(&mut self, calm: Option<SimTime>) {
        if let Some(calm) = calm {
            // Some of the checks at rest read the end of the faults from here.
            self.history.scenario.horizon = calm.since(SimTime::default());
        }

        let mut operations = operations(&self.history.calls, |ret| is_try_again(&json!(ret)));
        for operation in &operations {
            let end = operation.answer.map_or(self.history.now, |ret| ret.at);
            if calm.is_some_and(|calm| end > operation.first.asked.max(calm) + C::PROGRESS) {
                self.slow.insert(operation.id());
            }
        }
        operations.retain(|operation| self.slow.contains(&operation.id()));

        let waiting = operations.iter().find(|slow| slow.answer.is_none());
        let (verdict, operation, outcome) = match (waiting, operations.last()) {
            (Some(waiting), _) => (Verdict::Overdue, waiting, "still has no answer"),
            (None, Some(last)) => (Verdict::Late, last, "got its answer"),
            (None, None) => return,
        };
        let message = format!(
            "{:?} was first asked at {}, and {outcome} after more than {:?} without a fault",
            operation.op(),
            operation.first.asked,
            C::PROGRESS
        );
        let violation = Violation::new(PROGRESS, message).about([operation.id()]);
        self.note(verdict, &violation);
    }

    /// At rest, no client waits, so Progress holds too.
    fn check_end(&mut self, polled: SimTime) -> bool {
        self.findings.row(PROGRESS).holds();
        let checked = C::at_rest(polled.since(SimTime::default())).at_end(&self.history.end());
        match &checked {
            Ok(()) => self
                .findings
                .rows
                .iter_mut()
                .filter(|it| matches!(it.promise, Promise::AtRest(..)))
                .for_each(Row::holds),
            Err(violation) => self.note(Verdict::Overdue, violation),
        }
        checked.is_ok()
    }
}
