//! What the programs that use the whole cluster can rely on.

use crate::support::cluster::TRUST;
use crate::support::{CACHE, DATABASE};
use cache::{Cast, CastConfig, FrontendConfig, Key, Op, Ret, Version, View};
use node::Addr;
use sim::internal::drift::longest;
use sim::{Call, Checker, SimTime, Step, Violation};

/// Each answer agrees with all others, and with the database at the end.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct TrueAnswers;

/// An operation that got an answer. Any answer proves that its version was committed by then.
struct Answered<'a> {
    call: &'a Call<Op, Ret>,
    key: &'a Key,
    ret: Ret,
    version: Version,
    at: SimTime,
    /// `None` if a client has answered.
    frontend: Option<&'a FrontendConfig>,
}

impl<'a> Answered<'a> {
    fn of(step: &Step<'a, Cast>, call: &'a Call<Op, Ret>) -> Option<Self> {
        let (ret, at) = (*call.answer()?, call.answered()?);
        let (Ret::Row(version) | Ret::Stale(version) | Ret::Written(version)) = ret else {
            panic!("{call:?} got no row");
        };
        let (Op::Read { key, .. } | Op::Write { key }) = &call.op;
        Some(Answered { call, key, ret, version, at, frontend: frontend(step, call.node) })
    }

    /// Whether this answer contradicts another one about the same row.
    fn contradicts(&self, other: &Answered<'_>) -> bool {
        let other_is_write = matches!(other.ret, Ret::Written(_));
        match self.ret {
            Ret::Written(_) if other_is_write && self.version == other.version => true,
            Ret::Written(_) => self.version <= other.version && other.at < self.call.asked,
            Ret::Row(_) => self.version < other.version && self.must_know(other, other_is_write),
            _ => false,
        }
    }

    /// Whether this read began so long after the other answer that it may not return less.
    fn must_know(&self, other: &Answered<'_>, other_is_write: bool) -> bool {
        let began_after = |time| other.at + longest(time) < self.call.asked;
        let Some(frontend) = self.frontend else {
            return began_after(TRUST);
        };
        let has_deleted_here =
            other_is_write && other.frontend.is_some_and(|writer| writer.cache == frontend.cache);
        if has_deleted_here && other.call.node == self.call.node {
            other.at < self.call.asked
        } else if has_deleted_here {
            began_after(frontend.retry_after)
        } else {
            // The plain server does not follow the log, so it misses all other writes.
            frontend.cache != CACHE && began_after(TRUST + frontend.retry_after)
        }
    }
}

fn frontend<'a>(step: &Step<'a, Cast>, addr: Addr) -> Option<&'a FrontendConfig> {
    match &*step.scenario()?.places.iter().find(|place| place.addr == addr)?.cfg {
        CastConfig::Frontend(cfg) => Some(cfg),
        _ => None,
    }
}

impl Checker<Cast> for TrueAnswers {
    fn after(&mut self, _step: &Step<'_, Cast>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Some(View::Database(database)) = step.view(DATABASE) else {
            panic!("the faults have ended, but the database does not run");
        };
        let all: Vec<_> = step.calls().iter().filter_map(|call| Answered::of(step, call)).collect();
        for it in &all {
            let wrong = |why: String| {
                let text = format!(
                    "{} answered {:?} with {:?}, but {why}",
                    it.call.node, it.call.op, it.ret
                );
                Err(Violation::new("C-I1 QuiescentCoherence", text).about([it.call.id]))
            };
            let write = Op::Write { key: it.key.clone() };
            let writes = step.calls().iter().filter(|call| call.asked <= it.at && call.op == write);
            if it.version > database.row(it.key) || it.version.0 > writes.count() as u64 {
                return wrong("no write has made this version".into());
            }
            if let (Op::Read { stale_ok: false, .. }, Ret::Stale(_)) = (&it.call.op, it.ret) {
                return wrong("the program accepts no stale value".into());
            }
            let mut others = all.iter().filter(|other| other.call.id != it.call.id);
            if let Some(other) = others.find(|other| it.contradicts(other) && other.key == it.key) {
                return wrong(format!(
                    "{} answered {:?} at {}",
                    other.call.node, other.ret, other.at
                ));
            }
        }
        Ok(())
    }
}
