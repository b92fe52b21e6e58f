use cache::{Cast, View};
use sim::{Checker, Step, Violation};

/// Checks **C-I1 AtRest** of `invariants.md`. At the end of a run, every server must be serving its
/// copies, and each valid copy must match the database.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct AtRest;

impl Checker<Cast> for AtRest {
    fn after(&mut self, _step: &Step<'_, Cast>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let database = step.views().find_map(|(_, view)| match view {
            View::Database(database) => Some(database),
            _ => None,
        });
        let Some(database) = database else { return Ok(()) };

        for (addr, view) in step.views() {
            let View::Follower(server) = view else { continue };
            let violation = |message: String| Violation::new("C-I1 AtRest", message).at([addr]);

            for copy in server.copies.iter().filter(|copy| !copy.stale) {
                let key = &copy.key;
                let version = copy.version;
                let row = database.row(key);
                if version != row {
                    return Err(violation(format!(
                        "no operation is in progress, but for the key `{key:?}` {addr} has \
                         {version}, while the database has {row}"
                    )));
                }
            }

            if !server.answers {
                return Err(violation(format!(
                    "no operation is in progress, but {addr} does not return its copies"
                )));
            }
        }
        Ok(())
    }
}
