//! The *window*: the interactive screen of `cargo lab` and `cargo lab watch`, which shows the
//! current stage and tests it on every save.
//!
//! Background threads read keys, watch files, run tests, diagnose failures and serve the book. They
//! all send [`Event`]s to one loop, which owns the [`Window`]. Only one test run, search or replay
//! happens at a time. A save cancels it, because only the newest code's result matters.
//!
//! The submodules add the methods that draw the screen and handle individual keys.

mod catches;
mod compile_error;
mod failure;
mod guide;
mod header;
mod layout;
mod on_call;
mod outcome;
mod picture;
mod question;
mod short_course;
mod suspect;

pub use failure::failure_screen;

use crate::args::BookOptions;
use crate::book::{Server, State};
use crate::diagnosis::Diagnosis;
use crate::hunt;
use crate::list;
use crate::terminal::{CTRL_C, CTRL_D, CTRL_Z, Input, Keys, QUIT};
use crate::test_run::{self, Selection};
use crate::untested::Untested;
use crate::watch::{self, Change};
use catches::Catches;
use lab_base::error::{Error, GOOD};
use lab_base::style;
use lab_base::waiting_page::OPENED;
use lab_core::build::cargo::Built;
use lab_core::report::readable::print_wrapped;
use lab_core::run::regressions::Failure;
use lab_core::run::testing::{self, Settings, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::progress::Progress;
use lab_core::workbook::standing;
use lab_core::workbook::verdict::StageResult;
use outcome::Outcome;
use question::Question;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use suspect::Search;

enum Event {
    Input(Input),
    Changed(Change),
    Tested(Result<(Vec<StageResult>, Built), Error>),
    Searched(Option<Box<Diagnosis>>),
    Replayed(Result<(), Error>),
    Book(State),
}

struct Window<'w> {
    workbook: &'w Workbook,
    lab: &'w Lab,
    stage: &'w Stage,
    sender: Sender<Event>,
    watched: watch::WatchedDir,
    /// The cancel flag of the test run or replay in progress, if any.
    running: Option<Arc<AtomicBool>>,
    /// The search for the faulty function. It starts when a test run has ended.
    search: Option<Search>,
    /// Whether the program for that search has been built for this stage.
    is_search_prepared: bool,
    /// Whether to test again once the run, the replay or the search has ended.
    is_retest_pending: bool,
    /// `None` until the book has a state to report.
    book: Option<State>,
    server: Option<Server>,
    has_opened_book: bool,
    /// Whether we may open the book in a browser without being asked.
    may_open: bool,
    /// Until it's answered, keys go to this question.
    question: Option<Question>,
    /// A notice for the header that another command changed the stage. The next key or save clears
    /// it.
    moved: Option<String>,
    /// The points that the header currently shows.
    totals: String,
    untested: Untested,
    catches: Catches,
    /// The heading of the task that's currently shown.
    task_on_screen: Option<String>,
    /// The outcome that fills the screen, until a key or a save prints something else.
    outcome_on_screen: Option<Outcome>,
    /// The failure to fix in the last run, which `r` and `p` replay. The one on disk can be from
    /// another command, such as the replay page's test of another stage.
    failure: Option<Failure>,
    /// [`Window::task_to_revisit`] for the last run's failure.
    rule_task: Option<String>,
    /// [`Outcome::are_tasks_written`] for the last run.
    are_tasks_written: bool,
    /// Whether the last failure has a run that `p` can draw.
    has_diagram: bool,
    /// The test of a new catch, which `r` and `p` replay if no simulated run has failed.
    catch_to_replay: Option<String>,
    /// Whether the learner pressed `p`, and is waiting for the replay or for the book.
    awaits_diagram: bool,
    /// `None` if the terminal isn't interactive, in which case we only append to the output.
    keys: Option<Keys>,
}

/// Runs the window until the learner quits. Also serves the book if `book` is given.
pub fn run(workbook: &Workbook, book: Option<BookOptions>) -> Result<u8, Error> {
    let (lab, stage) = standing::current(workbook, &standing::load(workbook)?)?;
    // Save the stage as the current one, so that we stay there even after it's done.
    list::set_current(workbook, lab, stage)?;

    let (sender, events) = mpsc::channel();
    let change_sender = sender.clone();
    let watched = watch::WatchedDir::new(workbook.lab_folder(&lab.name));
    watch::start(&watched, Progress::file(workbook), move |change| {
        change_sender.send(Event::Changed(change)).is_ok()
    });

    let interactive = style::interactive();
    let progress = standing::load(workbook)?;
    let mut window = Window {
        workbook,
        lab,
        stage,
        sender: sender.clone(),
        watched,
        running: None,
        is_retest_pending: false,
        search: None,
        is_search_prepared: false,
        book: None,
        server: None,
        has_opened_book: false,
        may_open: book.is_some_and(|book| book.may_open) && interactive && workbook.hunt.is_none(),
        question: None,
        moved: None,
        totals: String::new(),
        untested: Untested::find(workbook, &progress),
        catches: Catches::new(&progress),
        task_on_screen: None,
        outcome_on_screen: None,
        failure: None,
        rule_task: None,
        are_tasks_written: false,
        has_diagram: false,
        catch_to_replay: None,
        awaits_diagram: false,
        keys: interactive.then(|| Keys::listen(sender.clone(), Event::Input)),
    };

    thread::scope(|scope| {
        if let Some(book) = book {
            let on_state = move |state| {
                // The event loop may have ended.
                let _ = sender.send(Event::Book(state));
            };
            let server = Server::start(workbook, book.port, on_state);
            // `lab` may have opened the waiting page already, which turns into the book.
            window.has_opened_book =
                server.address.is_some() && server.address == std::env::var(OPENED).ok();
            window.server = Some(server);
        }

        let result = window
            .begin(scope)
            .and_then(|()| window.event_loop(scope, &events));
        window.stop();
        result
    })
}

/// The scope of the threads that run tests and replays, which borrow the workbook.
type Scope<'scope, 'env> = &'scope thread::Scope<'scope, 'env>;

impl<'w> Window<'w> {
    fn event_loop(&mut self, scope: Scope<'_, 'w>, events: &Receiver<Event>) -> Result<u8, Error> {
        for event in events {
            self.hide_question();
            match event {
                Event::Input(Input::Key(CTRL_C)) => return Err(Error::Interrupted),
                Event::Input(Input::Key(QUIT | CTRL_D)) => return Ok(GOOD),
                Event::Input(Input::Key(CTRL_Z)) => self.suspend(),
                Event::Input(input) => self.on_input(scope, input)?,
                Event::Changed(Change::Saved) => {
                    self.moved = None;
                    self.test(scope)?;
                }
                Event::Changed(Change::Progress) => self.on_progress_changed(scope)?,
                Event::Tested(result) => self.on_tested(scope, result)?,
                Event::Searched(found) => self.on_searched(scope, found)?,
                Event::Replayed(result) => self.on_replayed(scope, result)?,
                Event::Book(state) => self.on_book_state(state)?,
            }
            self.show_question();
            if style::is_stdout_closed() {
                return Ok(GOOD);
            }
        }
        Ok(GOOD)
    }

    fn stop(&mut self) {
        if let Some(search) = self.search.take() {
            search.cancel();
        }
        if let Some(cancel) = self.running.take() {
            cancel.store(true, Ordering::Relaxed);
        }
        if let Some(server) = self.server.take() {
            server.stop();
        }
    }

    /// Gives the terminal back to the shell until `fg`. A running test continues.
    fn suspend(&self) {
        if let Some(keys) = &self.keys {
            keys.suspend();
            self.show_keys();
        }
    }

    /// Draws the first screen, and starts the tests. The first build takes a while, so a new
    /// learner gets their task right away.
    fn begin(&mut self, scope: Scope<'_, 'w>) -> Result<(), Error> {
        self.show_header()?;
        if self.is_entry_stage() {
            self.show_open_task()?;
        }
        self.start_run(scope);
        Ok(())
    }

    /// Tests the stage. If a run is in progress, this cancels it, and the test starts once it has
    /// ended.
    fn test(&mut self, scope: Scope<'_, 'w>) -> Result<(), Error> {
        // An open question may be about older code or another stage.
        self.question = None;
        if let Some(search) = &self.search {
            search.cancel();
            self.is_retest_pending = true;
            return Ok(());
        }
        if let Some(cancel) = &self.running {
            cancel.store(true, Ordering::Relaxed);
            self.is_retest_pending = true;
            return Ok(());
        }

        self.reload_if_stale(std::slice::from_ref(self.lab))?;
        self.show_header()?;
        self.start_run(scope);
        Ok(())
    }

    fn start_run(&mut self, scope: Scope<'_, 'w>) {
        style::put("\n");
        self.outcome_on_screen = None;
        self.failure = None;
        self.rule_task = None;
        self.are_tasks_written = false;
        self.has_diagram = false;
        self.catch_to_replay = None;
        self.awaits_diagram = false;
        if let Err(error) = self.workbook.require_lib(&self.lab.name) {
            return print_wrapped(&format!("  {error}\n"));
        }

        let print_results = self.keys.is_none();
        let cancel = Arc::new(AtomicBool::new(false));
        self.running = Some(Arc::clone(&cancel));
        let sender = self.sender.clone();
        let Window {
            workbook,
            lab,
            stage,
            ..
        } = *self;
        scope.spawn(move || {
            let selection = Selection::stage(lab, stage);
            let settings = Settings::default();
            let result = match workbook.hunt {
                Some(_) => hunt::judge(workbook, print_results, &cancel),
                None => test_run::run(workbook, &selection, &settings, print_results, &cancel),
            };
            // The event loop may have ended.
            let _ = sender.send(Event::Tested(result));
        });
    }

    /// Marks the current run as ended. If a new test was requested meanwhile, starts it and returns
    /// true, and the caller should discard the old result.
    fn restart_if_pending(&mut self, scope: Scope<'_, 'w>) -> Result<bool, Error> {
        self.running = None;
        let is_retest_pending = std::mem::take(&mut self.is_retest_pending);
        if is_retest_pending {
            self.test(scope)?;
        }
        self.update_question_after_run()?;
        Ok(is_retest_pending)
    }

    fn on_tested(
        &mut self,
        scope: Scope<'_, 'w>,
        result: Result<(Vec<StageResult>, Built), Error>,
    ) -> Result<(), Error> {
        if self.restart_if_pending(scope)? {
            return Ok(());
        }
        let (mut results, built) = match result {
            Ok(done) => done,
            Err(error) => {
                print_wrapped(&format!("  error: {error}\n"));
                return Ok(());
            }
        };
        // A canceled run has no result.
        let Some(result) = results.pop() else {
            return Ok(());
        };

        // A hunt runs several stages, and shows the last one that ran.
        self.stage = self.lab.stage(result.stage).unwrap_or(self.stage);
        self.catches.record(&self.lab.name, &result);
        let outcome = Outcome::new(self.stage, result, built);
        self.failure = outcome.failure().map(|test| {
            let code = testing::package(self.workbook, self.lab, Side::Learner).code_hash();
            Failure::new(&self.lab.name, outcome.result.stage, test, code)
        });
        let shown = self.failure_to_show(&outcome).or(outcome.failure());
        self.rule_task = shown.and_then(|test| self.task_to_revisit(test));
        self.are_tasks_written = outcome.are_tasks_written();
        let has_failed_run = outcome.failure().is_some_and(|test| test.replay.is_some());
        let catch = self.catches.newest(&self.lab.name, &outcome.result);
        self.catch_to_replay = catch
            .filter(|_| !has_failed_run)
            .map(|test| test.name.clone());
        self.has_diagram = has_failed_run || self.catch_to_replay.is_some();
        self.start_search(scope, &outcome);

        if self.keys.is_none() {
            return self.print_outcome(&outcome);
        }
        self.draw_outcome(&outcome)?;
        self.outcome_on_screen = Some(outcome);
        Ok(())
    }

    fn on_key(&mut self, scope: Scope<'_, 'w>, key: u8) -> Result<(), Error> {
        self.moved = None;
        let on_screen = self.outcome_on_screen.take();
        if let (Some(hunt), b'h' | b'i' | b'l' | b'n') = (&self.workbook.hunt, key) {
            return self.on_key_in_hunt(hunt, key);
        }

        match key {
            b'\n' | b'\r' | b't' => self.test(scope),
            b'h' => self.offer_hint(),
            b'r' | b'p' if self.search.is_some() => {
                self.press_after_search(key);
                Ok(())
            }
            b'r' => {
                self.replay_as_text(scope);
                Ok(())
            }
            b'p' => self.show_diagram(scope),
            b'i' => self.show_instructions(),
            b'b' => {
                self.on_book_key();
                Ok(())
            }
            b'w' if self.diagram_page().is_some() => {
                self.open_own_diagram();
                Ok(())
            }
            b'l' => list::print(self.workbook, &self.workbook.labs, Some(self.lab)),
            b'n' => self.offer_next(scope),
            b's' if on_screen.is_some() && self.is_first_stage() => {
                // If the answer is no, the offer still stands.
                self.outcome_on_screen = on_screen;
                self.offer_short()
            }
            // The list of keys is already shown, and more lines would scroll the header away.
            _ if on_screen.is_some() => {
                self.outcome_on_screen = on_screen;
                Ok(())
            }
            _ => {
                self.show_keys();
                Ok(())
            }
        }
    }

    fn advance(&mut self, scope: Scope<'_, 'w>) -> Result<(), Error> {
        let Some(line) = list::advance(self.workbook)? else {
            if self.workbook.steps.is_empty() {
                print_wrapped("  every stage is done\n");
            } else {
                print_wrapped(&crate::short::texts::course_finished());
            }
            return Ok(());
        };

        print_wrapped(&format!("  {line}\n"));
        let (lab, stage) = standing::current(self.workbook, &standing::load(self.workbook)?)?;
        self.switch_to(scope, lab, stage)
    }

    /// Switches to the stage that `cargo lab goto` or another window has chosen.
    fn on_progress_changed(&mut self, scope: Scope<'_, 'w>) -> Result<(), Error> {
        if self.reload_if_stale(&self.workbook.labs)? || self.reload_if_decided()? {
            return self.switch_to(scope, self.lab, self.stage);
        }

        let progress = standing::load(self.workbook)?;
        let (lab, stage) = standing::current(self.workbook, &progress)?;
        let is_same_stage = lab.name == self.lab.name && stage.number() == self.stage.number();
        if is_same_stage || progress.current.is_none() || self.workbook.hunt.is_some() {
            return Ok(());
        }

        self.moved = Some(format!(
            "from {} {} to {} {} by another command",
            self.lab.name,
            self.stage.number(),
            lab.name,
            stage.number()
        ));
        self.switch_to(scope, lab, stage)
    }

    fn switch_to(
        &mut self,
        scope: Scope<'_, 'w>,
        lab: &'w Lab,
        stage: &'w Stage,
    ) -> Result<(), Error> {
        self.lab = lab;
        self.stage = stage;
        self.rule_task = None;
        self.is_search_prepared = false;
        self.watched.set(self.workbook.lab_folder(&lab.name));
        self.open_book_once();
        self.test(scope)
    }
}
