//! Opens a URL in the user's browser.

use std::process::{Command, Stdio};

/// Returns the name of this platform's program for opening a URL.
pub fn opener() -> &'static str {
    match std::env::consts::OS {
        "macos" => "open",
        "windows" => "explorer",
        _ => "xdg-open",
    }
}

/// Asks the system to open `url`, without waiting for it. Returns false if the [`opener`] can't be
/// started, or if Linux has no graphical display.
pub fn open(url: &str) -> bool {
    let no_display = cfg!(target_os = "linux")
        && std::env::var_os("DISPLAY").is_none()
        && std::env::var_os("WAYLAND_DISPLAY").is_none();
    if no_display {
        return false;
    }

    let mut command = Command::new(opener());
    command
        .arg(url)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());

    // A separate process group keeps Ctrl-C in the terminal from reaching the browser.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    command.spawn().is_ok()
}
