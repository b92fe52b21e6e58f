//! Reads the rules of a lab's referee from their source, where each one is a constant:
//!
//! ```text
//! const ONE_VOTE: Rule = rule("1.5 1.c", "a server only votes for one candidate in each term");
//! ```

use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_source::skeleton;
use std::collections::BTreeMap;
use std::fmt;
use syn::{Expr, ExprLit, Item, Lit};

pub struct Rule {
    /// The name of its file, without the extension.
    pub topic: String,
    /// The name of its constant.
    pub name: String,
    /// The task that states it, on each route that has one.
    pub tasks: Vec<String>,
    pub requires: String,
}

impl Rule {
    /// Returns the stage that states this rule on the route of `lab`, and the task's index in it.
    pub fn task_in<'l>(&self, lab: &'l Lab) -> Option<(&'l Stage, usize)> {
        lab.stages.iter().find_map(|stage| {
            let index = stage
                .tasks
                .iter()
                .position(|task| self.tasks.contains(task))?;
            Some((stage, index))
        })
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}::{}", self.topic, self.name)
    }
}

/// Returns the lab's rules by topic. The result is empty if the lab has no referee.
pub fn read(workbook: &Workbook, lab: &Lab) -> Result<BTreeMap<String, Vec<Rule>>, Error> {
    let dir = workbook.graded_folder(&lab.name).join("invariants/referee");
    let mut topics = BTreeMap::new();
    if !dir.is_dir() {
        return Ok(topics);
    }

    for (path, _) in skeleton::visible_entries(&dir)? {
        let file = dir.join(path);
        let source = syn::parse_file(&read_text(&file)?)
            .map_err(|err| Error::Environment(format!("can't parse {}: {err}", file.display())))?;
        let topic = file.file_stem().unwrap_or_default().to_string_lossy();
        let rules = source.items.iter().filter_map(|item| parse(item, &topic));
        topics.insert(topic.to_string(), rules.collect());
    }
    Ok(topics)
}

fn parse(item: &Item, topic: &str) -> Option<Rule> {
    let Item::Const(constant) = item else {
        return None;
    };
    let Expr::Call(call) = &*constant.expr else {
        return None;
    };
    let mut texts = call.args.iter().map(|arg| match arg {
        Expr::Lit(ExprLit {
            lit: Lit::Str(text),
            ..
        }) => Some(text.value()),
        _ => None,
    });

    Some(Rule {
        topic: topic.into(),
        name: constant.ident.to_string(),
        tasks: texts.next()??.split(' ').map(String::from).collect(),
        requires: texts.next()??,
    })
}
