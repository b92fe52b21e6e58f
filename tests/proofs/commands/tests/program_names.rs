//! Windows may demand an administrator for a program whose name looks like an installer's. Wine does not show that.

use serde_json::Value;
use std::process::Command;

const WORDS_OF_INSTALLERS: [&str; 4] = ["instal", "patch", "setup", "update"];

#[test]
fn no_program_or_test_program_is_named_like_an_installer() {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--no-deps", "--format-version", "1"])
        .output()
        .unwrap();
    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
    for package in metadata["packages"].as_array().unwrap() {
        for target in package["targets"].as_array().unwrap() {
            let name = target["name"].as_str().unwrap();
            assert!(
                !WORDS_OF_INSTALLERS.iter().any(|word| name.contains(word)),
                "rename the target `{name}` of {}",
                package["name"]
            );
        }
    }
}
