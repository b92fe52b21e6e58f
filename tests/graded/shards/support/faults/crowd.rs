//! Random runs in which many other clients come between an operation and its late copies.

use super::super::load::Load;
use super::super::promises::promises;
use super::super::support::{FAULTS_END, OnIdeal};
use super::{read_all_shards, with_jitter};
use sim::judge::Story;
use sim::{Test, ms};

pub fn judge_crowd(t: &mut Test, load: Load) {
    let [_, scenario] = with_jitter(Load { think: 20, ..load }.with_strangers());
    // A run is long, and has dozens of late copies, so we only ask for the first one.
    t.stories(&[scenario], promises(), &[crowd], 1);
}

/// An ideal group creates late copies by itself, by committing some requests again. Near the end,
/// the run's first messages arrive again too.
fn crowd(story: &mut Story<OnIdeal>) {
    story.keep_messages();
    story.wake_clients();
    story.wait_until(FAULTS_END - ms(200));
    for server in story.nodes() {
        story.repeat(server, ms(0), 30);
    }
    read_all_shards(story);
}
