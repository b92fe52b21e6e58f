//! Opens a URL in the user's browser.

use std::env;
use std::process::{Command, Stdio};

/// A program that opens a URL.
#[derive(Debug, PartialEq, Eq)]
pub struct Opener {
    pub program: &'static str,
    /// The arguments that come before the URL.
    arguments: &'static [&'static str],
    needs_display: bool,
}

impl Opener {
    /// Returns the opener for this machine.
    pub fn current() -> Opener {
        Opener::new(env::consts::OS, env::var_os("WSL_DISTRO_NAME").is_some())
    }

    fn new(os: &str, is_wsl: bool) -> Opener {
        // `explorer` opens a directory if the URL has a query or an `=`, and `cmd /c start` would
        // interpret its `&`.
        const HANDLER: &[&str] = &["url.dll,FileProtocolHandler"];
        let (program, arguments) = match os {
            "macos" => ("open", &[][..]),
            "windows" => ("rundll32", HANDLER),
            // In WSL, the user's browser is a Windows program.
            _ if is_wsl => ("rundll32.exe", HANDLER),
            _ => ("xdg-open", &[][..]),
        };
        Opener {
            program,
            arguments,
            needs_display: os == "linux" && !is_wsl,
        }
    }
}

/// Asks the system to open `url`, without waiting for it. Returns false if the [`Opener`] can't be
/// started, or if it needs a graphical display and there isn't one.
pub fn open(url: &str) -> bool {
    let opener = Opener::current();
    let has_display = env::var_os("DISPLAY").is_some() || env::var_os("WAYLAND_DISPLAY").is_some();
    if opener.needs_display && !has_display {
        return false;
    }

    let mut command = Command::new(opener.program);
    command
        .args(opener.arguments)
        .arg(url)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());

    // A separate process group keeps Ctrl-C in the terminal from reaching the browser.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    command.spawn().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_and_wsl_use_the_url_handler_and_need_no_display() {
        let handler = |program| Opener {
            program,
            arguments: &["url.dll,FileProtocolHandler"],
            needs_display: false,
        };
        assert_eq!(Opener::new("windows", false), handler("rundll32"));
        assert_eq!(Opener::new("linux", true), handler("rundll32.exe"));
        assert!(Opener::new("linux", false).needs_display);
    }
}
