//! The parts of `main` that all servers share: parsing options, starting the runtime, handling
//! signals, and choosing the exit code.

use std::error::Error;
use std::ffi::OsString;
use std::fmt;
use std::pin::Pin;
use std::process::ExitCode;
use std::str::FromStr;

/// A future that completes when the process receives Ctrl-C or SIGTERM.
pub type Stop = Pin<Box<dyn Future<Output = ()>>>;

/// Runs a server's `main`. `read` parses the command line, and its result goes to `serve`, which
/// runs on a single-threaded runtime and should return once [`Stop`] completes.
///
/// The exit code is 0 after a clean stop or `--help`, 1 if the server failed, and 2 for an invalid
/// command line. Errors go to standard error, followed by `usage` if the command line was invalid.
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

/// A parser for command-line options of the form `--data DIR` or `--data=DIR`.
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

/// The reason why a command line doesn't start the server.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum BadOptions {
    /// The user passed `--help` or `-h`.
    Help,
    /// The command line is invalid, as this message explains.
    Wrong(String),
}

impl Options {
    /// Creates a parser for `args`, which must not include the program's name.
    pub fn of(args: impl IntoIterator<Item = impl Into<OsString>>) -> Options {
        Options {
            parser: lexopt::Parser::from_args(args.into_iter().map(Into::into)),
            last: String::new(),
        }
    }

    /// Returns the next option's name, including its dashes, or `None` after the last one.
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

    /// Reads the value of the option that [`Options::next`] just returned.
    pub fn value(&mut self) -> Result<OsString, BadOptions> {
        self.parser.value().map_err(|_| self.needs("a value"))
    }

    /// Reads the current option's value, which has to be UTF-8.
    pub fn text(&mut self) -> Result<String, BadOptions> {
        self.value()?
            .into_string()
            .map_err(|_| self.needs("valid UTF-8 text"))
    }

    /// Parses the current option's value. `wanted` describes a valid one for the error message.
    pub fn parse<T: FromStr>(&mut self, wanted: &str) -> Result<T, BadOptions> {
        self.text()?.parse().map_err(|_| self.needs(wanted))
    }

    /// Returns an error for an invalid value, such as "--threads needs a number" if `wanted` is "a
    /// number".
    pub fn needs(&self, wanted: &str) -> BadOptions {
        BadOptions::Wrong(format!("{} needs {wanted}", self.last))
    }

    /// Returns an error that says that the current option doesn't exist.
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

/// Installs signal handlers, so that SIGINT and SIGTERM complete the returned future instead of
/// killing the process.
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

/// Installs a handler, so that Ctrl-C completes the returned future instead of killing the process.
#[cfg(windows)]
pub fn asked_to_stop() -> std::io::Result<Stop> {
    let mut interrupt = tokio::signal::windows::ctrl_c()?;
    Ok(Box::pin(async move {
        interrupt.recv().await;
    }))
}
