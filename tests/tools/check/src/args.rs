//! What `cargo lab check` reads from its command line. The help of the options is in `lab::commands`.

use lab::command_line::CommandLine;
use lab::error::Error;
use std::path::PathBuf;

/// The check that is asked for. `words` are a lab and ids in it; see [`Chosen`](crate::chosen::Chosen).
pub enum Check {
    Labs(Labs),
    Files {
        write: bool,
    },
    Links,
    Generated {
        write: bool,
    },
    Release {
        write: bool,
    },
    Stages {
        words: Vec<String>,
    },
    Tasks {
        words: Vec<String>,
    },
    Short {
        words: Vec<String>,
    },
    Hunts {
        words: Vec<String>,
    },
    Mutants {
        words: Vec<String>,
    },
    Further {
        words: Vec<String>,
        seeds: Option<u64>,
    },
    Foreign {
        screens: Option<PathBuf>,
        words: Vec<String>,
        seeds: Option<u64>,
    },
    Variants {
        words: Vec<String>,
        seeds: Option<u64>,
    },
}

/// The whole check of one lab, or of all.
pub struct Labs {
    pub lab: Option<String>,
    pub write: bool,
    /// Whether a tenth of the further wrong solutions runs too.
    pub sample: bool,
    pub seeds: Option<u64>,
}

impl Check {
    pub fn parse(line: &CommandLine) -> Result<Check, Error> {
        let words = line.words.iter().skip(1).cloned().collect();
        let seeds = || line.number("seeds");
        let check = match line.word(0).as_deref() {
            Some("stages") => return Ok(Check::Stages { words }),
            Some("tasks") => return Ok(Check::Tasks { words }),
            Some("short") => return Ok(Check::Short { words }),
            Some("hunts") => return Ok(Check::Hunts { words }),
            Some("mutants") => return Ok(Check::Mutants { words }),
            Some("further") => {
                return Ok(Check::Further {
                    words,
                    seeds: seeds(),
                });
            }
            Some("foreign") => {
                return Ok(Check::Foreign {
                    screens: line.path("screens"),
                    words,
                    seeds: seeds(),
                });
            }
            Some("variants") => {
                return Ok(Check::Variants {
                    words,
                    seeds: seeds(),
                });
            }
            Some("files") => Check::Files {
                write: line.flag("write"),
            },
            Some("links") => Check::Links,
            Some("generated") => Check::Generated {
                write: line.flag("write"),
            },
            Some("release") => Check::Release {
                write: line.flag("write"),
            },
            _ => Check::Labs(Labs {
                lab: line.word(0),
                write: line.flag("write"),
                sample: line.flag("sample") | line.flag("recorded"),
                seeds: seeds(),
            }),
        };
        line.at_most(1)?;
        Ok(check)
    }
}
