//! For each challenge, a tempting design that breaks one of its promises. Handouts have these files, so none shows a fix.

pub mod closing_time;
pub mod first_come;
pub mod group_chat;
pub mod head_count;
pub mod moving_day;
pub mod own_consensus;
pub mod price_tag;
pub mod roll_call;
pub mod trip_desk;
pub mod understudy;
pub mod vouchers;
