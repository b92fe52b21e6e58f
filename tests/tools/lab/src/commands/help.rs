//! Generates the `--help` text from the table of commands.

use super::{COMMANDS, COMMON, Command, WITH_VALUE};

impl Command {
    fn usage(&self) -> String {
        format!("{} {}", self.title(), self.words)
            .trim_end()
            .to_string()
    }

    /// Returns the text of `--help`. For a bare `cargo lab`, it lists all commands.
    pub fn help(&self) -> String {
        let mut text = String::new();
        if self.name.is_empty() {
            for command in COMMANDS {
                text += &format!("{:<36} {}\n", command.usage(), command.summary);
            }
        } else {
            text += &format!("{}\n  {}\n", self.usage(), self.summary);
        }
        if !self.details.is_empty() {
            text += &format!("\n{}\n", self.details);
        }

        text += &format!("\noptions for `{}`\n", self.title());
        for (name, description) in self.options.iter().chain(&COMMON) {
            let placeholder = WITH_VALUE
                .iter()
                .find(|(other, _)| other == name)
                .map_or("", |(_, placeholder)| placeholder);
            let option = format!("--{name} {placeholder}");
            text += &format!("  {option:<17} {description}\n");
        }

        text + "\nexit codes: 0 success, 1 didn't pass, 2 usage, 3 environment, 130 Ctrl-C\n"
    }
}
