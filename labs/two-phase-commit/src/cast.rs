//! A simulated node that plays one of this lab's roles. Provided.

use crate::client::Client;
use crate::config::{CoordinatorConfig, ParticipantConfig};
use crate::database::{Database, DatabaseConfig};
use crate::driver::{Driver, DriverConfig};
use crate::message::{Msg, Op, Ret, Timer};
use crate::view::View;
use crate::{Coordinator, Participant};

node::cast! {
    /// A node of the simulation.
    pub enum Cast {
        type Msg = Msg;
        type Timer = Timer;
        type Op = Op;
        type Ret = Ret;
        type View = View;
    }
    /// The role of a node, with its configuration.
    pub enum CastConfig;

    /// A coordinator (stage 2).
    Coordinator(Coordinator) { config: CoordinatorConfig, view: View::Coordinator }
    /// A bank (stage 1). In a simulation, other nodes send it their requests as messages.
    Participant(Participant) {
        config: ParticipantConfig,
        view: View::Participant,
        op: |_| Err(Ret::NotHere),
        ret: |_| Ret::NotHere,
    }
    /// A node that sends whatever it's told to.
    Client(Client) { view: |()| View::Client }
    /// A driver in front of a database (stage 5).
    Driver(Driver) { config: DriverConfig, view: View::Driver }
    /// A simulated database (stage 5).
    Database(Database) { config: DatabaseConfig, view: View::Database }
}
