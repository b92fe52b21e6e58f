//! Parses the method, path, query string and body of an HTTP request into a [`Request`].
//!
//! Paths under `/v1/kv/` accept several methods, and are handled by [`kv`]. All the others are
//! listed in [`ROUTES`].

mod session;
mod specs;

use super::fields::Fields;
use super::query::Query;
use super::refused::Refused;
use super::request::{KvRead, KvWhen, OfAgent, Request, Status, parse_status};
use percent_encoding::percent_decode_str;
pub use session::NODE_CHECK;
use session::session_spec;
use specs::{registration, standalone_check};

/// The maximum size of a key's value, in bytes.
pub const MAX_VALUE: usize = 512 << 10;
/// The maximum size of any other request body, in bytes.
pub const MAX_BODY: usize = 1 << 20;
/// The maximum length of a key, name or ID, in bytes.
pub const MAX_NAME: usize = 1024;

type Decoded = Result<Request, Refused>;
type Decoder = fn(RouteArgs<'_>) -> Decoded;

/// Returns the maximum size of a request body for `path`, in bytes.
pub fn longest_body(path: &str) -> usize {
    if path.starts_with("/v1/kv/") {
        MAX_VALUE
    } else {
        MAX_BODY
    }
}

/// Decodes a request. `path` and `query` are still percent-encoded.
pub fn decode(method: &str, path: &str, query: &str, body: &[u8]) -> Result<Request, Refused> {
    decode_parsed(method, path, &Query::parse(query)?, body)
}

/// Decodes a blocking query as if its client hadn't seen any state, so that it won't wait.
pub fn decode_without_waiting(path: &str, query: &str) -> Result<Request, Refused> {
    let mut query = Query::parse(query)?;
    query.remove("index");
    query.remove("hash");
    decode_parsed("GET", path, &query, &[])
}

fn decode_parsed(method: &str, path: &str, query: &Query, body: &[u8]) -> Decoded {
    let rest = path
        .strip_prefix("/v1/")
        .ok_or_else(|| unknown_path(path))?;
    if let Some(key) = rest.strip_prefix("kv/") {
        return kv(method, decode_name(key)?, query, body);
    }

    // Only the last part of a path is a name, and it may contain slashes.
    let (route, suffix) = find_route(rest).ok_or_else(|| unknown_path(path))?;
    let id = decode_name(suffix)?;
    let is_get_route = route.method == "GET";
    let allowed = if is_get_route {
        "OPTIONS,GET"
    } else {
        "OPTIONS,PUT"
    };
    match method {
        "OPTIONS" => return Ok(Request::Methods(allowed)),
        "HEAD" if is_get_route => {}
        _ if method == route.method => {}
        _ => return Err(Refused::method(method, allowed)),
    }

    if !route.required_name.is_empty() && id.is_empty() {
        return Err(Refused::bad(format!("Missing {}", route.required_name)));
    }
    let args = RouteArgs { id, query, body };
    (route.decode)(args)
}

/// What a route's decoder gets to see of a request.
struct RouteArgs<'a> {
    /// The name that follows the route's path, percent-decoded.
    id: String,
    query: &'a Query,
    body: &'a [u8],
}

/// A path that the server supports.
struct Route {
    method: &'static str,
    /// The path after `/v1/`. If it ends with a slash, a name follows.
    path: &'static str,
    /// What to call that name in the error if it's missing. Empty if no name is required.
    required_name: &'static str,
    decode: Decoder,
}

const fn get(path: &'static str, required_name: &'static str, decode: Decoder) -> Route {
    Route {
        method: "GET",
        path,
        required_name,
        decode,
    }
}

const fn put(path: &'static str, required_name: &'static str, decode: Decoder) -> Route {
    Route {
        method: "PUT",
        path,
        required_name,
        decode,
    }
}

/// The first match wins, so a path has to come before any path that's a prefix of it.
const ROUTES: [Route; 35] = [
    get("agent/self", "", |_| Ok(Request::Agent)),
    get("agent/members", "", |_| Ok(Request::Members)),
    get("agent/services", "", |_| Ok(Request::AgentServices)),
    get("agent/checks", "", |_| Ok(Request::AgentChecks)),
    put("agent/maintenance", "", |args| {
        maintenance(None, args.query)
    }),
    put("agent/service/register", "", |args| {
        let replace = matches!(
            args.query.text("replace-existing-checks"),
            Some("" | "true")
        );
        registration(&mut Fields::parse(args.body)?, replace)
    }),
    put("agent/service/deregister/", "", |args| {
        Ok(Request::Deregister(args.id))
    }),
    put("agent/service/maintenance/", "service ID", |args| {
        maintenance(Some(args.id), args.query)
    }),
    get("agent/service/", "service ID", |args| {
        Ok(Request::AgentService {
            id: args.id,
            hash: args.query.text("hash").unwrap_or_default().into(),
            wait: args.query.blocking()?.wait,
        })
    }),
    get("agent/health/service/id/", "serviceID", |args| {
        agent_health(OfAgent::Instance(args.id), args.query)
    }),
    get("agent/health/service/name/", "service Name", |args| {
        agent_health(OfAgent::Service(args.id), args.query)
    }),
    put("agent/check/register", "", |args| {
        standalone_check(&mut Fields::parse(args.body)?)
    }),
    put("agent/check/deregister/", "", |args| {
        Ok(Request::CheckDeregister(args.id))
    }),
    put("agent/check/pass/", "", |args| {
        Ok(check_report(args, Status::Passing))
    }),
    put("agent/check/warn/", "", |args| {
        Ok(check_report(args, Status::Warning))
    }),
    put("agent/check/fail/", "", |args| {
        Ok(check_report(args, Status::Critical))
    }),
    put("agent/check/update/", "", |args| check_update(&args)),
    get("catalog/datacenters", "", |_| Ok(Request::Datacenters)),
    get("catalog/nodes", "", |args| {
        Ok(Request::Nodes(args.query.blocking()?))
    }),
    get("catalog/services", "", |args| {
        Ok(Request::Services(args.query.blocking()?))
    }),
    get("catalog/service/", "service name", |args| {
        Ok(Request::Service {
            name: args.id,
            tags: args.query.texts("tag"),
            blocking: args.query.blocking()?,
        })
    }),
    get("catalog/node/", "node name", |args| {
        Ok(Request::NodeServices {
            node: args.id,
            list: false,
            blocking: args.query.blocking()?,
        })
    }),
    get("catalog/node-services/", "node name", |args| {
        Ok(Request::NodeServices {
            node: args.id,
            list: true,
            blocking: args.query.blocking()?,
        })
    }),
    get("health/service/", "service name", |args| {
        Ok(Request::Health {
            name: args.id,
            passing: args.query.flag("passing")?,
            tags: args.query.texts("tag"),
            blocking: args.query.blocking()?,
        })
    }),
    get("health/checks/", "service name", |args| {
        Ok(Request::HealthChecks {
            name: args.id,
            blocking: args.query.blocking()?,
        })
    }),
    get("health/node/", "node name", |args| {
        Ok(Request::NodeChecks(args.id, args.query.blocking()?))
    }),
    get("health/state/", "check state", |args| {
        let state = match args.id.as_str() {
            "any" => None,
            word => Some(parse_status(word).ok_or_else(|| {
                Refused::bad(format!(
                    "a state is any, passing, warning or critical, not {word:?}"
                ))
            })?),
        };
        Ok(Request::ChecksInState(state, args.query.blocking()?))
    }),
    get("status/leader", "", |_| Ok(Request::Leader)),
    get("status/peers", "", |_| Ok(Request::Peers)),
    put("session/create", "", |args| {
        session_spec(&mut Fields::parse(args.body)?).map(Request::SessionCreate)
    }),
    put("session/renew/", "session", |args| {
        Ok(Request::SessionRenew(args.id))
    }),
    put("session/destroy/", "session", |args| {
        Ok(Request::SessionDestroy(args.id))
    }),
    get("session/info/", "session", |args| {
        Ok(Request::SessionInfo(args.id, args.query.blocking()?))
    }),
    get("session/node/", "node name", |args| {
        Ok(Request::NodeSessions(args.id, args.query.blocking()?))
    }),
    get("session/list", "", |args| {
        Ok(Request::SessionList(args.query.blocking()?))
    }),
];

/// Returns the route that matches `path`, and the rest of the path.
fn find_route(path: &str) -> Option<(&'static Route, &str)> {
    ROUTES.iter().find_map(|route| {
        let rest = path.strip_prefix(route.path)?;
        let takes_name = route.path.ends_with('/');
        (takes_name || rest.is_empty()).then_some((route, rest))
    })
}

fn unknown_path(path: &str) -> Refused {
    Refused::unknown(format!("nothing is served at {path}"))
}

fn decode_name(encoded: &str) -> Result<String, Refused> {
    let decoded = percent_decode_str(encoded)
        .decode_utf8()
        .map_err(|_| Refused::bad("a name in the path is no UTF-8"))?;
    if decoded.len() > MAX_NAME {
        return Err(Refused::bad(format!(
            "a name is longer than {MAX_NAME} bytes"
        )));
    }
    Ok(decoded.into_owned())
}

fn maintenance(service: Option<String>, query: &Query) -> Decoded {
    let enable = match query.text("enable") {
        None => return Err(Refused::bad("Missing value for enable")),
        Some("") => return Err(Refused::bad("Invalid value for enable: \"\"")),
        Some(_) => query.flag("enable")?,
    };

    let scope = if service.is_some() { "service" } else { "node" };
    let reason = match query.text("reason").unwrap_or_default() {
        "" => format!(
            "Maintenance mode is enabled for this {scope}, but no reason was provided. This is a \
             default message."
        ),
        reason => reason.into(),
    };
    Ok(Request::Maintenance {
        service,
        reason: enable.then_some(reason),
    })
}

fn agent_health(of: OfAgent, query: &Query) -> Decoded {
    let text = query.text("format") == Some("text");
    Ok(Request::AgentHealth { of, text })
}

fn check_report(args: RouteArgs<'_>, status: Status) -> Request {
    Request::Check {
        id: args.id,
        status,
        output: args.query.text("note").unwrap_or_default().into(),
    }
}

fn check_update(args: &RouteArgs<'_>) -> Decoded {
    let mut fields = Fields::parse(args.body)?;
    let word = fields.text("Status")?;
    let output = fields.text("Output")?;
    fields.finish()?;

    let status = parse_status(&word).ok_or_else(|| {
        Refused::bad(format!(
            "Invalid check status: '{word}'; it is passing, warning or critical"
        ))
    })?;
    Ok(Request::Check {
        id: args.id.clone(),
        status,
        output,
    })
}

fn kv(method: &str, key: String, query: &Query, body: &[u8]) -> Decoded {
    match method {
        "GET" | "HEAD" => kv_get(key, query),
        "PUT" => kv_put(key, query, body),
        "DELETE" => kv_delete(key, query),
        "OPTIONS" => Ok(Request::Methods("OPTIONS,GET,PUT,DELETE")),
        other => Err(Refused::method(other, "OPTIONS,GET,PUT,DELETE")),
    }
}

fn kv_delete(key: String, query: &Query) -> Decoded {
    let recurse = query.has("recurse");
    let cas = query.number("cas")?;
    if recurse && cas.is_some() {
        return Err(Refused::bad("Conflicting flags: recurse and cas"));
    }
    if key.is_empty() && !recurse {
        return Err(Refused::bad("Missing key name"));
    }
    Ok(Request::KvDelete { key, recurse, cas })
}

fn kv_get(key: String, query: &Query) -> Decoded {
    let read = if query.has("keys") {
        // Consul accepts this misspelling too.
        let separator = query.text("separator").or(query.text("seperator"));
        KvRead::Keys(separator.unwrap_or_default().into())
    } else if query.has("recurse") {
        KvRead::Recurse
    } else if query.has("raw") {
        KvRead::Raw
    } else {
        KvRead::Entry
    };

    if key.is_empty() && matches!(read, KvRead::Raw | KvRead::Entry) {
        return Err(Refused::bad("Missing key name"));
    }
    Ok(Request::KvGet {
        key,
        read,
        blocking: query.blocking()?,
    })
}

fn kv_put(key: String, query: &Query, body: &[u8]) -> Decoded {
    if key.is_empty() {
        return Err(Refused::bad("Missing key name"));
    }

    let conditions: Vec<&str> = ["cas", "acquire", "release"]
        .into_iter()
        .filter(|name| query.has(name))
        .collect();
    let when = match conditions[..] {
        [] => KvWhen::Always,
        ["cas"] => KvWhen::Unchanged(query.number("cas")?.unwrap_or(0)),
        ["acquire"] => KvWhen::Acquire(query.text("acquire").unwrap_or_default().into()),
        ["release"] => KvWhen::Release(query.text("release").unwrap_or_default().into()),
        _ => {
            return Err(Refused::bad(format!(
                "Conflicting flags: {}",
                conditions.join(" and ")
            )));
        }
    };

    let flags = query.number("flags")?.unwrap_or(0);
    Ok(Request::KvPut {
        key,
        value: body.to_vec(),
        flags,
        when,
    })
}
