//! Plays the requests of `requests.txt` on a registry and writes down what it answers. The recorder plays them on a real
//! Consul, the test beside this file on ours.

use hash_ring_server::client::{Client, ClientError, Told};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The fields of an answer's head that a client may look at.
const FIELDS: [&str; 4] = [
    "allow",
    "content-security-policy",
    "x-consul-reason",
    "x-content-type-options",
];

/// What one run has of its own, and how the transcript names it.
#[derive(Default)]
struct Names {
    /// From the word in a request to the present value.
    now: BTreeMap<&'static str, String>,
    /// From a value in an answer to its word.
    known: BTreeMap<String, &'static str>,
}

impl Names {
    fn learn(&mut self, name: &'static str, value: &str) {
        self.now.insert(name, value.into());
        self.known.insert(value.into(), name);
    }

    fn fill(&self, line: &str) -> String {
        let fill = |line: String, (name, value): (&&str, &String)| line.replace(name, value);
        self.now.iter().fold(line.into(), fill)
    }

    fn plain_text(&self, text: &str) -> String {
        let plain = |text: String, (value, name): (&String, &&str)| text.replace(value, name);
        let text = self.known.iter().fold(text.to_string(), plain);
        match text.parse::<std::net::SocketAddr>() {
            Ok(_) => "{address}".into(),
            Err(_) => text,
        }
    }

    /// A body without what each run has of its own. Of an index it says only what its reader may rely on.
    fn plain(&self, value: &Value) -> Value {
        match value {
            Value::String(text) => json!(self.plain_text(text)),
            Value::Array(list) => {
                let mut list: Vec<Value> = list.iter().map(|value| self.plain(value)).collect();
                // Instances come in any order, and an agent's checks of one, too.
                let id = |value: &Value| {
                    let local = value["CreateIndex"] == 0;
                    let check = if local {
                        value["CheckID"].as_str()
                    } else {
                        None
                    };
                    let id = value["Service"]["ID"].as_str().or(check);
                    id.unwrap_or_default().to_string()
                };
                list.sort_by_cached_key(id);
                Value::Array(list)
            }
            Value::Object(object) => {
                let changed = object.get("ModifyIndex") != object.get("CreateIndex");
                // Consul's agents speak to each other at any free port.
                let member = object.contains_key("DelegateCur");
                let itself = object.get("Service").is_some_and(|name| name == "consul");
                let tags = object.contains_key("role");
                let pairs = object.iter().map(|(key, value)| {
                    let plain = match (key.as_str(), value.as_u64()) {
                        ("Port", _) if member || itself => json!("{port}"),
                        ("port", _) if tags => json!("{port}"),
                        ("CreateIndex" | "ModifyIndex", Some(0)) => json!(0),
                        ("CreateIndex", Some(_)) => json!("{created}"),
                        ("ModifyIndex", Some(_)) if changed => json!("{changed}"),
                        ("ModifyIndex", Some(_)) => json!("{created}"),
                        _ => self.plain(value),
                    };
                    (key.clone(), plain)
                });
                Value::Object(pairs.collect())
            }
            other => other.clone(),
        }
    }

    /// What later requests and answers may speak of.
    fn learn_from(&mut self, request: &str, told: &Told, body: &Value) {
        if let Some(index) = told.index {
            self.now.insert("{index}", index.to_string());
        }
        if let Some(hash) = told.field("x-consul-contenthash") {
            self.learn("{hash}", hash);
        }
        if let Some(index) = body[0]["ModifyIndex"].as_u64() {
            self.now.insert("{modify}", index.to_string());
        }
        if let (true, Some(id)) = (request.contains("session/create"), body["ID"].as_str()) {
            self.learn("{session}", id);
        }
    }
}

/// Plays all requests; the answers in order, one object each.
pub async fn play(address: &str, requests: &str) -> Result<Vec<Value>, ClientError> {
    let (mut client, mut beside) = (Client::new(address), Client::new(address));
    let mut names = Names::default();
    let told = client.ask("GET", "/v1/agent/self", "").await?;
    let me: Value = serde_json::from_slice(&told.body).unwrap_or_default();
    for (name, key) in [("{node}", "NodeName"), ("{node-id}", "NodeID")] {
        names.learn(name, me["Config"][key].as_str().unwrap_or_default());
    }
    let lines = requests.lines().map(str::trim);
    let mut lines = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    let mut recorded = Vec::new();
    while let Some(line) = lines.next() {
        match line.strip_prefix("& ") {
            None => {
                let told = ask(&mut client, &names.fill(line)).await?;
                recorded.push(write_down(&mut names, line, &told));
            }
            Some(first) => {
                let second = lines.next().unwrap_or_default();
                let (one, other) = (names.fill(first), names.fill(second));
                let (one, other) = tokio::join!(ask(&mut beside, &one), ask(&mut client, &other));
                recorded.push(write_down(&mut names, line, &one?));
                recorded.push(write_down(&mut names, second, &other?));
            }
        }
    }
    Ok(recorded)
}

async fn ask(client: &mut Client, line: &str) -> Result<Told, ClientError> {
    let mut words = line.splitn(3, ' ');
    let mut word = || words.next().unwrap_or_default().to_string();
    let (method, target, body) = (word(), word(), word());
    client.ask(&method, &target, body).await
}

fn write_down(names: &mut Names, line: &str, told: &Told) -> Value {
    let body = serde_json::from_slice(&told.body).unwrap_or(Value::String(told.text()));
    let seen = names.now.get("{index}").cloned();
    names.learn_from(line, told, &body);
    let mut body = names.plain(&body);
    if line.contains("agent/self") {
        // Hundreds of settings that no client looks at.
        body = json!({ "Config": body["Config"], "Member": body["Member"] });
    }
    let mut fields: BTreeMap<&str, Value> = FIELDS
        .iter()
        .filter_map(|name| Some((*name, json!(names.plain_text(told.field(name)?)))))
        .collect();
    if !told.body.is_empty() {
        let kind = told.field("content-type").unwrap_or_default();
        let kind = kind.split(';').next().unwrap_or_default();
        fields.insert("content-type", json!(kind));
    }
    if told.field("x-consul-contenthash").is_some() {
        fields.insert("x-consul-contenthash", json!("{hash}"));
    }
    if let Some(index) = told.index {
        // Of a query that waited: whether something had changed.
        let news = line.contains("index={index}") && seen != Some(index.to_string());
        let word = if news { "{newer}" } else { "{index}" };
        fields.insert("x-consul-index", json!(word));
    }
    json!({ "request": line, "status": told.status, "head": fields, "body": body })
}
