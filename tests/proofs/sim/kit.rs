//! The kit's own tests, as one program: what they have in common, the simulator of each toy, is compiled once.

mod assumptions;
mod consistency_page;
mod debugger;
mod explored_answers;
mod explorer;
mod explorer_agrees;
mod faults;
mod guards;
mod in_flight;
mod interactive;
mod judge;
mod liars;
mod listed_faults;
mod opening;
mod own_traits;
mod progress;
mod protocols;
mod reports;
mod runs;
mod search;
mod settings;
mod shrinking;
mod stops;
mod stories;
mod success;
mod swarm_testing;
mod timers;
mod useless_settings;
mod toys {
    pub mod beliefs;
    pub mod commit;
    pub mod election;
    pub mod frail;
    pub mod highest;
    pub mod jugs;
    pub mod lease;
    pub mod odd;
    pub mod quirky;
    pub mod register;
    pub mod stage;
}

use toys::*;
