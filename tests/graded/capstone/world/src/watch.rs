//! [`Watch`]: the checker that writes the [`History`] of a run, and shows it to a [`Judge`].

use crate::address::Service;
use crate::call::CallId;
use crate::draw::call_text;
use crate::history::{Asked, Effect, History, Sent};
use crate::machine::Machine;
use crate::message::{Envelope, Msg, Op, Ret};
use crate::trap::Fault;
use node::{Addr, OpId};
use sim::{Checker, Event, SimTime, Step, Violation, ms};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::time::Duration;

/// How often the judge is called. Finding a violation early ends the run, which speeds up
/// shrinking.
const JUDGE_EVERY: Duration = ms(250);

/// Checks the promises. It is called every 250 ms of a run, and at its end with
/// [`History::is_over`].
///
/// The trace shows the requests and the calls that `Violation::about` names, and ends at
/// `Violation::since`.
pub trait Judge: Fn(&History) -> Result<(), Violation> + 'static {}
impl<F: Fn(&History) -> Result<(), Violation> + 'static> Judge for F {}

/// What the checker shares with a script.
#[derive(Clone, Default)]
pub(crate) struct Seen {
    pub(crate) history: History,
    /// The index in `history.sent` of each call, and whether the call has taken effect.
    places: BTreeMap<CallId, (usize, bool)>,
    judged: SimTime,
    /// The indices in `history.sent` of the calls that traps have hit.
    pub(crate) struck: Vec<usize>,
    /// The crash or the pause that the script must carry out now.
    pub(crate) due: Vec<(Addr, Fault)>,
    /// A violation that the script has found.
    pub(crate) found: Option<Violation>,
}

impl Seen {
    /// Describes the script's faults for the end of a failure message, with one line per outage.
    pub(crate) fn faults_text(&self) -> String {
        let struck = Vec::from_iter(self.struck.iter().map(|place| &self.history.sent[*place]));
        let kind = |sent: &Sent| (sent.by, sent.call.service(), sent.fault);
        let line = |alike: &[&Sent]| {
            let (shop, call, fault) = (alike[0].by.0, call_text(&alike[0].call), alike[0].fault?);
            let more = match alike.len() - 1 {
                0 => String::new(),
                1 => " It also hits one later call to that service.".to_string(),
                more => format!(" It also hits {more} later calls to that service."),
            };
            Some(format!("\nThe injected fault hits shop-{shop}'s call “{call}”: {fault}.{more}"))
        };
        struck.chunk_by(|a, b| kind(a) == kind(b)).filter_map(line).collect()
    }

    fn sent(&mut self, id: CallId) -> Option<&mut Sent> {
        Some(&mut self.history.sent[self.places.get(&id)?.0])
    }

    fn on_sent(&mut self, from: Addr, to: Addr, msg: &Msg) {
        let at = self.history.now;
        match msg {
            Msg::Call(Envelope { id, call, request, fault, .. }) if Service::of(from).is_none() => {
                let place = self.history.sent.len();
                self.places.insert(*id, (place, false));
                self.history.sent.push(Sent {
                    id: *id,
                    by: from,
                    at,
                    call: call.clone(),
                    request: request.map(OpId::external),
                    fault: *fault,
                    failed: false,
                });
                self.struck.extend(fault.map(|_| place));
                if let Some(fault @ (Fault::CrashBefore(_) | Fault::PauseBefore(_))) = fault {
                    self.due.push((from, *fault));
                }
            }
            Msg::Return(id, result) if to == id.caller() => {
                let Some(sent) = self.sent(*id) else { return };
                sent.failed |= result.is_err();
                if let Some(fault @ (Fault::CrashAfter(_) | Fault::PauseAfter(_))) = sent.fault {
                    self.due.push((to, fault));
                }
            }
            Msg::GaveUp(id) => {
                if let Some(sent) = self.sent(*id) {
                    sent.failed = true;
                }
            }
            Msg::Effect(id, reply) => {
                if let Some((place, is_known @ false)) = self.places.get_mut(id) {
                    *is_known = true;
                    let Sent { id, by, call, .. } = self.history.sent[*place].clone();
                    let reply = reply.clone();
                    self.history.add(Effect { id, by, at, call, reply });
                }
            }
            _ => {}
        }
    }

    fn on_event(&mut self, step: &Step<'_, Machine>) {
        self.history.now = step.now;
        let requests = &mut self.history.requests;
        match step.event {
            Event::Sent { to, msg } => self.on_sent(step.node, to, msg),
            Event::Op { id, op: Op::Ask(request) } => {
                // Use the time when the buyer asked, because a paused shop only handles the request
                // later.
                let at = step.calls()[id.number() as usize].asked;
                let place = requests.partition_point(|asked| asked.id < id);
                let (to, request, answer) = (step.node, request.clone(), None);
                requests.insert(place, Asked { id, to, request, at, answer });
            }
            Event::Ret { id, ret: Ret::Answer(answer), .. } => {
                if let Ok(place) = requests.binary_search_by_key(&id, |asked| asked.id) {
                    requests[place].answer = Some((step.now, answer.clone()));
                }
            }
            _ => {}
        }
    }
}

pub(crate) struct Watch {
    pub(crate) seen: Rc<RefCell<Seen>>,
    judge: Rc<dyn Judge>,
}

impl Watch {
    pub(crate) fn new(history: History, judge: Rc<dyn Judge>) -> Watch {
        let seen = Rc::new(RefCell::new(Seen { history, ..Seen::default() }));
        Watch { seen, judge }
    }

    fn look(&mut self, step: &Step<'_, Machine>, is_over: bool) -> Result<(), Violation> {
        let seen = &mut *self.seen.borrow_mut();
        seen.on_event(step);
        seen.history.is_over = is_over;
        let mut verdict = seen.found.take().map_or(Ok(()), Err);
        // A timer begins a step, so the history has all messages and answers of the step before it.
        let is_due = matches!(step.event, Event::Timer(_)) && step.now >= seen.judged + JUDGE_EVERY;
        if verdict.is_ok() && (is_over || is_due) {
            seen.judged = step.now;
            verdict = (self.judge)(&seen.history);
        }
        verdict.map_err(|mut violation| {
            violation.message += &seen.faults_text();
            violation
        })
    }
}

impl Checker<Machine> for Watch {
    fn after(&mut self, step: &Step<'_, Machine>) -> Result<(), Violation> {
        self.look(step, false)
    }

    fn at_end(&mut self, step: &Step<'_, Machine>) -> Result<(), Violation> {
        self.look(step, true)
    }

    fn watches_messages(&self) -> bool {
        true
    }
}

/// Each random run begins with a copy, which has a history of its own.
impl Clone for Watch {
    fn clone(&self) -> Self {
        Watch { seen: Rc::new(RefCell::new(self.seen.borrow().clone())), judge: self.judge.clone() }
    }
}

// Only exhaustive search compares checkers.
impl PartialEq for Watch {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.seen, &other.seen)
    }
}

impl Eq for Watch {}

impl Hash for Watch {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
