//! The schema that filters are checked against: the fields in each endpoint's response that a
//! filter can use, and their types.

/// The type of a JSON value.
#[derive(PartialEq, Debug)]
pub enum Shape {
    String,
    /// An integer.
    Number,
    Bool,
    /// A list of strings.
    Strings,
    /// An object with arbitrary keys, whose values all have this shape.
    Map(&'static Shape),
    /// A list of objects that have this shape.
    List(&'static Shape),
    /// An object with these fields.
    Object(&'static [(&'static str, Shape)]),
}

impl Shape {
    /// Returns the shape of the field that `selector` names, if there is one. A list doesn't use up
    /// a part of the selector, so `Checks.Status` is the `Status` of each check.
    pub fn select(&self, selector: &[String]) -> Option<&Shape> {
        let Some((name, rest)) = selector.split_first() else {
            return Some(self);
        };
        match self {
            Shape::Map(element) => element.select(rest),
            Shape::List(element) => element.select(selector),
            Shape::Object(fields) => {
                let field = fields.iter().find(|(field, _)| field == name);
                field.and_then(|(_, shape)| shape.select(rest))
            }
            Shape::String | Shape::Number | Shape::Bool | Shape::Strings => None,
        }
    }
}

const WEIGHTS: Shape = Shape::Object(&[("Passing", Shape::Number), ("Warning", Shape::Number)]);
const TAGGED_ADDRESSES: Shape = Shape::Map(&Shape::Object(&[
    ("Address", Shape::String),
    ("Port", Shape::Number),
]));
const STRING_MAP: Shape = Shape::Map(&Shape::String);

const NODE: Shape = Shape::Object(&[
    ("ID", Shape::String),
    ("Node", Shape::String),
    ("Address", Shape::String),
    ("Datacenter", Shape::String),
    ("TaggedAddresses", STRING_MAP),
    ("Meta", STRING_MAP),
]);

const SERVICE: Shape = Shape::Object(&[
    ("Kind", Shape::String),
    ("ID", Shape::String),
    ("Service", Shape::String),
    ("Tags", Shape::Strings),
    ("Address", Shape::String),
    ("TaggedAddresses", TAGGED_ADDRESSES),
    ("Meta", STRING_MAP),
    ("Port", Shape::Number),
    ("SocketPath", Shape::String),
    ("Weights", WEIGHTS),
    ("EnableTagOverride", Shape::Bool),
]);

const CHECK: Shape = Shape::Object(&[
    ("Node", Shape::String),
    ("CheckID", Shape::String),
    ("Name", Shape::String),
    ("Status", Shape::String),
    ("Notes", Shape::String),
    ("Output", Shape::String),
    ("ServiceID", Shape::String),
    ("ServiceName", Shape::String),
    ("ServiceTags", Shape::Strings),
    ("Type", Shape::String),
    ("Interval", Shape::String),
    ("Timeout", Shape::String),
    ("ExposedPort", Shape::Number),
]);

const INSTANCE: Shape = Shape::Object(&[
    ("Node", NODE),
    ("Service", SERVICE),
    ("Checks", Shape::List(&CHECK)),
]);

const CATALOG_SERVICE: Shape = Shape::Object(&[
    ("ID", Shape::String),
    ("Node", Shape::String),
    ("Address", Shape::String),
    ("Datacenter", Shape::String),
    ("TaggedAddresses", STRING_MAP),
    ("NodeMeta", STRING_MAP),
    ("ServiceKind", Shape::String),
    ("ServiceID", Shape::String),
    ("ServiceName", Shape::String),
    ("ServiceTags", Shape::Strings),
    ("ServiceAddress", Shape::String),
    ("ServiceTaggedAddresses", TAGGED_ADDRESSES),
    ("ServiceWeights", WEIGHTS),
    ("ServiceMeta", STRING_MAP),
    ("ServicePort", Shape::Number),
    ("ServiceSocketPath", Shape::String),
    ("ServiceEnableTagOverride", Shape::Bool),
]);

/// The paths after `/v1/` that support filters, and the shape of the elements that each returns.
const ENDPOINTS: [(&str, &Shape); 10] = [
    ("agent/services", &SERVICE),
    ("agent/checks", &CHECK),
    ("catalog/nodes", &NODE),
    ("catalog/service/", &CATALOG_SERVICE),
    ("catalog/node/", &SERVICE),
    ("catalog/node-services/", &SERVICE),
    ("health/service/", &INSTANCE),
    ("health/checks/", &CHECK),
    ("health/node/", &CHECK),
    ("health/state/", &CHECK),
];

/// Returns the shape of the elements in a response from `path`, or `None` if they can't be
/// filtered.
pub fn element_shape(path: &str) -> Option<&'static Shape> {
    ENDPOINTS
        .iter()
        .find(|(prefix, _)| path.starts_with(prefix))
        .map(|(_, shape)| *shape)
}
