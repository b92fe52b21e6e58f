//! One handler call, in the form that rules read.

use super::{Follows, Rules};
use crate::panics;
use crate::trace::line_of;
use node::driver::{
    self, Deed, Effect, Files, Input, Moment, Observation, Output, Start, TimerChange,
};
use node::{Addr, LocalTime, OpId};
use sim_trace::protocol::{EffectOrigin, Finding};
use std::ops::Range;
use std::panic::Location;
use std::time::Duration;

/// The line that asked for an effect. The mistake is often somewhere else.
pub type Line = Option<(Deed, &'static Location<'static>)>;

/// Something that a lab's pages require of a node.
#[derive(Clone, Copy)]
pub struct Rule {
    /// The task that states the rule on each route, separated by spaces, as in `1.5 1.c`. A route
    /// whose provided code takes care of it has none.
    pub tasks: &'static str,
    /// A clause that can follow "but", such as "a server only votes once in each term".
    pub requires: &'static str,
}

/// What a node did in one call of a handler, or in its boot.
pub struct Call<'a, R: Rules> {
    /// The node's address.
    pub me: Addr,
    /// The time on its clock.
    pub now: LocalTime,
    /// Its configuration.
    pub cfg: &'a R::Config,
    /// Its view before the call. For a boot, that's the same as `after`.
    pub before: R::View,
    /// Its view after the call.
    pub after: R::View,
    /// The effects in order, with file names as the node knows them.
    pub effects: Vec<(EffectOf<R>, Line)>,
    /// The timer changes in order.
    pub timers: Vec<(&'a TimerChange<R::Timer>, Line)>,
    /// The ranges that it passed to `set_timer_within`.
    pub draws: &'a [Range<Duration>],
    start: Beginning<'a, R>,
    reboot: &'a Reboot<'a, R>,
}

enum Beginning<'a, R: Rules> {
    Boot(&'a Files),
    Input(&'a InputOf<R>),
}

type InputOf<R> = Input<<R as Rules>::Msg, <R as Rules>::Timer, <R as Rules>::Op>;
type EffectOf<R> = Effect<<R as Rules>::Msg, <R as Rules>::Ret>;

/// Boots a second copy of the node, and gives it an input if there is one. Returns its view and its
/// effects, or `None` if it panics.
type Reboot<'a, R> =
    dyn Fn(&Files, Option<InputOf<R>>) -> Option<(<R as Rules>::View, Vec<EffectOf<R>>)> + 'a;

/// Shows `observation` to the `rules`.
pub(super) fn judge<R: Rules, N: Follows<R>>(
    rules: &mut R,
    observation: &Observation<N>,
    cfg: &N::Config,
    draws: &[Range<Duration>],
) {
    let Observation {
        at, node, output, ..
    } = observation;
    let mut origins = observation.origins.clone();
    let mut take_line = |deed| {
        let index = origins.iter().position(|origin| origin.deed == deed)?;
        Some((deed, origins.remove(index).place))
    };

    let mut effects = Vec::new();
    for mut effect in output.effects.iter().cloned() {
        if let Effect::Disk { file, .. } | Effect::Sync { file } = &mut effect {
            *file = file[observation.dir.len()..].into();
        }
        let line = match effect {
            Effect::Send { .. } => take_line(Deed::Send),
            Effect::Ret { id, .. } => take_line(Deed::Ret(id)),
            Effect::Disk { .. } => take_line(Deed::Write),
            Effect::Sync { .. } => take_line(Deed::Sync),
            Effect::Note(_) => None,
        };
        effects.push((effect, line));
    }
    let timers = output
        .timers
        .iter()
        .map(|change| (change, take_line(Deed::Timer)));

    let (before, start) = match &observation.start {
        Start::Boot(files) => (node, Beginning::Boot(files)),
        Start::Step(before, input) => (before, Beginning::Input(input)),
    };
    rules.judge(&Call {
        me: at.me,
        now: at.now,
        cfg,
        before: before.view(at.now),
        after: node.view(at.now),
        effects,
        timers: timers.collect(),
        draws,
        start,
        reboot: &|files, input| {
            let result = panics::catch_expected(|| reboot::<R, N>(*at, cfg, files.clone(), input));
            // An unwritten task isn't a mistake, so the referee gives up until the next boot.
            let is_unwritten = result.as_ref().is_err_and(|panic| panic.todo().is_some());
            assert!(!is_unwritten, "the node's second copy reached a `todo!`");
            result.ok()
        },
    });
}

fn describe_origin((deed, place): (Deed, &'static Location<'static>)) -> EffectOrigin {
    let action = match deed {
        Deed::Send => "sent that",
        Deed::Ret(_) => "responded",
        Deed::Write => "wrote to the file",
        Deed::Sync => "synced the file",
        Deed::Timer => "changed the timer",
    };
    EffectOrigin {
        action: action.into(),
        location: line_of(place),
    }
}

fn reboot<R: Rules, N: Follows<R>>(
    at: Moment,
    cfg: &N::Config,
    mut files: Files,
    input: Option<InputOf<R>>,
) -> (N::View, Vec<EffectOf<R>>) {
    let mut out = Output::default();
    let mut node: N = driver::boot(at, cfg, &mut files, &mut out);
    if let Some(input) = input {
        driver::step(&mut node, at, cfg, &mut files, input, &mut out);
    }
    (node.view(at.now), out.effects)
}

impl<'a, R: Rules> Call<'a, R> {
    /// Returns the files that the node found, if this is its boot.
    pub fn booted_from(&self) -> Option<&'a Files> {
        match self.start {
            Beginning::Boot(files) => Some(files),
            Beginning::Input(_) => None,
        }
    }

    /// Returns the input, or `None` for a boot.
    pub fn input(&self) -> Option<&'a InputOf<R>> {
        match self.start {
            Beginning::Boot(_) => None,
            Beginning::Input(input) => Some(input),
        }
    }

    /// Returns the message that the node handled, and its sender.
    pub fn received(&self) -> Option<(Addr, &'a R::Msg)> {
        match self.input()? {
            Input::Message(from, msg) => Some((*from, msg)),
            _ => None,
        }
    }

    /// Returns the operation that the node handled.
    pub fn op(&self) -> Option<(OpId, &'a R::Op)> {
        match self.input()? {
            Input::Op(id, op) => Some((*id, op)),
            _ => None,
        }
    }

    /// Returns true if the node handled `timer`.
    pub fn fired(&self, timer: R::Timer) -> bool {
        matches!(self.input(), Some(Input::Timer(fired)) if *fired == timer)
    }

    /// Returns true if the node handled the cancellation of `id`.
    pub fn canceled(&self, id: OpId) -> bool {
        matches!(self.input(), Some(Input::Cancel(canceled)) if *canceled == id)
    }

    /// Returns each message that the node sent, with its recipient.
    pub fn sent(&self) -> impl Iterator<Item = (Addr, &R::Msg, Line)> {
        self.effects
            .iter()
            .filter_map(|(effect, line)| match effect {
                Effect::Send { to, msg } => Some((*to, msg, *line)),
                _ => None,
            })
    }

    /// Returns the node's first response to the operation `id`.
    pub fn response(&self, id: OpId) -> Option<(&R::Ret, Line)> {
        self.effects.iter().find_map(|(effect, line)| match effect {
            Effect::Ret { id: to, ret, .. } if *to == id => Some((ret, *line)),
            _ => None,
        })
    }

    /// Returns the view of a second copy of the node that has booted from `files`, or `None` if it
    /// panics. This is how rules read a disk whose format they don't know.
    pub fn view_after_boot(&self, files: &Files) -> Option<R::View> {
        (self.reboot)(files, None).map(|(view, _)| view)
    }

    /// Like [`Call::view_after_boot`], but the copy also handles `input`. Returns its view after that,
    /// and all of its effects.
    pub fn step_after_boot(
        &self,
        files: &Files,
        input: InputOf<R>,
    ) -> Option<(R::View, Vec<EffectOf<R>>)> {
        (self.reboot)(files, Some(input))
    }

    /// Like [`Call::view_after_boot`], but returns how the copy responds to `op`.
    pub fn responses_after_boot(&self, files: &Files, op: R::Op) -> Option<Vec<R::Ret>> {
        let (_, effects) = self.step_after_boot(files, Input::Op(OpId::external(0), op))?;
        let response = |effect| match effect {
            Effect::Ret { ret, .. } => Some(ret),
            _ => None,
        };
        Some(effects.into_iter().filter_map(response).collect())
    }

    /// Reports that the node broke `rule`. `deed` says what it did, as in "voted for n2 and n3".
    pub fn broke(&self, rule: Rule, deed: String) {
        self.broke_at(rule, None, deed);
    }

    /// Like [`Call::broke`], if the deed is the effect that `line` asked for.
    pub fn broke_at(&self, rule: Rule, line: Line, deed: String) {
        super::record(Finding {
            deed: format!("{} {deed}", self.me),
            rule: rule.requires.into(),
            tasks: rule.tasks.split(' ').map(String::from).collect(),
            effect: line.map(describe_origin),
        });
    }
}
