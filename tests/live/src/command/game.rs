//! Plays runs without recording them, and makes random games: runs whose moves are drawn from the possible actions.

use crate::engine::Engine;
use crate::moves::{self, Action, Move, Verb};
use crate::protocol::{Moment, Question, Run};
use crate::session::AnySession;
use sim::internal::mix;
use std::ops::Range;

/// How long a game lasts by default, in seconds of the reader.
pub const SECONDS: u64 = 40;

/// Plays the run with these moves in place of its own.
pub fn replay(
    engine: &Engine,
    run: &Run,
    moves: &[Move],
    until: u64,
) -> Result<Box<dyn AnySession>, String> {
    let mut session = engine
        .start_unrecorded(run)
        .map_err(|problem| problem.message)?;
    session.play(moves, until);
    Ok(session)
}

/// The name of the invariant that these moves break. A panic counts as an invariant.
pub fn breaks(engine: &Engine, run: &Run, moves: &[Move], until: u64) -> Option<String> {
    Some(
        replay(engine, run, moves, until)
            .ok()?
            .violation()?
            .invariant,
    )
}

/// Plays the run's own moves, and then random ones at whole milliseconds within `time`. `only` limits their verbs.
pub fn random(
    engine: &Engine,
    run: &Run,
    game: u32,
    time: Range<u64>,
    only: &[String],
) -> Result<Box<dyn AnySession>, String> {
    let mut state = u64::from(game) << 32;
    let mut below = |bound: u64| {
        state += 1;
        mix(state) % bound.max(1)
    };
    let mut moves = moves::parse(&run.moves)?;
    let mut at = moves.last().map_or(0, |last| last.at).max(time.start);
    let mut session = replay(engine, run, &moves, at)?;
    // Each game has its own density and its own verbs: few kinds of faults reach further than all kinds at once.
    let longest_pause = time.end.saturating_sub(at) / (2 + below(24));
    let left_out = below(u64::MAX) & below(u64::MAX);
    let is_used = |verb: Verb| match only {
        [] => is_repair(verb) || left_out >> verb as u32 & 1 == 0,
        _ => only.iter().any(|word| word == verb.word()),
    };
    loop {
        // Many mistakes need two moves in quick succession.
        let pause = below(longest_pause) / [1, 1, 8][below(3) as usize];
        at = (at + pause + 1).next_multiple_of(1_000);
        session.play(&moves, at.min(time.end));
        if at >= time.end || session.is_over() {
            return Ok(session);
        }
        let mut actions: Vec<Action> = session.actions();
        actions.retain(|action| is_used(action.verb));
        let mut verbs: Vec<Verb> = actions.iter().map(|action| action.verb).collect();
        verbs.sort();
        verbs.dedup();
        let repairs: Vec<Verb> = verbs.iter().copied().filter(|it| is_repair(*it)).collect();
        verbs.extend(repairs);
        if let Some(verb) = verbs.get(below(verbs.len() as u64) as usize) {
            actions.retain(|action| action.verb == *verb);
            let action = actions.swap_remove(below(actions.len() as u64) as usize);
            moves.push(Move { at, action });
        }
    }
}

/// A game draws these twice as often as others, so that its nodes get something done.
fn is_repair(verb: Verb) -> bool {
    use Verb::{Heal, Rejoin, Release, Restart, Resume, Unstall};
    matches!(verb, Restart | Resume | Unstall | Heal | Rejoin | Release)
}

/// Prints questions about random games with the seeds below `count`, in all scenes, every second one with a bug. Then come the
/// solutions of the puzzles. Two builds of a lab must give the same answers to them.
pub fn questions(engine: &Engine, count: u32) -> Result<(), String> {
    let about = &engine.about;
    let mut moments = Vec::new();
    for (seed, scene) in (0..count).zip(about.scenes.iter().cycle()) {
        let draw = mix(seed.into()) as usize;
        let bug = about.bugs.get(draw % (2 * about.bugs.len()).max(1));
        let (bug, at) = (bug.map(|bug| bug.id.clone()), SECONDS * scene.pace);
        let mut run = Run {
            scene: scene.name.clone(),
            seed,
            bug,
            moves: Vec::new(),
        };
        let session = random(engine, &run, seed, 0..at, &[])?;
        run.moves = session.moves().iter().map(Move::to_string).collect();
        moments.push(Moment { run, at });
    }
    for puzzle in &about.puzzles {
        moments.push(Moment {
            run: super::check::solved(puzzle),
            at: puzzle.until,
        });
    }
    for moment in moments {
        for question in [Question::Frame(moment.clone()), Question::Trace(moment)] {
            println!(
                "{}",
                serde_json::to_string(&question).expect("a question is plain data")
            );
        }
    }
    Ok(())
}
