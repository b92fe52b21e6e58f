//! The invariants E-I1 and E-I2, as `Committed` and `LogMatching` have them, for numbered batches.

use super::nodes::Shown;
use dist_message_log::LeaderEpoch;
use std::collections::BTreeMap;

/// Committed batches in the order of the log, each with the epoch of the leader that was the first to commit it.
type Committed = Vec<(LeaderEpoch, u32)>;

/// Judges the states of a cluster. What was committed before a state has a number.
pub struct Judge {
    all: Vec<Committed>,
    numbers: BTreeMap<Committed, u32>,
}

impl Judge {
    /// Number 0: nothing is committed.
    pub fn new() -> Judge {
        Judge { all: vec![Vec::new()], numbers: BTreeMap::from([(Vec::new(), 0)]) }
    }

    /// A broker has made a step, and all brokers show this now. Returns what is committed; `None` if an invariant is
    /// broken.
    pub fn judge(&mut self, stepped: &Shown, all: &[&Shown], committed: u32) -> Option<u32> {
        let committed = match stepped.leads {
            true => self.commit(stepped, committed)?,
            false => committed,
        };
        let known = &self.all[committed as usize];
        let has_all = |leader: &&Shown| {
            let has =
                |at: usize, batch: u32| leader.log.get(at).is_some_and(|(_, own)| *own == batch);
            let mut known = known.iter().enumerate();
            known.all(|(at, (epoch, batch))| *epoch >= leader.epoch || has(at, *batch))
        };
        let matches = |other: &&Shown| {
            let both = || stepped.log.iter().zip(&other.log);
            let last = both().rposition(|((a, _), (b, _))| a == b);
            last.is_none_or(|last| both().take(last + 1).all(|(a, b)| a == b))
        };
        let good = all.iter().filter(|one| one.leads).all(has_all) && all.iter().all(matches);
        good.then_some(committed)
    }

    /// A leader knows what is committed: the same as every leader before it, and perhaps more.
    fn commit(&mut self, leader: &Shown, committed: u32) -> Option<u32> {
        let (known, now) = (&self.all[committed as usize], &leader.log[..leader.committed]);
        if now.iter().zip(known).any(|((_, now), (_, before))| now != before) {
            return None;
        }
        if now.len() <= known.len() {
            return Some(committed);
        }
        let news = now[known.len()..].iter().map(|(_, batch)| (leader.epoch, *batch));
        let longer: Committed = known.iter().copied().chain(news).collect();
        let number = *self.numbers.entry(longer.clone()).or_insert(self.all.len() as u32);
        if number as usize == self.all.len() {
            self.all.push(longer);
        }
        Some(number)
    }
}
