//! The `cargo replay` command for a learner's own crate, outside the workbook.
//!
//! It runs the crate's tests until one fails, and reruns that one to record a detailed trace. It
//! then prints the run, or serves the replay page for it.

mod cargo_tests;

use crate::http::{HTML, Request, Response, SCRIPT, STYLE};
use crate::page::{self, BODY, ReplayPage, Task, Tests};
use cargo_tests::CargoTests;
use clap::Parser;
use lab_base::{browser, stamp};
use lab_debugger::{Selection, Story};
use std::error::Error;
use std::io::{self, Write};
use std::net::TcpListener;
use std::process::ExitCode;
use std::thread;

/// The page needs these files from the book. They're embedded because there's no book to serve
/// them.
const THEME_JS: &str = concat!(
    include_str!("../../../../book/theme/trace-labs.js"),
    include_str!("../../../../book/theme/trace-run.js"),
    include_str!("../../../../book/theme/trace-labels.js"),
    include_str!("../../../../book/theme/trace-picture.js"),
);
const THEME_CSS: &str = include_str!("../../../../book/theme/elements.css");
const HTML_JS: &str = include_str!("../../../../book/src/assets/live/html.js");

/// Runs the command. The exit code is 0 if no test fails, 1 after printing a failure, and 2 on an
/// error.
pub fn main() -> ExitCode {
    run().unwrap_or_else(|err| {
        eprintln!("error: {err}");
        ExitCode::from(2)
    })
}

/// Runs the tests, and opens the first failure in the browser.
#[derive(Parser)]
#[command(bin_name = "cargo replay", args_override_self = true)]
struct Args {
    /// Only the tests whose name contains this. An ignored test needs its full name
    test: Option<String>,
    /// Print the run instead of serving a page
    #[arg(long)]
    text: bool,
    /// Print the run with every step
    #[arg(long)]
    whole: bool,
    /// Print only the steps that mention TEXT
    #[arg(long, value_name = "TEXT")]
    only: Option<String>,
    /// Test with these features of the crate
    #[arg(long, short = 'F')]
    features: Vec<String>,
    /// The page's port (default: any free one)
    #[arg(long, value_name = "N")]
    port: Option<u16>,
    /// Print the page's address, but don't open a browser
    #[arg(long)]
    no_open: bool,
}

fn run() -> Result<ExitCode, Box<dyn Error>> {
    let args = Args::parse();
    let tests = CargoTests::new(args.features)?;
    eprintln!("Running the tests …");
    if !tests.find_failure(&args.test.unwrap_or_default())? {
        println!("No tests failed, so there's nothing to replay.");
        return Ok(ExitCode::SUCCESS);
    }
    tests.run(Task::Newest)?;

    if !args.text && !args.whole && args.only.is_none() {
        return serve(&tests, args.port.unwrap_or(0), !args.no_open);
    }
    let selection = Selection {
        whole: args.whole,
        only: args.only.unwrap_or_default(),
        ..Selection::default()
    };
    print_story(&tests, &selection)
}

/// Prints the failed run. A closed pipe, as with `| head`, isn't an error.
fn print_story(tests: &CargoTests, selection: &Selection) -> Result<ExitCode, Box<dyn Error>> {
    let run = page::read_run(tests.trace())?.ok_or("the run's file is gone")?;
    let text = Story::of(&run, None, selection)
        .text()
        .replace(|ch: char| ch.is_control() && ch != '\n', " ");
    match io::stdout().write_all(text.as_bytes()) {
        Err(err) if err.kind() != io::ErrorKind::BrokenPipe => Err(err.into()),
        _ => Ok(ExitCode::FAILURE),
    }
}

/// Serves the page, with a thread for each connection. Only returns on an error.
fn serve(tests: &CargoTests, port: u16, open_browser: bool) -> Result<ExitCode, Box<dyn Error>> {
    let listener = TcpListener::bind(("127.0.0.1", port))
        .map_err(|err| format!("cannot use port {port}: {err}"))?;
    let url = format!("http://{}/", listener.local_addr()?);
    let hint = if open_browser && browser::open(&url) {
        "opened"
    } else {
        "open it in a browser"
    };
    println!("The failure is at {url} ({hint}). Ctrl-C stops this server.");

    let replay_page = &ReplayPage::default();
    thread::scope(|scope| {
        loop {
            let (stream, _) = listener.accept()?;
            scope.spawn(move || match Request::read(&stream) {
                Ok(Some(request)) => route(&request, replay_page, tests).write(&stream),
                Ok(None) => {}
                Err(rejection) => rejection.write(&stream),
            });
        }
    })
}

fn route(request: &Request, replay_page: &ReplayPage, tests: &CargoTests) -> Response {
    if !request.has_local_host() {
        return Response::text(421, "open this page as 127.0.0.1 or localhost");
    }

    match request.path.as_str() {
        "/" => {
            let html = include_str!("own_system/frame.html").replace("{body}", BODY);
            Response::new(200, HTML, html)
        }
        "/frame.js" => Response::new(200, SCRIPT, include_str!("own_system/frame.js")),
        "/theme.js" => Response::new(200, SCRIPT, THEME_JS),
        "/theme.css" => Response::new(200, STYLE, THEME_CSS),
        "/assets/live/html.js" => Response::new(200, SCRIPT, HTML_JS),
        // `frame.js` polls this to notice when the learner saves a file.
        "/stamp" => {
            let dirs = ["src", "tests"].map(|dir| tests.package.join(dir));
            Response::text(200, &format!("{:?}", stamp::below(dirs.into())))
        }
        _ => replay_page
            .handle(request, tests)
            .unwrap_or_else(|| Response::text(404, "there is no such page")),
    }
}
