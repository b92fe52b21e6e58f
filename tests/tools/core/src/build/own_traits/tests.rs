use super::*;
use std::path::PathBuf;

fn sources(text: &str) -> Sources {
    Sources::from([(PathBuf::from("src/view.rs"), text.to_string())])
}

fn derived(learner: &str, reference: &str) -> Option<String> {
    let derived = with_derives(&sources(learner), &sources(reference))?;
    derived.into_values().next()
}

const VIEW: &str = "/// A lease.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub struct LeaseView { pub token: u64 }
";

#[test]
fn a_handwritten_impl_is_replaced_with_the_derive() {
    let learner = "#[derive(Clone, Eq, Hash, Serialize)]
pub struct LeaseView { pub token: u64 }
// impl PartialEq for LeaseView
impl std::cmp::PartialEq for LeaseView { fn eq(&self, _: &Self) -> bool { true } }
";
    let expected = "#[derive(::core::cmp::PartialEq)] #[derive(Clone, Eq, Hash, Serialize)]
pub struct LeaseView { pub token: u64 }
// impl PartialEq for LeaseView
#[cfg(any())] impl std::cmp::PartialEq for LeaseView { fn eq(&self, _: &Self) -> bool { true } }
";
    assert_eq!(derived(learner, VIEW).as_deref(), Some(expected));
    assert_eq!(derived(VIEW, VIEW), None);
}

#[test]
fn a_derive_is_restored_inside_a_macro() {
    let provided = "macro_rules! bytes { ($name:ident) => {
            #[derive(PartialEq, Ord)] pub struct $name(Arc<[u8]>);
            impl fmt::Debug for $name { }
        } }";
    let learner = provided
        .replace("PartialEq, ", "")
        .replace("impl fmt", "impl PartialEq<$name> for $name { } impl fmt");
    let text = derived(&learner, provided).unwrap();
    assert!(
        text.contains("#[cfg(any())] impl PartialEq<$name> for $name"),
        "{text}"
    );
    assert!(text.contains("#[derive(::core::cmp::PartialEq)] #[derive(Ord)] pub struct"));
}

#[test]
fn types_with_the_same_name_are_handled_separately() {
    let both =
        |text: &str| Sources::from(["src/a.rs", "src/b.rs"].map(|path| (path.into(), text.into())));
    let learner = both("enum Op {} impl Ord for Op {}");
    let expected = both("#[derive(::core::cmp::Ord)] enum Op {} #[cfg(any())] impl Ord for Op {}");
    assert_eq!(
        with_derives(&learner, &both("#[derive(Ord)] enum Op {}")),
        Some(expected)
    );
}

#[test]
fn impls_that_cannot_affect_a_test_are_kept() {
    // This covers a node's state, a comparison with another type, the learner's own type, and
    // `Debug`.
    let state =
        "#[derive(Clone, PartialEq, Eq, Hash)]\npub struct Table { leases: Map, pub n: u8 }\n";
    let own = "#[derive(Clone)] pub struct Table { leases: Map }\nimpl Hash for Table { }\n";
    assert_eq!(derived(own, state), None);
    let more = "impl PartialEq<u64> for LeaseView { }\nstruct Mine;\nimpl PartialEq for Mine { }\n\
                impl fmt::Debug for LeaseView { }\n";
    assert_eq!(derived(&format!("{VIEW}{more}"), VIEW), None);
}

#[test]
fn an_impl_is_found_through_aliases() {
    for head in [
        "use std::cmp::PartialEq as Same; impl Same for LeaseView",
        "use std::{cmp::{PartialEq as A}}; use A as B; impl B<Self> for LeaseView",
        "use crate::Shared; impl Shared for LeaseView",
        "type View = LeaseView; impl PartialEq<LeaseView> for View",
        "use LeaseView as View; impl crate::Shared\r\n\tfor\tView\nwhere\nu8: Eq",
    ] {
        let mut learner = sources(&format!("pub struct LeaseView;\n{head} {{}}"));
        learner.insert(
            "src/lib.rs".into(),
            "pub use std::cmp::PartialEq as Shared;".into(),
        );
        let derived = with_derives(&learner, &sources(VIEW)).expect(head);
        let text = &derived[Path::new("src/view.rs")];
        assert!(text.contains("#[cfg(any())] impl"), "{text}");
    }
}
