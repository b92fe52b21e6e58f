//! Vouchers: offices give away numbered vouchers, and no voucher twice.

use node::Addr;
use serde::{Deserialize, Serialize};

/// What every office knows from the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// All offices, this one included, in the same order everywhere.
    pub offices: Vec<Addr>,
    /// The vouchers have the numbers from 0 up to, but not including, this one.
    pub vouchers: u32,
}

/// What a customer asks an office.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    /// Asks for a voucher. A customer can ask several times, but always at the same office, and always gets the same answer.
    Take {
        /// The customer's id.
        customer: u64,
    },
}

/// What the office answers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    /// This voucher belongs to the customer, and to no other.
    Voucher(u32),
    /// Every voucher belongs to another customer.
    NoneLeft,
    /// The customer retries. This promises nothing.
    TryAgain,
}
