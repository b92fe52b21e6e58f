//! Which labs a check runs on, and which of their wrong solutions, variants, stages or files.

use lab::error::Error;
use lab_core::names;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;

/// The labs and ids on a command line, as in `cargo lab check further raft V17 V20`. Where none is named, all are chosen.
pub struct Chosen<'a> {
    pub labs: Vec<&'a Lab>,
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

    /// For words that name a lab and its stages. The ids are the stages' numbers.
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

    /// Refuses ids that were not found, because a check of nothing would pass.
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
