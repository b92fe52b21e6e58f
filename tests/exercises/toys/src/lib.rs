//! Toys: small systems that a reader plays with in the book. They use no reference solution, so they run in handouts too.
//!
//! Each node type compiles the whole simulator again. So a toy implements [`toy::Toy`] instead of `Node`, and the list below
//! joins all toys into one node type. `generals.rs` is the smallest example.

mod any;
pub mod setup;
pub mod toy;

mod billed_twice;
mod clocks;
mod detector;
mod duel;
mod first_attempts;
mod generals;
mod last_writer;
mod quorums;

any::toys! {
    Clocks: clocks::Process,
    Detector: detector::Role,
    Duel: duel::Member,
    Generals: generals::General,
    LastWriter: last_writer::Replica,
    Quorums: quorums::Role,

    ClosingTime: first_attempts::closing_time::Role,
    FirstCome: first_attempts::first_come::Registrar,
    GroupChat: first_attempts::group_chat::Phone,
    HeadCount: first_attempts::head_count::Door,
    MovingDay: first_attempts::moving_day::Role,
    OwnConsensus: first_attempts::own_consensus::Server,
    PriceTag: first_attempts::price_tag::Role,
    RollCall: first_attempts::roll_call::Server,
    TripDesk: first_attempts::trip_desk::Role,
    Understudy: first_attempts::understudy::Role,
    Vouchers: first_attempts::vouchers::Office,

    EarlyHandover: first_attempts::early_handover::Role,
    MissedDecision: first_attempts::missed_decision::Role,
    OldHandover: first_attempts::old_handover::Group,

    BilledTwice: billed_twice::Role,
}
