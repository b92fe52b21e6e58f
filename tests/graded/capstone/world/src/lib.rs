//! The simulated world of the capstone: processes of the shop, and the six services on the cores of the six labs.
//!
//! **Idea.** A process of the shop is a node of the simulator that owns a tokio runtime whose clock stands still. Each
//! handler moves that clock, delivers its input, and runs the tasks until all of them wait. So seeds, shrinking and replay
//! work as in every lab. Exhaustive search does not, because a runtime cannot be copied.
//!
//! **The path of one call.** A task calls `store.get(..)` (`client.rs`). Its process sends the [`Call`] as a message
//! (`process.rs`). The service's front receives it (`service.rs`), and hands it to the lab's core (`service/`). Where the call
//! takes effect, the node announces that, and the [`History`] records it (`watch.rs`). Then the answer travels back.
//!
//! | file | what is there |
//! |---|---|
//! | `world.rs` | [`World`]: which shops and services there are, and the random runs |
//! | `run.rs`, `trap.rs` | [`Run`]: a scripted run; [`Trap`]: a fault at the n-th call, which can last |
//! | `limits.rs` | the clocks, the timeout of a call and the log's offsets: as usual, or at the limits that the traits allow |
//! | `history.rs`, `watch.rs` | [`History`]: what a judge reads; the checker that writes it |
//! | `call.rs`, `message.rs`, `address.rs` | what the nodes exchange, and where they are |
//! | `machine.rs` | [`Machine`]: the one node type, which plays any part |
//! | `process.rs`, `client.rs`, `runtime.rs` | a process of the shop, its implementation of the traits, and its tokio runtime |
//! | `service.rs`, `service/`, `balancer.rs` | the six services, and the load balancer |
//! | `draw.rs`, `draw/` | the trace of a run: one lane for each shop and each service |

mod address;
mod balancer;
mod call;
mod client;
mod draw;
mod history;
mod limits;
mod machine;
mod message;
mod process;
mod run;
mod runtime;
mod service;
mod trap;
mod watch;
mod world;

pub use address::{BALANCER, Service, TESTER, shop};
pub use call::{Call, CallId, Reply};
pub use history::{Asked, Effect, History, Sent};
pub use machine::Machine;
pub use message::{Op, Ret};
pub use run::Run;
pub use trap::{Calls, Fault, Outage, Trap};
pub use watch::Judge;
pub use world::{Trouble, World};
