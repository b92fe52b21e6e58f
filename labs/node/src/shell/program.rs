//! What every server's `main` does: read the options, listen, serve until the process is asked to stop.

use std::error::Error;
use std::ffi::OsString;
use std::fmt;
use std::pin::Pin;
use std::process::ExitCode;
use std::str::FromStr;

/// Ready when the process is asked to stop: by Ctrl-C, or by SIGTERM.
pub type Stop = Pin<Box<dyn Future<Output = ()>>>;

/// Runs a server's program. `read` turns the options into what `serve` needs; `serve` runs until [`Stop`] is ready, on a
/// runtime of one thread.
///
/// The exit code is 0 after a stop that was asked for and after `--help`, 1 if the server could not start or go on, and 2 for
/// a wrong command line. What went wrong is printed to standard error, for a wrong command line with `usage`.
pub fn program<A>(
    name: &str,
    usage: &str,
    read: impl FnOnce(&mut Options) -> Result<A, BadOptions>,
    serve: impl AsyncFnOnce(A, Stop) -> Result<(), Box<dyn Error>>,
) -> ExitCode {
    let arguments = match read(&mut Options::of(std::env::args_os().skip(1))) {
        Ok(arguments) => arguments,
        Err(BadOptions::Help) => {
            println!("{usage}");
            return ExitCode::SUCCESS;
        }
        Err(BadOptions::Wrong(err)) => {
            eprintln!("{name}: {err}\n\n{usage}");
            return ExitCode::from(2);
        }
    };

    let run = || -> Result<(), Box<dyn Error>> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        runtime.block_on(async { serve(arguments, asked_to_stop()?).await })
    };
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(err) => {
            eprintln!("{name}: {err}");
            ExitCode::FAILURE
        }
    }
}

/// The options of a command line, in order: `--data DIR` or `--data=DIR`.
///
/// ```
/// use node::shell::{BadOptions, Options};
///
/// fn read(options: &mut Options) -> Result<(String, u16), BadOptions> {
///     let (mut name, mut threads) = ("web".to_string(), 1);
///     while let Some(option) = options.next()? {
///         match option.as_str() {
///             "--name" => name = options.text()?,
///             "--threads" => threads = options.parse("a number from 0 to 65535")?,
///             _ => return Err(options.unknown()),
///         }
///     }
///     Ok((name, threads))
/// }
///
/// let mut options = Options::of(["--threads", "4"]);
/// assert_eq!(read(&mut options), Ok(("web".to_string(), 4)));
/// ```
#[derive(Clone, Debug)]
pub struct Options {
    parser: lexopt::Parser,
    /// The option that was read last, with its dashes.
    last: String,
}

/// Why a command line is not taken.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum BadOptions {
    /// It asks for help.
    Help,
    /// It is wrong; the text says what.
    Wrong(String),
}

impl Options {
    /// The options in `args`; the program's own name is not among them.
    pub fn of(args: impl IntoIterator<Item = impl Into<OsString>>) -> Options {
        Options {
            parser: lexopt::Parser::from_args(args.into_iter().map(Into::into)),
            last: String::new(),
        }
    }

    /// The next option's name, with its dashes; `None` behind the last one.
    // Not an `Iterator`, which would make it easy to ignore the errors among its items.
    #[allow(clippy::should_implement_trait)]
    pub fn next(&mut self) -> Result<Option<String>, BadOptions> {
        use lexopt::Arg::{Long, Short, Value};
        self.last = match self.parser.next()? {
            None => return Ok(None),
            Some(Long("help") | Short('h')) => return Err(BadOptions::Help),
            Some(Long(name)) => format!("--{name}"),
            Some(Short(letter)) => format!("-{letter}"),
            Some(Value(arg)) => {
                let arg = arg.to_string_lossy();
                return Err(BadOptions::Wrong(format!("unexpected argument {arg:?}")));
            }
        };
        Ok(Some(self.last.clone()))
    }

    /// The value of the option that was read last.
    pub fn value(&mut self) -> Result<OsString, BadOptions> {
        self.parser.value().map_err(|_| self.needs("a value"))
    }

    /// As [`Options::value`], for a text.
    pub fn text(&mut self) -> Result<String, BadOptions> {
        self.value()?
            .into_string()
            .map_err(|_| self.needs("valid UTF-8 text"))
    }

    /// As [`Options::value`], for a value of type `T`; `wanted` says what that is.
    pub fn parse<T: FromStr>(&mut self, wanted: &str) -> Result<T, BadOptions> {
        self.text()?.parse().map_err(|_| self.needs(wanted))
    }

    /// The option that was read last has another value than it needs.
    pub fn needs(&self, wanted: &str) -> BadOptions {
        BadOptions::Wrong(format!("{} needs {wanted}", self.last))
    }

    /// The program has no option like the one that was read last.
    pub fn unknown(&self) -> BadOptions {
        BadOptions::Wrong(format!("there is no option {}", self.last))
    }
}

impl From<lexopt::Error> for BadOptions {
    fn from(err: lexopt::Error) -> Self {
        BadOptions::Wrong(err.to_string())
    }
}
impl From<String> for BadOptions {
    fn from(err: String) -> Self {
        BadOptions::Wrong(err)
    }
}
impl From<&str> for BadOptions {
    fn from(err: &str) -> Self {
        BadOptions::Wrong(err.into())
    }
}
impl fmt::Display for BadOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            BadOptions::Help => "help was requested",
            BadOptions::Wrong(err) => err,
        })
    }
}
impl Error for BadOptions {}

/// From this call on the process does not end by itself on a signal, but the answer becomes ready.
#[cfg(unix)]
pub fn asked_to_stop() -> std::io::Result<Stop> {
    use tokio::signal::unix::{SignalKind, signal};
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    Ok(Box::pin(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    }))
}

/// From this call on the process does not end by itself on Ctrl-C, but the answer becomes ready.
#[cfg(windows)]
pub fn asked_to_stop() -> std::io::Result<Stop> {
    let mut interrupt = tokio::signal::windows::ctrl_c()?;
    Ok(Box::pin(async move {
        interrupt.recv().await;
    }))
}
