//! Kills and pauses processes at random moments, and brings each of them back.

use super::supervisor::{Action, Supervisor};
use crate::draw::Draw;
use crate::outcome::Outcome;
use services::shop::LEASE;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// The time in which a process must come back.
const PATIENCE: Duration = Duration::from_secs(60);

/// What the two sequences of faults share. Only processes of this supervisor can be hit.
pub struct Faults<'a> {
    pub supervisor: &'a Supervisor,
    pub started: Instant,
    /// When it is set, no new fault begins.
    pub stop: &'a AtomicBool,
}

impl Faults<'_> {
    /// Kills one service after the other, in a random order, until `time` has passed and each was killed once.
    /// Returns the number of kills.
    pub fn of_services(
        &self,
        names: &[String],
        time: Duration,
        seed: u64,
    ) -> Result<usize, Outcome> {
        let (mut draw, mut round, mut kills) = (Draw::new(seed), Vec::new(), 0);
        while kills < names.len() || self.started.elapsed() < time {
            sleep(millis(&mut draw, 1000, 2500));
            if self.stop.load(Ordering::Relaxed) {
                break;
            }
            if round.is_empty() {
                round = names.to_vec();
            }
            if !round.is_empty() {
                let name = round.swap_remove(draw.below(round.len() as u64) as usize);
                self.kill(&name, &mut draw)?;
                kills += 1;
            }
        }
        Ok(kills)
    }

    /// Kills a shop, or pauses it for longer than its lease, until `stop` is set. Returns the number of faults.
    pub fn of_shops(&self, names: &[&str], seed: u64) -> Result<usize, Outcome> {
        let (mut draw, mut faults) = (Draw::new(seed), 0);
        loop {
            sleep(millis(&mut draw, 500, 2000));
            if self.stop.load(Ordering::Relaxed) {
                return Ok(faults);
            }
            let name = names[draw.below(names.len() as u64) as usize];
            if draw.below(3) > 0 {
                self.kill(name, &mut draw)?;
            } else {
                let pause = LEASE + millis(&mut draw, 500, 1500);
                self.say(&format!("pause {name} for {:.1} s", pause.as_secs_f32()));
                self.supervisor.act(name, Action::Pause)?;
                sleep(pause);
                self.supervisor.act(name, Action::Resume)?;
            }
            faults += 1;
        }
    }

    fn kill(&self, name: &str, draw: &mut Draw) -> Result<(), Outcome> {
        self.say(&format!("kill -9 {name}"));
        self.supervisor.act(name, Action::Kill)?;
        sleep(millis(draw, 100, 800));
        restart(self.supervisor, name)
    }

    fn say(&self, what: &str) {
        println!("  {:>5.1} s  {what}", self.started.elapsed().as_secs_f32());
    }
}

/// Starts a process again that was killed.
pub fn restart(supervisor: &Supervisor, name: &str) -> Result<(), Outcome> {
    let began = Instant::now();
    loop {
        match supervisor.act(name, Action::Restart) {
            // PostgreSQL refuses to start until the processes of its old connections have noticed the kill.
            Err(_) if name.starts_with("postgres") && began.elapsed() < PATIENCE => {
                sleep(Duration::from_millis(200));
            }
            restarted => return restarted,
        }
    }
}

fn millis(draw: &mut Draw, least: u64, most: u64) -> Duration {
    Duration::from_millis(least + draw.below(most - least))
}
