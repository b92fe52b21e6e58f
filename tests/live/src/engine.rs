//! [`Engine`]: answers the questions of the [`crate::protocol`] for one lab.

use crate::figure::Figure;
use crate::moves::{self, Action, Move};
use crate::protocol::{About, Answer, Frame, Moment, Problem, Question, Run};
use crate::scene::AnyScene;
use crate::session::{AnySession, EVENT_TIME};
use crate::{history, link};
use serde_json::Value;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// How many worlds are kept: one for each picture and puzzle of a page, and some for rewinding.
const WORLDS: usize = 8;
/// How many events a frame has.
const FRAME_EVENTS: usize = 16;
/// How many events a diagram has.
const DIAGRAM_EVENTS: usize = 150;

/// What a lab's program is made of.
pub struct Lab {
    /// An [`About`] without its scenes, as JSON.
    pub about: &'static str,
    /// The scenes, that of the lab's first page first.
    pub scenes: fn() -> Vec<AnyScene>,
    /// The figures of the lab's chapters.
    pub figures: fn() -> Vec<Figure>,
    /// Switches the reference to one of [`About::bugs`], counted from 1, or with 0 to none.
    pub plant: fn(u32),
}

/// A session, with the scene, the seed and the bug of its run.
struct World {
    origin: (usize, u32, u32),
    session: Box<dyn AnySession>,
}

/// Answers questions about one lab.
pub struct Engine {
    pub(crate) about: About,
    scenes: Vec<AnyScene>,
    figures: Vec<Figure>,
    plant: fn(u32),
    /// The one that was used last comes last.
    worlds: Vec<World>,
}

impl Engine {
    /// Makes the lab's scenes.
    ///
    /// # Panics
    /// If [`Lab::about`] is malformed.
    pub fn new(lab: Lab) -> Engine {
        let scenes = (lab.scenes)();
        let mut about: About = serde_json::from_str(lab.about).expect("the runner writes it");
        about.scenes = scenes.iter().map(|scene| scene.about.clone()).collect();
        Engine {
            about,
            scenes,
            figures: (lab.figures)(),
            plant: lab.plant,
            worlds: Vec::new(),
        }
    }

    /// Answers a question in JSON with one line of JSON.
    pub fn answer_text(&mut self, question: &str) -> String {
        text(&match serde_json::from_str(question) {
            Ok(question) => self.answer(question),
            Err(why) => Answer::Error(refused(format!("The request is malformed: {why}."))),
        })
    }

    /// Answers a question.
    pub fn answer(&mut self, question: Question) -> Answer {
        let answer = catch_unwind(AssertUnwindSafe(|| self.try_answer(question)));
        let answer = answer.unwrap_or_else(|payload| {
            self.worlds.clear();
            let owned = payload.downcast_ref::<String>().map(String::as_str);
            let message = owned.or(payload.downcast_ref::<&str>().copied());
            Err(panicked(message.unwrap_or_default()))
        });
        answer.unwrap_or_else(Answer::Error)
    }

    fn try_answer(&mut self, question: Question) -> Result<Answer, Problem> {
        let moment = match question {
            Question::About => return Ok(Answer::About(self.about.clone())),
            Question::Trace(moment) => return self.diagram(&moment),
            Question::Figure {
                name,
                bug,
                settings,
            } => return self.figure(&name, bug.as_deref(), settings),
            Question::Frame(moment) => moment,
            Question::Step(moment) => self.step(moment)?,
            Question::Back(moment) => self.back(moment)?,
            Question::Act { moment, action } => self.act(moment, &action)?,
            Question::Open { link } => return self.open(&link),
        };
        let frame = self.frame(moment, FRAME_EVENTS)?;
        Ok(Answer::Frame(Box::new(frame)))
    }

    pub(crate) fn frame(&mut self, moment: Moment, events: usize) -> Result<Frame, Problem> {
        let lab = self.about.lab.clone();
        // The session only knows the moves up to now, but a link also needs the later ones.
        let moves = moves::parse(&moment.run.moves).map_err(refused)?;
        let session = self.session(&moment.run, moment.at)?;
        let hash = session.history().hash as u32;
        let link = link::write(&lab, &moment.run, &moves, session.now(), hash);
        Ok(Frame {
            link,
            ..session.frame(moment.run, events)
        })
    }

    fn step(&mut self, Moment { run, at }: Moment) -> Result<Moment, Problem> {
        let moves = moves::parse(&run.moves).map_err(refused)?;
        let session = self.session(&run, at)?;
        let progress = |it: &dyn AnySession| (it.history().events.len(), it.moves().len());
        let before = progress(session);
        while !session.is_over() && progress(session) == before {
            let next_move = moves.get(before.1).map_or(u64::MAX, |next| next.at);
            session.play(&moves, session.next_time().min(next_move));
        }
        Ok(Moment {
            at: session.now(),
            run,
        })
    }

    fn back(&mut self, Moment { run, at }: Moment) -> Result<Moment, Problem> {
        let session = self.session(&run, at.saturating_sub(1))?;
        let event = session.history().events.last().map(|event| event.t);
        let at = event.max(session.moves().last().map(|last| last.at));
        Ok(Moment {
            at: at.unwrap_or(0),
            run,
        })
    }

    fn act(&mut self, Moment { mut run, at }: Moment, action: &str) -> Result<Moment, Problem> {
        let action: Action = action.parse().map_err(refused)?;
        let session = self.session(&run, at)?;
        if !session.is_possible(&action) {
            return Err(refused(format!("`{action}` isn't possible right now.")));
        }
        run.moves.truncate(session.moves().len());
        run.moves.push(Move { at, action }.to_string());
        Ok(Moment { run, at })
    }

    /// Plays a link's moves on today's code. A move that is no longer possible is skipped.
    fn open(&mut self, link: &str) -> Result<Answer, Problem> {
        let problem = |message| Problem {
            kind: "link",
            message,
            at: None,
        };
        let (moment, shared_hash) = link::read(&self.about.lab, link).map_err(problem)?;
        let shared_at = moment.at;
        let session = self
            .session(&moment.run, moment.at)
            .map_err(|why| problem(format!("The lab has changed. {}", why.message)))?;
        let hash = session.history().hash as u32;
        if link::is_cut_off(shared_hash, hash) {
            return Err(problem(link::DAMAGED.to_owned()));
        }
        let mut frame = self.frame(moment, FRAME_EVENTS)?;
        frame.changed = hash != shared_hash || frame.now != shared_at;
        Ok(Answer::Frame(Box::new(frame)))
    }

    fn diagram(&mut self, moment: &Moment) -> Result<Answer, Problem> {
        let trace = self.session(&moment.run, moment.at)?.trace();
        let mut trace = Box::new(trace.expect("the engine records its runs"));
        history::shorten(&mut trace, DIAGRAM_EVENTS);
        let figure = sim::internal::trace::figure(&trace, "live");
        Ok(Answer::Diagram { trace, figure })
    }

    fn figure(&self, name: &str, bug: Option<&str>, settings: Value) -> Result<Answer, Problem> {
        let names = self.figures.iter().map(|it| it.name).collect();
        let figure = &self.figures[find("figure", name, names)?];
        self.switch_on(bug)?;
        EVENT_TIME.set(0);
        (figure.compute)(settings)
            .map(Answer::Figure)
            .map_err(|why| refused(format!("The settings are malformed: {why}.")))
    }

    /// The session of a run at a time. It continues the latest world that it can, or starts a new one.
    fn session(&mut self, run: &Run, at: u64) -> Result<&mut dyn AnySession, Problem> {
        let moves = moves::parse(&run.moves).map_err(refused)?;
        let origin = self.prepare(run)?;
        let is_on_the_way = |world: &World| {
            let (now, done) = (world.session.now(), world.session.moves());
            let next = moves.get(done.len()).map_or(at, |next| next.at.min(at));
            world.origin == origin && moves.starts_with(done) && now <= next
        };
        let usable = (0..self.worlds.len()).filter(|index| is_on_the_way(&self.worlds[*index]));
        let mut world = match usable.max_by_key(|index| self.worlds[*index].session.now()) {
            Some(index) => self.worlds.remove(index),
            None => World {
                origin,
                session: (self.scenes[origin.0].start)(run.seed, true),
            },
        };
        world.session.play(&moves, at);
        if let Some(message) = world.session.panic() {
            EVENT_TIME.set(world.session.now());
            return Err(panicked(&message));
        }
        if self.worlds.len() == WORLDS {
            self.worlds.remove(0);
        }
        let index = self.worlds.len();
        self.worlds.push(world);
        Ok(&mut *self.worlds[index].session)
    }

    /// A new session of a run that is not recorded, before its first move.
    pub(crate) fn start_unrecorded(&self, run: &Run) -> Result<Box<dyn AnySession>, Problem> {
        let (scene, seed, _) = self.prepare(run)?;
        Ok((self.scenes[scene].start)(seed, false))
    }

    /// Switches the run's bug on. Returns the run's origin.
    fn prepare(&self, run: &Run) -> Result<(usize, u32, u32), Problem> {
        let names = self.about.scenes.iter().map(|it| &*it.name).collect();
        let scene = find("scene", &run.scene, names)?;
        Ok((scene, run.seed, self.switch_on(run.bug.as_deref())?))
    }

    /// Switches this bug on, and all others off. Returns its number.
    fn switch_on(&self, bug: Option<&str>) -> Result<u32, Problem> {
        let ids = self.about.bugs.iter().map(|it| &*it.id);
        let number = match bug {
            Some(id) => find("bug", id, ids.collect())? as u32 + 1,
            None => 0,
        };
        (self.plant)(number);
        Ok(number)
    }
}

fn find(what: &str, wanted: &str, names: Vec<&str>) -> Result<usize, Problem> {
    let found = names.iter().position(|name| *name == wanted);
    found.ok_or_else(|| {
        let names = names.join(", ");
        refused(format!(
            "There is no {what} `{wanted}`. Choose from: {names}."
        ))
    })
}

fn refused(message: String) -> Problem {
    Problem {
        kind: "question",
        message,
        at: None,
    }
}

/// The problem of a panic in the event that is being carried out.
pub(crate) fn panicked(message: &str) -> Problem {
    Problem {
        kind: "panic",
        message: format!("The code panicked: {message}"),
        at: Some(EVENT_TIME.get()),
    }
}

pub(crate) fn text(answer: &Answer) -> String {
    serde_json::to_string(answer).expect("an answer is plain data")
}
