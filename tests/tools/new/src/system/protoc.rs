//! Checks that the `raft` crate will find a usable `protoc`, before we create a crate that needs
//! it.
//!
//! `raft` 0.7.0 builds with `protobuf-build` 0.14, which only accepts versions 3.1 to 3.21. It uses
//! the program in `PROTOC`, or else the one on the `PATH`, or else a copy that it bundles for some
//! platforms.

use lab_base::error::Error;
use std::env::{self, consts};
use std::process::Command;

const RELEASES: &str = "https://github.com/protocolbuffers/protobuf/releases";

/// Fails with installation advice if building `raft` wouldn't find a usable `protoc`.
pub fn check() -> Result<(), Error> {
    let from_env = env::var("PROTOC").ok();
    let program = from_env.as_deref().unwrap_or("protoc");
    let version = match Command::new(program).arg("--version").output() {
        Ok(output) => String::from_utf8_lossy(&output.stdout).trim().to_string(),
        Err(_) => String::new(),
    };
    validate(from_env.as_deref(), &version, (consts::OS, consts::ARCH)).map_err(Error::Environment)
}

/// Decides whether the build would work, given the value of `PROTOC`, the output of
/// `protoc --version` (empty if it didn't run), and the OS and architecture.
fn validate(from_env: Option<&str>, version: &str, platform: (&str, &str)) -> Result<(), String> {
    let is_bundled = matches!(
        platform,
        ("linux", "x86" | "x86_64" | "aarch64" | "powerpc64")
            | ("macos", "x86_64")
            | ("windows", _)
    );
    let is_accepted = version.starts_with("libprotoc 3.") && !version.starts_with("libprotoc 3.0.");
    if is_accepted || (is_bundled && from_env.is_none()) {
        return Ok(());
    }

    let found = match (from_env, version) {
        (Some(path), "") => format!("PROTOC is \"{path}\", which doesn't report a version"),
        (Some(_), _) => format!("the one in PROTOC is {version}"),
        (None, "") => "there isn't one on the PATH".to_string(),
        (None, _) => format!("the one on the PATH is {version}"),
    };
    let advice = match platform {
        _ if is_bundled => "Unset PROTOC, so that the build uses its own copy.".to_string(),
        ("macos", _) => format!(
            "Homebrew's `protobuf` is too new. Get release 21.12, which calls itself 3.21.12:

    curl -fL -o /tmp/protoc.zip {RELEASES}/download/v21.12/protoc-21.12-osx-aarch_64.zip
    unzip -o /tmp/protoc.zip -d ~/protoc-21
    export PROTOC=~/protoc-21/bin/protoc

Add the last line to ~/.zshrc too, so that your editor and other terminals see it."
        ),
        _ => format!(
            "Install or build {RELEASES}/tag/v21.12, and set PROTOC to the program's full path."
        ),
    };
    Err(format!(
        "building `raft` needs `protoc` 3.1 to 3.21, but {found}.\n{advice}\n\
         Then run this command again."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn apple_silicon_needs_a_protoc_of_version_3() {
        let validate = |version| validate(None, version, ("macos", "aarch64"));
        assert_eq!(validate("libprotoc 3.21.12"), Ok(()));
        for version in ["", "libprotoc 3.0.2", "libprotoc 33.1"] {
            assert!(validate(version).is_err_and(|message| message.contains("osx-aarch_64.zip")));
        }
    }

    #[test]
    fn the_bundled_protoc_serves_unless_the_user_has_chosen_another() {
        let validate = |from_env| validate(from_env, "libprotoc 33.1", ("linux", "x86_64"));
        assert_eq!(validate(None), Ok(()));
        assert!(validate(Some("protoc")).is_err_and(|message| message.contains("Unset PROTOC")));
    }
}
