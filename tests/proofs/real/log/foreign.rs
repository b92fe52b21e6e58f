//! Client libraries of other languages. They come from their registries into `target/real`, once; what runs is their own code
//! (`tests/proofs/real/clients/kafka-*`).

use super::brokers::ours;
use crate::outcome::{Checked, fail};
use crate::servers::Build;
use crate::tools::{install, text, tool, workplace};
use std::process::Command;

/// Runs the check itself, against a server of its own.
fn check(command: &mut Command, library: &str) -> Checked {
    let server = ours(Build::Dev)?;
    let output = tool(command.args([&server.port.to_string(), library]), "")?;
    if output.status.success() {
        return Ok(text(&output.stdout));
    }
    fail(format!("{} {}", text(&output.stdout), text(&output.stderr)))
}

fn python(library: &str) -> Checked {
    let place = workplace("kafka-python")?;
    let get = "install Python 3 with venv and pip, and let pip reach a registry";
    let pip = place.join("venv/bin/pip");
    if !pip.exists() {
        let mut venv = Command::new("python3");
        venv.args(["-m", "venv", "venv"]).current_dir(&place);
        install(&mut venv, "Python's venv", get)?;
    }
    let mut packages = Command::new(pip);
    packages.args(["install", "--quiet", "-r", "requirements.txt"]);
    install(packages.current_dir(&place), library, get)?;
    let mut program = Command::new(place.join("venv/bin/python"));
    check(program.arg("check.py").current_dir(&place), library)
}

fn go(library: &str) -> Checked {
    let place = workplace("kafka-go")?;
    let get = "install Go 1.27, and let it reach a module proxy";
    let mut build = Command::new("go");
    build
        .args(["build", "-o", "check", "."])
        .current_dir(&place);
    install(&mut build, library, get)?;
    check(&mut Command::new(place.join("check")), library)
}

/// sarama for Go.
pub fn sarama() -> Checked {
    go("sarama")
}

/// franz-go for Go.
pub fn franz_go() -> Checked {
    go("franz-go")
}

/// kafka-python.
pub fn kafka_python() -> Checked {
    python("kafka-python")
}

/// confluent-kafka for Python, over librdkafka.
pub fn confluent_kafka() -> Checked {
    python("confluent-kafka")
}
