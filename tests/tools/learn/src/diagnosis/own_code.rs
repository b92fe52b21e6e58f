//! The functions and fields that the learner wrote, and which of them depend on each other.
//!
//! We only look at words, not at types, so two helpers or fields with the same name count as one.

use lab_base::portable::slashed;
use lab_core::source::authorship::Skeleton;
use lab_core::text::function_path;
use lab_source::rust_text::{functions, words};
use lab_source::skeleton::{self, Sources};
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// A function in the learner's lab.
pub struct Function {
    /// Its file in the lab, such as `src/election.rs`.
    pub file: PathBuf,
    /// Its type and name, such as `LockTable::renew`.
    pub path: String,
    /// Its bytes, from `fn` to the closing brace.
    pub range: Range<usize>,
    /// Its lines, counting from 1.
    pub lines: Range<usize>,
    /// The tasks that it belongs to. A helper has none.
    pub tasks: Vec<String>,
    /// Whether it has a `todo!`.
    pub is_unfinished: bool,
    /// Whether we provided it, and the learner changed it.
    was_changed: bool,
    /// The words in its code, after `fn` and its name.
    mentions: BTreeSet<String>,
    /// What it calls or passes on, as `name` or `Type::name`. A path through `Self` has no type.
    callees: BTreeSet<String>,
    /// The `name` of each `.name` in its code that isn't a call.
    fields: BTreeSet<String>,
}

impl Function {
    /// Reads the function at `range` in `text`, as if it weren't labeled with a task.
    fn new(file: &Path, text: &str, path: String, range: Range<usize>) -> Function {
        let line_at = |offset| 1 + text[..offset].matches('\n').count();
        let source = &text[range.clone()];
        let words = words(source);
        Function {
            file: file.into(),
            path,
            lines: line_at(range.start)..line_at(range.end) + 1,
            range,
            // A task can be a function inside of a provided one.
            tasks: skeleton::labels(source).map(String::from).collect(),
            is_unfinished: words.windows(2).any(|pair| pair == ["todo", "!"]),
            was_changed: false,
            mentions: words.iter().skip(2).map(|word| word.to_string()).collect(),
            callees: callees(&words),
            fields: accessed_fields(&words),
        }
    }

    /// Returns its name without its type.
    pub fn name(&self) -> &str {
        self.path.rsplit("::").next().unwrap_or_default()
    }

    /// Returns a phrase such as ``task 2.6, `on_appended` (replication.rs:210)``.
    pub fn describe(&self) -> String {
        let task = match &self.tasks[..] {
            [task] => format!("task {task}, "),
            _ => String::new(),
        };
        let file = self.file.file_name().unwrap_or_default().display();
        format!("{task}`{}` ({file}:{})", self.name(), self.lines.start)
    }

    /// Returns true if `location` is in this function. It looks like `labs/raft/src/log.rs:7`, and
    /// may have a column too.
    pub fn contains(&self, location: &str) -> bool {
        let after_file = location.rsplit_once(&format!("/{}:", slashed(&self.file)));
        let line = after_file.and_then(|(_, rest)| rest.split(':').next()?.parse().ok());
        line.is_some_and(|line| self.lines.contains(&line))
    }

    /// Returns true if its code has the name of `other`.
    pub fn calls(&self, other: &Function) -> bool {
        self.mentions.contains(other.name())
    }

    /// Like [`Function::calls`], but isn't fooled by a variable or by another type's function.
    pub fn certainly_calls(&self, other: &Function) -> bool {
        self.callees.contains(other.name()) || self.callees.contains(&other.path)
    }

    /// Returns true if it reads or sets `field`. Outside of a task, giving the field its first
    /// value doesn't count, because that code stays the same in every experiment.
    fn uses(&self, field: &Field) -> bool {
        if field.name.starts_with(char::is_uppercase) {
            return self.mentions.contains(&field.name);
        }
        let has_literal = !self.tasks.is_empty()
            && self.mentions.contains(&field.name)
            && (self.mentions.contains(&field.owner) || self.mentions.contains("Self"));
        has_literal || self.fields.contains(&field.name)
    }
}

/// A named field of a struct or of a variant. An enum's variant and the constant with a file's name
/// count as fields too, because they also let one function pass something to another.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Field {
    /// The struct, variant or enum that has it. It's empty for a file.
    owner: String,
    name: String,
}

/// What the learner has added to a lab's skeleton, or has to.
pub struct OwnCode {
    /// In the order of their files and lines.
    pub functions: Vec<Function>,
    /// The provided functions that they left alone.
    provided: Vec<Function>,
    /// The fields that they added to our types.
    added_fields: Vec<Field>,
}

impl OwnCode {
    pub fn new(sources: &Sources, skeleton: &Skeleton) -> OwnCode {
        let mut functions = Vec::new();
        let mut provided = Vec::new();
        let mut added_fields = Vec::new();
        for (file, text) in sources {
            let original = skeleton.sources.get(file).map_or("", String::as_str);
            if text != original {
                added_fields.extend(added_to(original, text));
            }

            let own_functions = skeleton.own_functions(file, text);
            for (path, range) in function_path::all(text) {
                let mut function = Function::new(file, text, path, range);
                match own_functions.iter().find(|own| own.range == function.range) {
                    Some(own) => {
                        function.was_changed = own.was_provided && function.tasks.is_empty();
                        let labels = own.tasks.iter().map(|task| task.to_string());
                        function.tasks.splice(..0, labels);
                        functions.push(function);
                    }
                    None => provided.push(function),
                }
            }
        }
        OwnCode {
            functions,
            provided,
            added_fields,
        }
    }

    /// Returns the provided functions that the learner changed, and that `task` can end up calling.
    pub fn changed_callees<'c>(&'c self, task: &'c Function) -> Vec<&'c Function> {
        let all = self.functions.iter().chain(&self.provided);
        let mut reached = reachable(task, all, Function::certainly_calls);
        reached.retain(|function| function.was_changed);
        reached
    }

    /// Returns true if two of the `tasks` use a field or a file that no provided code uses, either
    /// in the learner's versions or in `ours`. It's up to the tasks what that means, so a correct
    /// one may not work with our version of the other.
    pub fn share_a_convention(
        &self,
        tasks: &[&Function],
        ours: &OwnCode,
        skeleton: &Skeleton,
    ) -> bool {
        let versions: Vec<Vec<&Function>> = tasks
            .iter()
            .map(|task| {
                let mut our_functions = ours.functions.iter();
                let our_task =
                    our_functions.find(|other| other.file == task.file && other.path == task.path);
                let mut code = self.with_helpers(task);
                code.extend(our_task.map_or_default(|task| ours.with_helpers(task)));
                code
            })
            .collect();
        let is_shared = |field: &Field| {
            let uses_it = |code: &&Vec<&Function>| code.iter().any(|function| function.uses(field));
            versions.iter().filter(uses_it).count() > 1
        };

        let texts = skeleton.sources.values();
        texts
            .flat_map(|text| declared_fields(text).into_iter().chain(file_names(text)))
            .filter(is_shared)
            .any(|field| !ours.provided.iter().any(|function| function.uses(&field)))
    }

    /// Returns the helpers that all of `tasks` call, directly or not.
    pub fn common_helpers<'c>(&'c self, tasks: &[&'c Function]) -> Vec<&'c Function> {
        let called: Vec<Vec<&Function>> =
            tasks.iter().map(|task| self.with_helpers(task)).collect();
        self.functions
            .iter()
            .filter(|function| function.tasks.is_empty())
            .filter(|helper| called.iter().all(|code| contains(code, helper)))
            .collect()
    }

    /// Returns true if `task` and some other code both use a field that the learner added.
    pub fn shares_added_field(&self, task: &Function) -> bool {
        let own_code = self.with_helpers(task);
        let is_in = |code: &[&Function], field| code.iter().any(|function| function.uses(field));
        let mut others = self
            .functions
            .iter()
            .filter(|other| !contains(&own_code, other));
        let own_fields: Vec<&Field> = self
            .added_fields
            .iter()
            .filter(|field| is_in(&own_code, field))
            .collect();
        !own_fields.is_empty()
            && others.any(|other| {
                let code = self.with_helpers(other);
                own_fields.iter().any(|field| is_in(&code, field))
            })
    }

    /// Returns `function`, followed by the helpers that it calls, directly or not.
    fn with_helpers<'c>(&'c self, function: &'c Function) -> Vec<&'c Function> {
        let helpers = self.functions.iter().filter(|other| other.tasks.is_empty());
        reachable(function, helpers, Function::calls)
    }
}

/// Returns `start`, followed by those of the `others` that it `calls`, directly or through them.
fn reachable<'c>(
    start: &'c Function,
    others: impl Iterator<Item = &'c Function> + Clone,
    calls: fn(&Function, &Function) -> bool,
) -> Vec<&'c Function> {
    let mut found = vec![start];
    let mut next = 0;
    while let Some(&caller) = found.get(next) {
        next += 1;
        for other in others.clone() {
            if calls(caller, other) && !contains(&found, other) {
                found.push(other);
            }
        }
    }
    found
}

fn contains(functions: &[&Function], wanted: &Function) -> bool {
    functions.iter().any(|other| std::ptr::eq(*other, wanted))
}

fn callees(words: &[&str]) -> BTreeSet<String> {
    let is_type = |word: &str| word != "Self" && word.starts_with(char::is_uppercase);
    let calls = words.windows(5).filter_map(|window| match *window {
        [owner, ":", ":", name, _] if is_type(owner) => Some(format!("{owner}::{name}")),
        ["Self", ":", ":", name, _] | [_, _, _, name, "("] => Some(name.to_string()),
        _ => None,
    });
    calls.collect()
}

fn accessed_fields(words: &[&str]) -> BTreeSet<String> {
    let accesses = words.windows(3).filter_map(|window| match window {
        [".", name, next] if *next != "(" => Some(name.to_string()),
        _ => None,
    });
    accesses.collect()
}

/// Returns the fields that `text` adds to the types in `original`. The fields of a new type don't
/// matter, because our functions never see one.
fn added_to(original: &str, text: &str) -> Vec<Field> {
    let ours = declared_fields(original);
    let is_added = |field: &Field| {
        !ours.contains(field) && ours.iter().any(|other| other.owner == field.owner)
    };
    declared_fields(text).into_iter().filter(is_added).collect()
}

/// Returns each `name: Type` outside of the functions in `text`, and each enum's variants.
fn declared_fields(text: &str) -> BTreeSet<Field> {
    let mut outside = text.to_string();
    for function in functions(text).iter().rev() {
        outside.replace_range(function.start..function.end, " ");
    }

    let words = words(&outside);
    let mut fields = declared_variants(&words);
    let mut owner = "";
    // Between `struct Name` and its brace, the words are generics and bounds.
    let mut is_in_header = false;
    for window in words.windows(3) {
        match *window {
            [_, "struct", name] => (owner, is_in_header) = (name, true),
            [_, _, ";"] => is_in_header = false,
            [_, _, "{"] if is_in_header => is_in_header = false,
            [_, variant, "{"] => owner = variant,
            [name, ":", next] if name.starts_with(char::is_lowercase) && next != ":" => {
                fields.insert(Field {
                    owner: owner.into(),
                    name: name.into(),
                });
            }
            _ => {}
        }
    }
    fields
}

/// Returns the string constants in `text`, which is how a lab names the files on a node's disk.
fn file_names(text: &str) -> Vec<Field> {
    let words = words(text);
    let constants = words.windows(5).filter_map(|window| match *window {
        ["const", name, ":", "&", "str"] => Some(Field {
            owner: String::new(),
            name: name.into(),
        }),
        _ => None,
    });
    constants.collect()
}

fn declared_variants(words: &[&str]) -> BTreeSet<Field> {
    let mut variants = BTreeSet::new();
    for item in words.split(|word| *word == "enum").skip(1) {
        let mut depth = 0;
        for word in item.iter().skip_while(|word| **word != "{") {
            match *word {
                "{" | "(" | "[" => depth += 1,
                "}" if depth == 1 => break,
                "}" | ")" | "]" => depth -= 1,
                name if depth == 1 && name.starts_with(char::is_uppercase) => {
                    variants.insert(Field {
                        owner: item[0].into(),
                        name: name.into(),
                    });
                }
                _ => {}
            }
        }
    }
    variants
}

#[cfg(test)]
mod tests {
    use super::*;

    const SKELETON: &str = "struct Log { len: u8 }\n\
        /// **Task 1.1**\nfn push() { todo!() }\n\
        /// **Task 1.2**\nfn pop() { todo!() }\n\
        /// **Task 1.3**\nfn clear() { todo!() }\n";

    fn own_code(bodies: [&str; 3], helpers: &str) -> OwnCode {
        let mut text = SKELETON.replace("len: u8", "len: u8, is_dirty: bool");
        for body in bodies {
            text = text.replacen("todo!()", body, 1);
        }
        let ([code], _) = versions(SKELETON, [text + helpers]);
        code
    }

    fn which(code: &OwnCode, test: fn(&OwnCode, &Function) -> bool) -> [bool; 3] {
        [0, 1, 2].map(|index| test(code, &code.functions[index]))
    }

    #[test]
    fn tasks_share_an_added_field_even_through_helpers() {
        let helpers = "fn mark() { touch() }\nfn touch() { log.is_dirty = true }";
        let code = own_code(["mark()", "if log.is_dirty {}", "log.len = 0"], helpers);
        assert_eq!(code.common_helpers(&[&code.functions[0]]).len(), 2);
        assert!(
            code.common_helpers(&[&code.functions[0], &code.functions[1]])
                .is_empty()
        );
        assert_eq!(
            which(&code, OwnCode::shares_added_field),
            [true, true, false]
        );
        assert_eq!(code.functions[1].describe(), "task 1.2, `pop` (log.rs:5)");
    }

    #[test]
    fn a_task_that_gives_a_field_its_first_value_shares_it_but_other_code_does_not() {
        let new_log = "Log { len: 0, is_dirty: false }";
        let code = own_code(["log.is_dirty = true", "log.len -= 1", new_log], "");
        assert_eq!(
            which(&code, OwnCode::shares_added_field),
            [true, false, true]
        );

        let code = own_code(
            ["log.is_dirty = true", "", ""],
            &format!("fn new() {{ {new_log} }}"),
        );
        assert_eq!(which(&code, OwnCode::shares_added_field), [false; 3]);
    }

    #[test]
    fn a_function_does_not_call_another_that_only_has_the_same_name() {
        let code = own_code(["", "log.push()", ""], "impl Queue { fn push() {} }");
        let [push, pop, _, namesake] = &code.functions[..] else {
            panic!("the code has four functions");
        };
        assert!(!push.calls(namesake) && pop.calls(namesake));
    }

    #[test]
    fn a_variable_or_another_types_function_is_not_certainly_a_call() {
        let bodies = ["Log::new()", "Vec::new()", "let new = 1;"];
        let code = own_code(bodies, "impl Log { fn new() {} }");
        let calls_new = |code: &OwnCode, task: &Function| task.certainly_calls(&code.functions[3]);
        assert_eq!(which(&code, calls_new), [true, false, false]);
    }

    #[test]
    fn tasks_share_an_added_variant() {
        let skeleton_text = format!("enum Timer {{ Tick(Id) }}\n{SKELETON}");
        let text = skeleton_text
            .replace("Tick(Id)", "Tick(Id), #[doc(hidden)] Retry(Key)")
            .replacen("todo!()", "set(Timer::Retry(key))", 1)
            .replacen("todo!()", "if let Retry(_) = timer {}", 1)
            .replacen("todo!()", "set(Timer::Tick(Key::id()))", 1);
        let ([code], _) = versions(&skeleton_text, [text]);
        assert_eq!(
            which(&code, OwnCode::shares_added_field),
            [true, true, false]
        );
    }

    /// Parses each of `texts` as a learner's version of `original`.
    fn versions<const N: usize>(original: &str, texts: [String; N]) -> ([OwnCode; N], Skeleton) {
        let file = |text: &str| Sources::from([("src/log.rs".into(), text.into())]);
        let mut skeleton = Skeleton::default();
        skeleton.sources = file(original);
        let codes = texts.map(|text| OwnCode::new(&file(&text), &skeleton));
        (codes, skeleton)
    }

    #[test]
    fn tasks_share_a_convention_if_no_provided_code_uses_their_field_or_file() {
        let original = format!(
            "{SKELETON}struct Disk {{ spare: u8 }}\nconst FILE: &str = \"log\";\n\
             fn new() {{ Disk {{ spare: 0 }} }}\nfn view() {{ log.len }}"
        );
        let shares = |theirs: [&str; 2], ours: [&str; 2]| {
            let texts = [theirs, ours].map(|[push, pop]| {
                let text = original.replacen("todo!()", push, 1);
                text.replacen("todo!()", pop, 1)
            });
            let ([theirs, ours], skeleton) = versions(&original, texts);
            let tasks = [&theirs.functions[0], &theirs.functions[1]];
            theirs.share_a_convention(&tasks, &ours, &skeleton)
        };

        let lengths = ["log.len += 1", "log.len -= 1"];
        assert!(!shares(lengths, lengths));
        assert!(!shares(["disk.spare = 1", ""], lengths));
        assert!(shares(["disk.spare = 1", "disk.spare"], lengths));
        assert!(shares(["save(FILE)", "load(FILE)"], lengths));
        // The mistake may be that `push` doesn't set what `pop` reads.
        assert!(shares(["", "disk.spare"], ["disk.spare = 1", ""]));
    }

    #[test]
    fn a_changed_provided_function_is_found_behind_any_other_code() {
        let original = format!(
            "{SKELETON}impl Log {{ fn trim() {{ self.cut() }} fn cut() {{ 1 }} fn new() {{ 1 }} }}"
        );
        let text = original
            .replacen("todo!()", "logs.for_each(Log::trim)", 1)
            .replacen("todo!()", "Vec::new(); helper()", 1)
            .replacen("todo!()", "push()", 1)
            .replace("{ 1 }", "{ 2 }");
        let ([code], _) = versions(&original, [text + "fn helper() {}"]);
        let names = [0, 1, 2].map(|index| {
            let changed = code.changed_callees(&code.functions[index]);
            changed.into_iter().map(Function::name).collect::<Vec<_>>()
        });
        assert_eq!(names, [vec!["cut"], vec![], vec!["cut"]]);
    }

    #[test]
    fn a_field_is_added_if_one_of_our_types_did_not_have_it() {
        let original = "struct A<T: Ord> where T: Eq { until: T }\nenum E { B { id: u8 }, C }";
        let text = original.replace("id: u8", "id: u8, until: std::time::Duration");
        let added = added_to(original, &(text + "struct Guard { key: u8 }"));
        let names: Vec<[&str; 2]> = added
            .iter()
            .map(|field| [&*field.owner, &*field.name])
            .collect();
        assert_eq!(names, [["B", "until"]]);
    }
}
