//! Starts jobs side by side.

use crate::table::Job;
use std::panic::{self, AssertUnwindSafe};
use std::sync::mpsc;
use std::thread;

/// Calls `run` for each job, for at most `parallel` jobs at a time. Returns the results in the order in which the jobs ended.
pub fn run_all<'j, T: Send>(
    jobs: &[&'j Job],
    parallel: usize,
    run: impl Fn(&'j Job) -> T + Sync,
) -> Vec<T> {
    let mut waiting = jobs.to_vec();
    let mut running = Vec::new();
    let mut results = Vec::new();
    let (sender, ended) = mpsc::channel();
    thread::scope(|scope| {
        while results.len() < jobs.len() {
            while running.len() < parallel
                && let Some(index) = next(&waiting, &running)
            {
                let job = waiting.remove(index);
                running.push(job);
                let sender = &sender;
                let run = &run;
                // A panic is sent too, or this loop would wait forever.
                scope.spawn(move || {
                    sender.send((job, panic::catch_unwind(AssertUnwindSafe(|| run(job)))))
                });
            }
            let (job, result) = ended.recv().expect("this thread has the sender");
            running.retain(|other| other.name != job.name);
            results.push(result.unwrap_or_else(|payload| panic::resume_unwind(payload)));
        }
    });
    results
}

/// The index of the first waiting job whose lock no running job holds.
fn next(waiting: &[&Job], running: &[&Job]) -> Option<usize> {
    let is_free =
        |job: &&Job| job.lock.is_none() || running.iter().all(|other| other.lock != job.lock);
    waiting.iter().position(is_free)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::Table;
    use std::sync::Barrier;

    const TABLE: &str = r#"job = [
        { name = "{}", each = ["a", "b"], lock = "clone", kind = "full", about = "", run = ["true"] },
        { name = "{}", each = ["c", "d"], kind = "full", about = "", run = ["true"] },
    ]"#;

    #[test]
    fn a_job_waits_for_its_lock_and_later_jobs_overtake_it() {
        let [a, b, c, d] = &<[Job; 4]>::try_from(Table::parse(TABLE).unwrap().jobs).unwrap();
        assert_eq!(next(&[b], &[a]), None);
        assert_eq!(next(&[b, c], &[a]), Some(1));
        assert_eq!(next(&[d, b], &[c]), Some(0));
    }

    #[test]
    fn two_jobs_run_at_the_same_time() {
        let jobs = Table::parse(TABLE).unwrap().jobs;
        let both = Barrier::new(2);
        let mut leaders = run_all(&[&jobs[0], &jobs[2]], 2, |_| both.wait().is_leader());
        leaders.sort();
        assert_eq!(leaders, [false, true]);
    }
}
