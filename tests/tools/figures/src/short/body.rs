//! Marks up a chapter, below its title, for a step of the short course.
//!
//! The chapter is split into sections. Their headings get the classes that collapse or hide them in
//! the short view, and the tasks get the step's advice. `short-course.toml` refers to a section by
//! its heading's ID, or by its task's number.
//!
//! A task may have an *obvious version*, a tempting but wrong solution. An *attempt* is the box
//! that asks the learner to try it before they read the task's section.

use super::div;
use super::step::Step;

/// The sections that every step collapses, unless its `book.show` lists them.
const COLLAPSED_BY_DEFAULT: [&str; 1] = ["questions"];
/// The sections that are hidden, unless `book.show` or `book.fold` lists them. `your-own-tests-` is
/// the ID of "Your own tests ✎".
const HIDDEN_BY_DEFAULT: [&str; 4] = ["checkpoint", "your-own-tests-", "stretch-tasks", "next"];

/// In `book.order`, `try 2.2` stands for the box that asks for the obvious version of task 2.2.
const TRY_PREFIX: &str = "try ";
const SHORT_ONLY: &str = "class=\"short-only\"";

pub struct Body<'t> {
    step: &'t Step,
    /// The lines before the first heading.
    opening: Vec<&'t str>,
    sections: Vec<Section<'t>>,
}

/// A heading of level 2 or deeper, and the lines up to the next one.
struct Section<'t> {
    /// The heading without its `{#id}`.
    title: &'t str,
    id: String,
    /// The first of these is the heading itself.
    lines: Vec<&'t str>,
}

impl<'t> Body<'t> {
    pub fn new(step: &'t Step, text: &'t str) -> Body<'t> {
        let mut opening = Vec::new();
        let mut sections = Vec::<Section<'t>>::new();
        for line in text.lines() {
            sections.extend(Section::starting_at(line));
            match sections.last_mut() {
                Some(section) => section.lines.push(line),
                None => opening.push(line),
            }
        }
        Body {
            step,
            opening,
            sections,
        }
    }

    /// Returns the Markdown for both views, or an error if the step names a section that doesn't
    /// exist. The boxes for the obvious versions come last, and the page's script moves them into
    /// place.
    pub fn render(&self) -> Result<String, String> {
        let step = self.step;
        let view = &self.step.book;
        let names = view.fold.iter().chain(&view.hide).chain(&view.show);
        for name in names.chain(view.note.keys()).chain(&step.tasks) {
            self.find_section(name)?;
        }

        let mut text = self.opening.join("\n") + "\n";
        text.extend(
            self.sections
                .iter()
                .map(|section| self.render_section(section)),
        );
        for (task, instructions) in &step.obvious {
            text += &self.render_attempt(task, instructions)?;
        }
        Ok(text)
    }

    /// Translates each entry of `book.order` into the ID of the element at which that part starts.
    pub fn order(&self) -> Result<Vec<String>, String> {
        for task in self.step.obvious.keys() {
            self.check_attempt_order(task)?;
        }

        let id = |name: &String| match name.strip_prefix(TRY_PREFIX) {
            Some(task) if self.step.obvious.contains_key(task) => Ok(box_id("obvious", task)),
            _ if self.has_anchor(name) => Ok(name.clone()),
            _ => Ok(self.find_section(name)?.id.clone()),
        };
        self.step.book.order.iter().map(id).collect()
    }

    /// Checks that `book.order` asks for the obvious version of `task` at the right point. That
    /// version needs the step's earlier tasks in their final form, and the task's own section would
    /// give the fix away.
    fn check_attempt_order(&self, task: &str) -> Result<(), String> {
        let order = &self.step.book.order;
        let attempt = format!("{TRY_PREFIX}{task}");
        if let Some(index) = order.iter().position(|name| *name == attempt) {
            let precedes_attempt = |task: &str| order[..index].iter().any(|name| name == task);
            let mut earlier_tasks = self.step.tasks.iter().take_while(|other| *other != task);
            if earlier_tasks.all(|earlier| precedes_attempt(earlier)) && !precedes_attempt(task) {
                return Ok(());
            }
        }

        Err(format!(
            "short-course.toml: the order of {} needs `{attempt}` after the step's earlier tasks, \
             and before `{task}`",
            self.step.page
        ))
    }

    fn find_section(&self, name: &str) -> Result<&Section<'t>, String> {
        let found = self.sections.iter().find(|section| section.has_name(name));
        found.ok_or_else(|| {
            let page = &self.step.page;
            format!("short-course.toml names `{name}`, but {page} has no such section or task")
        })
    }

    /// Returns true if some line is exactly `<span id="ID"></span>`.
    fn has_anchor(&self, id: &str) -> bool {
        let anchor = format!("<span id=\"{id}\"></span>");
        let later = self.sections.iter().flat_map(|section| &section.lines);
        self.opening.iter().chain(later).any(|line| *line == anchor)
    }

    /// Renders a section with its class and the step's additions. A note goes below the heading.
    /// Advice on a task goes below the task's signature, or below the heading if there isn't one.
    fn render_section(&self, section: &Section<'_>) -> String {
        let mut lines: Vec<String> = section.lines.iter().map(|line| line.to_string()).collect();
        if let Some(class) = self.class(section) {
            lines[0] = format!("{} {{#{} .{class}}}", section.title, section.id);
        }

        let mut notes = self.step.book.note.iter();
        if let Some((_, note)) = notes.find(|(name, _)| section.has_name(name)) {
            lines[0] += &format!("\n\n{}", div(SHORT_ONLY, note));
        }

        if let Some(task) = section.task().filter(|task| self.step.has_advice(task)) {
            let (index, file) = section.signature().unzip();
            let advice = div(SHORT_ONLY, &self.step.render_advice(task, file));
            lines[index.unwrap_or(0)] += &format!("\n\n{advice}");
        }
        lines.join("\n") + "\n"
    }

    /// Returns the class that collapses or hides `section` in the short view, if any.
    fn class(&self, section: &Section<'_>) -> Option<&'static str> {
        let view = &self.step.book;
        let id = &section.id;
        if let Some(task) = section.task() {
            // A task is "lent" if we fill it in for the learner.
            (!self.step.has_task(task)).then_some("lent")
        } else if view.show.contains(id) {
            None
        } else if view.fold.contains(id) || COLLAPSED_BY_DEFAULT.contains(&id.as_str()) {
            Some("optional")
        } else if view.hide.contains(id) || HIDDEN_BY_DEFAULT.contains(&id.as_str()) {
            Some("full-only")
        } else {
            None
        }
    }

    /// Renders two boxes: one asks for the task's obvious version, and the other explains what
    /// happened when the reader ran it.
    fn render_attempt(&self, task: &str, instructions: &str) -> Result<String, String> {
        let section = self.find_section(task)?;
        let page = &self.step.page;
        let happened = self.step.book.happened.get(task).ok_or_else(|| {
            format!("short-course.toml: task {task} of {page} needs a text in `book.happened`")
        })?;

        let mut text =
            format!("**Task {task}: try the obvious version first.** {instructions}\n\n");
        if let Some((index, file)) = section.signature() {
            text += &format!(
                "{}\n\nThe function is in `{file}`. Its doc comment describes the finished \
                 version. If you spot what's missing here, leave it out anyway, and predict what \
                 will go wrong. ",
                section.lines[index]
            );
        }
        let attempt_id = box_id("obvious", task);
        let story_id = box_id("what-happened", task);
        text += &format!(
            "Save, and read why the test failed. How would you fix it?\n\n\
             **[I've run it. What happened?](#{story_id})**"
        );

        let attributes = format!("id=\"{attempt_id}\" class=\"short-only short-attempt\"");
        let mut story = format!("**Here's what just happened.** {happened}");
        // The diagram would stop at the `todo!` of a later task.
        if let Some(diagram) = &self.step.ending
            && self.step.tasks.last().is_some_and(|last| last == task)
        {
            story += &format!(
                "\n\nBefore you fix it, [try your code in a diagram](../{diagram}) in another \
                 tab. Here's what to try, and what should happen. {} When you save a change, the \
                 diagram repeats your moves with the new code.",
                self.step.book.experiment
            );
        }
        Ok(format!(
            "\n{}\n{}",
            div(&attributes, &text),
            div(&format!("id=\"{story_id}\" {SHORT_ONLY}"), &story)
        ))
    }
}

impl<'t> Section<'t> {
    /// Starts a section if `line` begins with `##`. The caller adds the lines.
    fn starting_at(line: &'t str) -> Option<Section<'t>> {
        let heading = line.strip_prefix("##")?.trim_start_matches('#').trim();
        let (title, id) = match line.split_once(" {#") {
            Some((title, id)) => (title, id.trim_end_matches(['}', ' ']).to_string()),
            None => {
                let mut id = heading.to_lowercase().replace(' ', "-");
                id.retain(|c| c.is_alphanumeric() || "_-".contains(c));
                (line, id)
            }
        };
        let lines = Vec::new();
        Some(Section { title, id, lines })
    }

    fn task(&self) -> Option<&'t str> {
        let rest = self.title.strip_prefix("### Task ")?;
        rest.split([':', ' ']).next()
    }

    /// Returns true if `name` is the section's ID, or its task's number.
    fn has_name(&self, name: &str) -> bool {
        self.id == name || self.task() == Some(name)
    }

    /// Finds the `{{#signature FILE TASK}}` directive. Returns its index in `lines`, and the path
    /// of the learner's copy of `FILE`.
    fn signature(&self) -> Option<(usize, String)> {
        self.lines.iter().enumerate().find_map(|(index, line)| {
            let (file, _) = line.strip_prefix("{{#signature ")?.split_once(' ')?;
            let file = file.trim_start_matches("../");
            Some((index, file.replace("solutions/", "labs/")))
        })
    }
}

fn box_id(kind: &str, task: &str) -> String {
    format!("{kind}-{}", task.replace('.', "-"))
}
