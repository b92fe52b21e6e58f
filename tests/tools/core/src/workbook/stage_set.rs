//! A set of stage numbers, written as `1-3` or `1,2,5` in assignments and on the command line.

use crate::workbook::manifest::Lab;
use lab_base::error::Error;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

/// One or more stages of a lab. It's serialized in its text form.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct StageSet(BTreeSet<u32>);

impl StageSet {
    pub fn all(lab: &Lab) -> StageSet {
        StageSet(lab.stages.iter().map(|stage| stage.number()).collect())
    }

    pub fn only(stage: u32) -> StageSet {
        StageSet(BTreeSet::from([stage]))
    }

    pub fn union(mut self, other: StageSet) -> StageSet {
        self.0.extend(other.0);
        self
    }

    /// Checks that `lab` has all of these stages, and returns the set unchanged.
    pub fn validate(self, lab: &Lab) -> Result<StageSet, Error> {
        match self.0.iter().find(|number| lab.stage(**number).is_none()) {
            Some(number) => Err(Error::Usage(format!(
                "the lab `{}` has no stage {number}: its stages are {}{}",
                lab.name,
                StageSet::all(lab),
                lab.why_missing()
            ))),
            None => Ok(self),
        }
    }

    pub fn contains(&self, stage: u32) -> bool {
        self.0.contains(&stage)
    }

    pub fn first(&self) -> u32 {
        self.0.first().copied().unwrap_or(1)
    }

    /// Returns text such as "stage 2" or "stages 1-3".
    pub fn describe(&self) -> String {
        let plural = if self.0.len() == 1 { "" } else { "s" };
        format!("stage{plural} {self}")
    }

    pub fn with(mut self, stage: u32) -> StageSet {
        self.0.insert(stage);
        self
    }
}

impl FromStr for StageSet {
    type Err = String;

    fn from_str(text: &str) -> Result<StageSet, String> {
        let syntax_error = || "give the stages as numbers, such as 1-3 or 1,2,5".to_string();
        // Parsing as `u8` rules out huge ranges.
        let number = |word: &str| {
            word.trim()
                .parse::<u8>()
                .map(u32::from)
                .map_err(|_| syntax_error())
        };

        let mut stages = BTreeSet::new();
        // Word processors turn the hyphen in a range into an en dash.
        for part in text.replace('–', "-").split([',', ';']) {
            let (first, last) = part.split_once('-').unwrap_or((part, part));
            let range = number(first)?..=number(last)?;
            if range.is_empty() {
                return Err(syntax_error());
            }
            stages.extend(range);
        }
        Ok(StageSet(stages))
    }
}

impl fmt::Display for StageSet {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let numbers: Vec<_> = self.0.iter().collect();
        let runs = numbers
            .chunk_by(|previous, next| **previous + 1 == **next)
            .map(|run| match run {
                [first, .., last] => format!("{first}-{last}"),
                _ => run[0].to_string(),
            });
        f.write_str(&runs.collect::<Vec<_>>().join(","))
    }
}

impl TryFrom<String> for StageSet {
    type Error = String;

    fn try_from(text: String) -> Result<StageSet, String> {
        text.parse()
    }
}

impl From<StageSet> for String {
    fn from(stages: StageSet) -> String {
        stages.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::StageSet;

    #[test]
    fn a_set_is_read_in_several_spellings_and_written_in_one() {
        for (text, written) in [
            ("2", "2"),
            ("1-3", "1-3"),
            ("1–3", "1-3"),
            (" 5, 2 ;1 - 2", "1-2,5"),
        ] {
            assert_eq!(text.parse::<StageSet>().unwrap().to_string(), written);
        }
        for wrong in ["", "3-1", "1-", "1,,2", "one", "1-4000000000", "1.2"] {
            assert!(wrong.parse::<StageSet>().is_err(), "{wrong}");
        }
    }
}
