//! No exercise downloads Kafka or builds Consul unless the user agrees.

use crate::outcome::{Checked, Outcome, ensure};
use crate::servers::Folder;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

/// A tool that is installed, and that notes all other work and fails at it.
const TOOL: &str =
    "#!/bin/sh\ncase $1 in *version) exit 0 ;; esac\necho \"${0##*/}\" >>\"$PATH/calls\"\nexit 1\n";

const JAVA_17: &str = "#!/bin/sh\necho '    java.specification.version = 17' >&2\n";
const JAVA_11: &str = "#!/bin/sh\necho '    java.specification.version = 11' >&2\n";
/// What macOS has when no Java runtime is installed.
const JAVA_STUB: &str = "#!/bin/sh\necho 'There is no runtime.' >&2\nexit 1\n";

/// Runs the exercises without a terminal, on a machine that has Go, Java and Maven. Each ends early, because cargo is missing there.
pub fn asks() -> Checked {
    let folder = Folder::new()?;
    for (words, replaced, called) in [
        ("capstone --solution", 2, ""),
        ("hash-ring --solution", 1, ""),
        ("message-log --solution", 1, ""),
        ("hash-ring --solution --yes", 0, "go"),
        ("message-log --solution --yes", 0, "mvn"),
    ] {
        let (said, calls) = run(folder.path(), JAVA_17, words)?;
        let is_right =
            said.matches("instead. Pass --yes").count() == replaced && calls.trim() == called;
        ensure(is_right, || {
            format!("`{words}` has called {calls:?}, and says:\n{said}")
        })?;
    }

    for java in [JAVA_STUB, JAVA_11] {
        let (said, calls) = run(folder.path(), java, "message-log --solution --yes")?;
        ensure(
            said.contains("Java 17 is missing") && calls.is_empty(),
            || format!("with {java:?}, the exercise has called {calls:?}, and says:\n{said}"),
        )?;
    }
    Ok("only --yes lets an exercise get Kafka or Consul, and Kafka needs a working Java".into())
}

/// Runs an exercise with only the fake tools on its `PATH`. Returns its output, and the tools that it gave work to.
fn run(dir: &Path, java: &str, words: &str) -> Result<(String, String), Outcome> {
    for (name, script) in [("go", TOOL), ("mvn", TOOL), ("java", java)] {
        fs::write(dir.join(name), script)?;
        fs::set_permissions(dir.join(name), fs::Permissions::from_mode(0o755))?;
    }
    let calls = dir.join("calls");
    fs::write(&calls, "")?;

    let mut real = Command::new(std::env::current_exe()?);
    real.args(words.split(' ')).env_remove("CARGO");
    real.envs(["PATH", "CARGO_TARGET_DIR"].map(|name| (name, dir)));
    let said = String::from_utf8(real.output()?.stdout)?;
    Ok((said, fs::read_to_string(calls)?))
}
