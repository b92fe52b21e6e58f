//! The questions that rules ask about a handler call of either kind of node.

use super::{Call, Line, Rules, text};
use dist_commit::{Decision, Gid, Msg, Request, Timer};
use node::driver::{DiskOp, Effect, Input, TimerChange};
use node::{Addr, LocalTime};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::time::Duration;

pub trait AnyCall {
    /// Names the input, as in "n1's Prepare for 1.2".
    fn cause(&self) -> String;
    /// Returns the sender and the transaction, if the input is an inquiry.
    fn inquiry(&self) -> Option<(Addr, Gid)>;
    /// Returns each `Finish` that the node sent.
    fn sent_decisions(&self) -> Vec<(Addr, Gid, Decision, Line)>;
    /// Returns the node's last change to `timer`: a new duration, or `None` if it canceled it.
    fn timer_change(&self, timer: Timer) -> Option<(Option<Duration>, Line)>;
    fn has_written(&self) -> bool;
    /// Returns true if the node changed `file` other than by appending to it.
    fn has_rewritten(&self, file: &str) -> bool;
    /// Returns the line of each sync.
    fn syncs(&self) -> Vec<Line>;
}

impl<R: Rules<Msg = Msg, Timer = Timer, Op: Debug>> AnyCall for Call<'_, R> {
    fn cause(&self) -> String {
        match self.input() {
            None => "its boot".into(),
            Some(Input::Message(from, msg)) => format!("{from}'s {}", text::msg(msg)),
            Some(Input::Timer(timer)) => text::timer(timer),
            Some(Input::Op(_, op)) => match text::variant(op).as_str() {
                "" => "a call of `on_op`".into(),
                name => format!("Op::{name}"),
            },
            Some(Input::Cancel(_)) => "a call of `on_cancel`".into(),
        }
    }

    fn inquiry(&self) -> Option<(Addr, Gid)> {
        match self.received()? {
            (from, Msg::Inquiry(gid)) => Some((from, *gid)),
            _ => None,
        }
    }

    fn sent_decisions(&self) -> Vec<(Addr, Gid, Decision, Line)> {
        let decisions = self.sent().filter_map(|(to, msg, line)| match msg {
            Msg::Request(gid, Request::Finish(decision)) => Some((to, *gid, *decision, line)),
            _ => None,
        });
        decisions.collect()
    }

    fn timer_change(&self, timer: Timer) -> Option<(Option<Duration>, Line)> {
        self.timers.iter().rev().find_map(|(change, line)| match change {
            TimerChange::Set(set, after) if *set == timer => Some((Some(*after), *line)),
            TimerChange::Cancel(canceled) if *canceled == timer => Some((None, *line)),
            _ => None,
        })
    }

    fn has_written(&self) -> bool {
        self.effects.iter().any(|(effect, _)| matches!(effect, Effect::Disk { .. }))
    }

    fn has_rewritten(&self, name: &str) -> bool {
        self.effects.iter().any(|(effect, _)| is_rewrite(effect, name))
    }

    fn syncs(&self) -> Vec<Line> {
        let syncs = self.effects.iter().filter(|(effect, _)| matches!(effect, Effect::Sync { .. }));
        syncs.map(|(_, line)| *line).collect()
    }
}

pub fn is_rewrite<R>(effect: &Effect<Msg, R>, name: &str) -> bool {
    matches!(effect, Effect::Disk { file, op, .. } if **file == *name && !matches!(op, DiskOp::Append(_)))
}

/// A node's timers, as they are after a call.
#[derive(Clone, Default)]
pub struct Timers {
    /// When each running timer is due.
    pub running: BTreeMap<Timer, LocalTime>,
    /// If the input was a timer, when it was due. A test can fire one early.
    pub fired: Option<LocalTime>,
}

impl Timers {
    pub fn update<R: Rules<Timer = Timer>>(&mut self, call: &Call<R>) {
        self.fired = match call.input() {
            Some(Input::Timer(timer)) => self.running.remove(timer),
            _ => None,
        };
        for (change, _) in &call.timers {
            match change {
                TimerChange::Set(timer, after) => self.running.insert(*timer, call.now + *after),
                TimerChange::Cancel(timer) => self.running.remove(timer),
            };
        }
    }
}
