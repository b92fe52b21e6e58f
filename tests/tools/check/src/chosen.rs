//! Narrows a check down to one lab, or to some of that lab's items, such as its stages, variants or
//! wrong solutions.

use lab_base::error::Error;
use lab_core::names;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;

/// The arguments after a subcommand, such as `raft V17 V20` in
/// `cargo lab check further raft V17 V20`.
pub struct Chosen<'a> {
    /// The named lab, or every lab if none was named.
    pub labs: Vec<&'a Lab>,
    /// The items to check in that lab. An empty list means all of them.
    ids: Vec<String>,
}

impl<'a> Chosen<'a> {
    pub fn new(workbook: &'a Workbook, args: &[String]) -> Result<Self, Error> {
        let labs = match args.first() {
            Some(name) => vec![names::find(workbook, name)?.whole_lab()],
            None => workbook.labs.iter().collect(),
        };
        let ids = args.iter().skip(1).cloned().collect();
        Ok(Chosen { labs, ids })
    }

    /// Parses a lab followed by stages. The IDs are the stages' numbers, however the arguments
    /// spell them.
    pub fn with_stages(workbook: &'a Workbook, args: &[String]) -> Result<Self, Error> {
        let Some((first, rest)) = args.split_first() else {
            return Chosen::new(workbook, args);
        };

        let named = names::find(workbook, first)?;
        let mut stages: Vec<_> = named.stage.into_iter().collect();
        for arg in rest {
            stages.push(names::stage(named.lab, arg)?);
        }
        Ok(Chosen {
            labs: vec![named.lab],
            ids: stages
                .iter()
                .map(|stage| stage.number().to_string())
                .collect(),
        })
    }

    pub fn includes(&self, id: &str) -> bool {
        self.ids.is_empty() || self.ids.iter().any(|chosen| chosen == id)
    }

    /// Returns an error if a chosen ID isn't in `found`. Otherwise a typo would check nothing, and
    /// pass.
    pub fn require_found<'i>(&self, found: impl Iterator<Item = &'i str>) -> Result<(), Error> {
        let found: Vec<&str> = found.collect();
        let unknown: Vec<String> = self
            .ids
            .iter()
            .filter(|id| !found.contains(&id.as_str()))
            .map(|id| format!("`{id}`"))
            .collect();
        if unknown.is_empty() {
            return Ok(());
        }
        Err(Error::Usage(format!(
            "the lab `{}` has no {} here",
            self.labs[0].name,
            unknown.join(", ")
        )))
    }
}
