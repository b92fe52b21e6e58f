//! The nodes of the world, and their addresses.

use node::Addr;
use serde::{Deserialize, Serialize};

/// The load balancer. It picks a passing shop from a hash ring, by the request's show or, for
/// `Request::Pay`, by the order's ID.
pub const BALANCER: Addr = Addr(0);

/// The process from which a script calls the services.
pub const TESTER: Addr = Addr(9);

/// The address of the process `shop-<number>`; the first has the number 1.
pub const fn shop(number: u32) -> Addr {
    assert!(0 < number && number < TESTER.0, "shops are numbered from 1 to 8");
    Addr(number)
}

pub(crate) fn is_shop(addr: Addr) -> bool {
    BALANCER < addr && addr < TESTER
}

/// One of the six services.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Service {
    /// Three servers of the Raft lab.
    Store = 1,
    /// A coordinator and two banks of the two-phase commit lab.
    Ledger,
    /// A server of the lock lab.
    Locks,
    /// Three replicas and a controller of the message-log lab.
    Log,
    /// A store of the cache lab.
    Cache,
    /// A catalog of the hash-ring lab. A world that has it also has the [`BALANCER`].
    Registry,
}

impl Service {
    /// All six.
    pub const ALL: [Service; 6] = [
        Service::Store,
        Service::Ledger,
        Service::Locks,
        Service::Log,
        Service::Cache,
        Service::Registry,
    ];

    /// Returns the service's *front*, the node that receives its calls. A trace doesn't show the
    /// service's other nodes.
    pub const fn front(self) -> Addr {
        Addr(10 * self as u32)
    }

    /// Returns one of the nodes behind the front. They're numbered from 1.
    pub(crate) const fn inner(self, number: u32) -> Addr {
        Addr(self.front().0 + number)
    }

    /// The replicas of the store or of the log.
    pub(crate) fn replicas(self) -> [Addr; 3] {
        [1, 2, 3].map(|number| self.inner(number))
    }

    /// The service to which a node belongs.
    pub(crate) fn of(addr: Addr) -> Option<Service> {
        let has = |service: &Service| *service as u32 == addr.0 / 10;
        Service::ALL.into_iter().find(has)
    }

    /// Returns the name of the service's lane in a trace.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Service::Store => "store",
            Service::Ledger => "ledger",
            Service::Locks => "lock service",
            Service::Log => "log",
            Service::Cache => "cache",
            Service::Registry => "registry",
        }
    }
}
