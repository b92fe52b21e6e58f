//! The model of a linearizable job board, whose core is the listing in `at-work.md`.

use dist_testing::Job;
use sim::linear::Model;
use std::collections::BTreeSet;

#[derive(Debug)]
enum Op {
    Add(Job),
    Finish(Job),
    List,
}

#[derive(PartialEq, Debug)]
enum Ret {
    Done,
    Listed(BTreeSet<Job>),
}

#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
struct Board {
    added: BTreeSet<Job>,
    finished: BTreeSet<Job>,
}

struct OneMachine;

impl Model for OneMachine {
    type Op = Op;
    type Ret = Ret;
    type Key = ();
    type State = Board;

    fn key(&self, _: &Op) {}

    fn start(&self, _: &()) -> Board {
        Board::default()
    }

    fn apply(&self, board: &Board, op: &Op, ret: Option<&Ret>) -> Option<Board> {
        let mut board = board.clone();
        let right = match op {
            Op::Add(job) => {
                board.added.insert(*job);
                Ret::Done
            }
            Op::Finish(job) => {
                board.finished.insert(*job);
                Ret::Done
            }
            Op::List => Ret::Listed(&board.added - &board.finished),
        };
        ret.is_none_or(|ret| *ret == right).then_some(board)
    }
}

#[test]
fn the_model_only_accepts_the_right_list() {
    let lists = |board: &Board, jobs: &[Job]| {
        let ret = Ret::Listed(jobs.iter().copied().collect());
        OneMachine.apply(board, &Op::List, Some(&ret)).is_some()
    };
    let added = OneMachine.apply(&Board::default(), &Op::Add(1), None).unwrap();
    assert!(lists(&added, &[1]) && !lists(&added, &[]));
    let finished = OneMachine.apply(&added, &Op::Finish(1), Some(&Ret::Done)).unwrap();
    assert!(lists(&finished, &[]) && !lists(&finished, &[1]));
}
