//! `History`: which servers are in force where; and a disk whose files do not belong together.

use crate::support::*;
use dist_raft::{
    Config, Entry, History, Index, Membership, Op, Payload, Raft, Ret, SNAPSHOT_FILE, Term,
};
use node::Addr;
use node::driver::Files;

fn of(servers: &[Addr]) -> Membership {
    Membership::of(servers.iter().copied())
}

/// Three servers at first, four from index 5 on, five from index 9 on.
fn history() -> History {
    let mut history = History::new(of(&THREE));
    history.push(Index(5), of(&[S1, S2, S3, S4]));
    history.push(Index(9), of(&FIVE));
    history
}

/// How many servers are in force at each index.
fn counts(history: &History) -> Vec<usize> {
    (0..=10).map(|index| history.at(Index(index)).voters.len()).collect()
}

#[test]
fn each_index_has_its_servers() {
    let history = history();
    assert_eq!(counts(&history), [3, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5]);
    assert_eq!(history.latest(), &of(&FIVE));
    assert_eq!(history.latest_index(), Index(9));
    assert_eq!(history.previous(), Some(&of(&[S1, S2, S3, S4])));
    let first = History::new(of(&THREE));
    assert_eq!((first.previous(), first.latest_index()), (None, Index(0)));
}

#[test]
fn what_is_cut_off_is_in_force_no_more() {
    let cut = |first| {
        let mut history = history();
        history.truncate(Index(first));
        history.latest().voters.len()
    };
    let left: Vec<usize> = [10, 9, 6, 5, 1, 0].map(cut).to_vec();
    assert_eq!(left, [5, 4, 4, 3, 3, 3]);
}

#[test]
fn a_snapshot_keeps_what_is_in_force_at_its_end() {
    let compacted = |index| {
        let mut history = history();
        history.compact(Index(index));
        history
    };
    for index in [0, 4] {
        assert_eq!(compacted(index), history(), "nothing is in the snapshot");
    }
    let history = compacted(5);
    assert_eq!(counts(&history)[5..], [4, 4, 4, 4, 5, 5]);
    assert_eq!(history.previous(), Some(&of(&[S1, S2, S3, S4])));
    assert_eq!(compacted(8), history);
    let history = compacted(9);
    assert_eq!(history.previous(), None, "the snapshot has all before");
    assert_eq!(history.latest_index(), Index(9));
    let mut history = self::history();
    history.behind(Index(20), of(&[S1]));
    assert_eq!((history.latest(), history.previous()), (&of(&[S1]), None));
    assert_eq!(history.latest_index(), Index(20));
}

/// Whether S3 stands for election, whose log has the first three servers, then these, committed or not.
fn stands(then: Membership, committed: bool) -> bool {
    let cfg = Config { durable: false, ..Config::of_stage(5, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S3, cfg);
    let (term, payload) = (Term(1), Payload::Config(then));
    let commit = u64::from(committed);
    one.hear(S1, append(1, (0, 0), vec![Entry { term, payload }], commit));
    !one.fire(ELECTION).is_empty()
}

#[test]
fn who_does_not_vote_stands_only_if_that_is_not_certain() {
    let learns = || Membership { learners: [S3].into(), ..of(&[S1, S2]) };
    assert!(stands(of(&THREE), true));
    for gone in [of(&[S1, S2]), learns()] {
        assert!(!stands(gone.clone(), true), "{gone:?} is committed");
        assert!(stands(gone.clone(), false), "{gone:?} may be lost");
    }
    // One that never voted does not, whatever is certain.
    let cfg = Config { durable: false, ..Config::of_stage(5, [S1, S2]) };
    let mut one: Alone<Raft> = Alone::boot(S3, cfg);
    let (term, payload) = (Term(1), Payload::Config(learns()));
    one.hear(S1, append(1, (0, 0), vec![Entry { term, payload }], 0));
    assert_eq!(one.fire(ELECTION), []);
}

/// S1 alone, with a snapshot up to 2 and one entry behind.
fn files() -> Files {
    let mut one = One::boot(S1, Config::of_stage(5, [S1]));
    one.fire(ELECTION);
    one.ask(Op::Watch);
    one.ask(Op::Propose("a".into()));
    let (index, image) = (Index(2), "image".into());
    let (answers, _) = one.ask(Op::Compact { index, image });
    assert!(answers.contains(&Ret::Compacted));
    one.ask(Op::Propose("b".into()));
    let view = one.view();
    assert_eq!((view.snapshot_index, view.last_index()), (index, Index(3)));
    one.files
}

#[test]
fn a_log_without_its_snapshot_is_refused() {
    let whole = files();
    let view = One::boot_from(S1, Config::of_stage(5, [S1]), whole.clone()).view();
    assert_eq!(view.commit_index, Index(2), "what is in a snapshot is committed");
    assert_eq!((view.snapshot_index, view.last_index()), (Index(2), Index(3)));
    let mut files = whole;
    assert!(files.0.remove(SNAPSHOT_FILE).is_some());
    let boot = || One::boot_from(S1, Config::of_stage(5, [S1]), files).view();
    let said = std::panic::catch_unwind(std::panic::AssertUnwindSafe(boot));
    let said = said.expect_err("entries 1 and 2 are nowhere");
    let said = said.downcast_ref::<String>().cloned().unwrap_or_default();
    assert!(said.contains("broken disk"), "{said}");
}

#[test]
fn a_first_log_is_for_the_first_boot() {
    let cfg = Config { initial_log: entries(1, &[1, 2]), ..Config::of_stage(3, THREE) };
    let first = One::boot(S1, cfg.clone());
    assert_eq!(terms(&first.view()), [1, 2]);
    assert_eq!(One::boot_from(S1, cfg, first.files.clone()).view(), first.view());
}
