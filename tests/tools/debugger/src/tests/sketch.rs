//! A builder for detailed traces, so that a test can describe a run without the simulator:
//!
//! ```ignore
//! let mut run = Sketch::with_fields("Node { count: 0 }");
//! run.step(1, "op", "Add").send(2, "Add");
//! run.deliver().change("count", "0", "1");
//! assert_contains(&run.look_at("the count is wrong"), "count 0 → 1");
//! ```

use crate::outline::Function;
use crate::{Opening, Run, Selection, Story, TraceFile};
use serde_json::{Value, json};

/// A scripted run of the nodes S1, S2 and S3. A message's or a call's ID is the index of its event.
#[derive(Default)]
pub(super) struct Sketch {
    events: Vec<Value>,
    /// The index of the last step's first event.
    head: usize,
    /// The time in microseconds. Advance it after the last step to make the run look stuck.
    pub(super) now: u64,
    /// Set this to make it a random run.
    pub(super) seed: Option<u64>,
    /// The trace's [`Facts`](crate::Facts), as JSON.
    pub(super) facts: Value,
    /// The learner's functions.
    pub(super) outline: Vec<Function>,
}

impl Sketch {
    /// Starts all three nodes with `fields` as their `Debug` text. This takes steps 1 to 3.
    pub(super) fn with_fields(fields: &str) -> Sketch {
        let mut sketch = Sketch::default();
        for node in 1..=3 {
            sketch
                .step(node, "up", "")
                .detail("splices", json!([[0, 0, fields]]));
        }
        sketch
    }

    /// Begins a step, a millisecond after the last one. `kind` is a [`Kind`](crate::format::Kind)
    /// in lowercase, such as `op`, `timer`, `crash` or `up`.
    pub(super) fn step(&mut self, node: u32, kind: &str, label: &str) -> &mut Self {
        self.now += 1_000;
        self.head = self.events.len();
        let details = json!({"time": self.now, "changes": []});
        self.events
            .push(json!({"k": kind, "t": self.now, "n": node, "m": label, "d": details}));
        self.set("id", self.head)
    }

    /// Adds an effect, such as `write` or `set`, to the current step.
    pub(super) fn effect(&mut self, kind: &str, label: &str) -> &mut Self {
        let id = self.events.len();
        let node = &self.events[self.head]["n"];
        self.events
            .push(json!({"k": kind, "t": self.now, "n": node, "m": label}));
        self.set("id", id)
    }

    /// Sends a message from the current step. `message` is its label, which also serves as its full
    /// text unless you follow this with `.detail("whole", …)`.
    pub(super) fn send(&mut self, to: u32, message: &str) -> &mut Self {
        self.effect("send", message).set("to", to)
    }

    /// Begins a step that receives the last message.
    pub(super) fn deliver(&mut self) -> &mut Self {
        let id = self.last("send");
        let to = self.events[id]["to"].as_u64().unwrap();
        self.step(to as u32, "recv", "").set("id", id)
    }

    /// Loses the last message.
    pub(super) fn lose(&mut self) -> &mut Self {
        let id = self.last("send");
        self.effect("drop", "").set("id", id)
    }

    /// Answers the last call.
    pub(super) fn answer(&mut self, value: &str) -> &mut Self {
        let id = self.last("op");
        self.effect("ret", value).set("id", id)
    }

    /// Records a change in the current step. This doesn't update the node's `Debug` text, so "It
    /// had …" always shows the initial value.
    pub(super) fn change(&mut self, path: &str, was: &str, now: &str) -> &mut Self {
        self.events[self.head]["d"]["changes"]
            .as_array_mut()
            .unwrap()
            .push(json!({"path": path, "was": was, "now": now}));
        self
    }

    /// Sets a field of the last [`Event`](crate::format::Event), by its name in the JSON.
    pub(super) fn set(&mut self, name: &str, value: impl Into<Value>) -> &mut Self {
        self.events.last_mut().unwrap()[name] = value.into();
        self
    }

    /// Sets a field of the last event's [`Detail`](crate::format::Detail), such as `at` for its
    /// source line, or `name` for its file.
    pub(super) fn detail(&mut self, name: &str, value: impl Into<Value>) -> &mut Self {
        self.events.last_mut().unwrap()["d"][name] = value.into();
        self
    }

    /// Records that the current step passed the probes of these functions in the outline.
    pub(super) fn runs(&mut self, names: &[&str]) -> &mut Self {
        let index_of = |name: &&str| self.outline.iter().position(|other| other.name == *name);
        let indices: Vec<usize> = names.iter().map(|name| index_of(name).unwrap()).collect();
        let head = &self.events[self.head];
        let passed = json!([head["k"], {"time": head["t"], "node": head["n"]}, indices]);

        let probes = self.outline.iter();
        let probes = probes.map(|function| function.location(function.first_line));
        self.facts["probes"] = probes.collect();
        let mut all = self.facts["passed_probes"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        all.push(passed);
        self.facts["passed_probes"] = all.into();
        self
    }

    /// Returns the index of the last event of this kind.
    pub(super) fn last(&self, kind: &str) -> usize {
        self.events
            .iter()
            .rposition(|event| event["k"] == kind)
            .unwrap()
    }

    /// Builds the run. It fails at time `now`, with a violation that names all of its calls.
    pub(super) fn run(&self, message: &str) -> Run {
        let nodes = [1, 2, 3].map(|id| json!({"id": id, "name": format!("S{id}"), "role": ""}));
        let calls: Vec<&Value> = self
            .events
            .iter()
            .filter(|event| event["k"] == "op")
            .map(|call| &call["id"])
            .collect();
        let violation = json!({"t": self.now, "invariant": "I", "message": message, "nodes": [],
            "calls": calls});
        let file = json!({"v": 1, "lab": "", "title": "", "seed": self.seed, "kept": [],
            "nodes": nodes, "violation": violation, "events": self.events,
            "facts": self.facts.as_object().cloned().unwrap_or_default(), "outline": self.outline});
        Run::new(TraceFile::from_json(&file.to_string()).unwrap())
    }

    /// Returns the "Look at" entries as `sentence [location]`, one per line.
    /// Panics if an entry wouldn't fit in the terminal.
    pub(super) fn look_at(&self, message: &str) -> String {
        let opening = Opening::of(&self.run(message));
        let list = opening.look_at_text();
        assert!(
            list.lines().all(|line| line.chars().count() <= 76),
            "{list}"
        );
        let fits = |entry: &str| entry.lines().count() <= 2;
        assert!(list.split("\n  #").all(fits), "{list}");

        opening
            .look_at
            .iter()
            .map(|entry| format!("{} [{}]\n", entry.text, entry.place))
            .collect()
    }

    /// Returns the text of the replay, with every step shown.
    pub(super) fn replay(&self) -> String {
        let selection = Selection {
            whole: true,
            ..Selection::default()
        };
        Story::of(&self.run(""), None, &selection).text()
    }
}

#[track_caller]
pub(super) fn assert_contains(text: &str, needle: &str) {
    assert!(text.contains(needle), "{needle:?} is not in\n{text}");
}

#[track_caller]
pub(super) fn assert_omits(text: &str, needle: &str) {
    assert!(!text.contains(needle), "{needle:?} is in\n{text}");
}
