//! The capstone's simulated world: the shop's processes, and six services built from the code of
//! six labs.
//!
//! Each shop process is a simulated node that owns a tokio runtime with a paused clock. A handler
//! advances that clock, delivers its input, and runs the tasks until they're all waiting. That's
//! why seeds, shrinking and replay work as they do in every lab. Exhaustive search doesn't, because
//! a runtime can't be cloned.
//!
//! **The path of one call.** A task calls `store.get(..)` (`client.rs`). Its process sends the
//! [`Call`] as a message (`process.rs`). The service's front receives it (`service.rs`), and hands
//! it to the lab's core (`service/`). Where the call takes effect, the node announces that, and the
//! [`History`] records it (`watch.rs`). Then the answer travels back.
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
