//! What a test must be told to play a run again with a change.

use crate::Trace;

impl Trace {
    /// The keys of this run without its fault `number`, or why there is no such run.
    pub fn kept_without(&self, number: usize) -> Result<Vec<String>, String> {
        match (self.seed, self.faults.get(number.wrapping_sub(1))) {
            (None, _) => Err(
                "the test has chosen this run itself, so its faults cannot be switched off".into(),
            ),
            (_, None) if self.faults.is_empty() => Err("this run has no fault".into()),
            (_, None) => Err(format!(
                "this run has the faults 1 to {}",
                self.faults.len()
            )),
            (_, Some(fault)) => Ok(self
                .kept
                .iter()
                .filter(|key| fault.key.split(',').all(|own| own != *key))
                .cloned()
                .collect()),
        }
    }
}
