//! A crash while a new server saves its `initial_log`. `whole-route.sh` runs this too.

use crate::support::*;
use dist_raft::Config;

#[test]
fn a_crash_in_the_first_boot_does_not_repeat_the_initial_log() {
    let cfg = Config { initial_log: entries(1, &[1, 2]), ..Config::of_stage(3, THREE) };
    let saved = One::boot(S1, cfg.clone()).files;
    let longest = saved.0.iter().max_by_key(|(_, bytes)| bytes.len());
    let (log_file, log) = longest.expect("the server saves its log");

    for len in 0..=log.len() {
        let mut files = saved.clone();
        files.0.insert(log_file.clone(), log[..len].to_vec().into());
        let terms = terms(&One::boot_from(S1, cfg.clone(), files).view());
        assert!([1, 2].starts_with(&terms), "with {len} bytes saved, the log is {terms:?}");
    }
}
