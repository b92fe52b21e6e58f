//! The [`cast!`](crate::cast!) macro, which combines several node types into one.
//!
//! A simulation runs nodes of a single type, but a lab has several, such as a server and a client.
//! The macro wraps them in an enum, the *cast*, with one variant for each role. A node's
//! configuration says which role it plays. The items in this module support the generated code.

use crate::driver::{Input, observer};
use crate::{Answer, Ctx, Node, Role};

/// A node type that plays a role in the cast `C`. [`cast!`](crate::cast!) implements it.
pub trait Member<C: Node>: Node<Msg = C::Msg, Timer = C::Timer> {
    /// Extracts this role's configuration from the cast's.
    ///
    /// # Panics
    /// Panics if `config` belongs to another role.
    fn config(config: &C::Config) -> &Self::Config;
    /// Converts a client's operation for this role. If the role doesn't support it, the error is
    /// the response to send instead.
    fn op(op: C::Op) -> Result<Self::Op, C::Ret>;
    /// Converts this role's response to the cast's response type.
    fn ret(ret: Self::Ret) -> C::Ret;
}

fn role<C: Node, N: Member<C>>() -> Role<C, N> {
    Role {
        dir: "",
        cfg: N::config,
        msg: |msg| msg,
        timer: |timer| timer,
    }
}

/// Boots a member.
pub fn boot<C: Node, N: Member<C>>(cx: &mut Ctx<'_, C>) -> N {
    cx.scope_boot(&role())
}

/// Runs a member's handler for `input`. Its responses go straight to the clients and keep their
/// order among its other effects, so a crash can happen between a response and a later sync.
pub fn run<C: Node, N: Member<C>>(
    cx: &mut Ctx<'_, C>,
    node: &mut N,
    input: Input<N::Msg, N::Timer, N::Op>,
) {
    let role = role::<C, N>();
    let cfg = (role.cfg)(cx.cfg());
    let forward = |answer: Answer<N::Ret>| Some(N::ret(answer.ret));
    let handler = |cx: &mut Ctx<'_, N>| observer::step(node, cx, input);
    cx.nest(cfg, role.dir, role.msg, role.timer, forward, handler);
}

/// Defines an enum that implements [`Node`] by delegating to one of several roles, and a second
/// enum for the roles' configurations.
///
/// Each role needs its own node type, but they all share the cast's `Msg` and `Timer` types. A role
/// has these fields, in this order:
///
/// | field | meaning | default |
/// |---|---|---|
/// | `node` | the node type, if the variant holds it in a `Box` | the variant's type |
/// | `config` | the role's configuration type | `()`, which gives a unit variant |
/// | `view` | converts the role's view to the cast's | required |
/// | `op` | converts the cast's operation, or rejects it with `Err(response)` | no conversion |
/// | `ret` | converts the role's response to the cast's | no conversion |
///
/// ```
/// # use node::{Addr, Ctx, LocalTime, Node, OpId};
/// # macro_rules! member { ($name:ident, $config:ty, $op:ty) => {
/// # #[derive(Clone, PartialEq, Eq, Hash, Debug)]
/// # pub struct $name;
/// # impl Node for $name {
/// #     type Config = $config; type Msg = (); type Timer = ();
/// #     type Op = $op; type Ret = u64; type View = bool;
/// #     fn boot(_: &mut Ctx<'_, Self>) -> Self { $name }
/// #     fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, _: ()) {}
/// #     fn on_timer(&mut self, _: &mut Ctx<'_, Self>, _: ()) {}
/// #     fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _: $op) { cx.ret(id, 1) }
/// #     fn view(&self, _: LocalTime) -> bool { true }
/// # } } }
/// # member!(Counter, u64, u64);
/// # member!(Proxy, (), ());
/// node::cast! {
///     /// A node of the simulation.
///     pub enum Cast {
///         type Msg = ();
///         type Timer = ();
///         type Op = u64;
///         type Ret = u64;
///         type View = bool;
///     }
///     /// The role of a node, with its configuration.
///     pub enum CastConfig;
///
///     /// Counts.
///     Counter(Counter) { config: u64, view: |view| view }
///     /// Has no operations of its own.
///     Proxy(Box<Proxy>) { node: Proxy, view: |view| view, op: |_| Err(0) }
/// }
/// let roles = [CastConfig::Counter(7), CastConfig::Proxy];
/// # assert_eq!(roles.len(), 2);
/// ```
#[macro_export]
macro_rules! cast {
    (
        $(#[$cast_doc:meta])*
        $vis:vis enum $Cast:ident {
            type Msg = $Msg:ty;
            type Timer = $Timer:ty;
            type Op = $Op:ty;
            type Ret = $Ret:ty;
            type View = $View:ty;
        }
        $(#[$config_doc:meta])*
        $config_vis:vis enum $Config:ident;
        $(
            $(#[$doc:meta])*
            $Role:ident($held:ty) {
                $(node: $node:ty,)?
                $(config: $config:ty,)?
                view: $view:expr
                $(, op: $op:expr)?
                $(, ret: $ret:expr)?
                $(,)?
            }
        )+
    ) => {
        $(#[$cast_doc])*
        #[derive(Clone, PartialEq, Eq, Hash, Debug)]
        $vis enum $Cast {
            $($(#[$doc])* $Role($held),)+
        }

        $(#[$config_doc])*
        #[derive(Clone, PartialEq, Eq, Debug)]
        $config_vis enum $Config {
            $($(#[$doc])* $Role $(($config))?,)+
        }

        $(
            impl $crate::cast::Member<$Cast> for $crate::cast!(@type $held $(, $node)?) {
                fn config(config: &$Config) -> &Self::Config {
                    $crate::cast!(@config config, $Config, $Role $(, $config)?)
                }
                fn op(op: $Op) -> Result<Self::Op, $Ret> {
                    let op_of: fn($Op) -> Result<Self::Op, $Ret> =
                        $crate::cast!(@value Ok $(, $op)?);
                    op_of(op)
                }
                fn ret(ret: Self::Ret) -> $Ret {
                    let ret_of: fn(Self::Ret) -> $Ret = $crate::cast!(@value |ret| ret $(, $ret)?);
                    ret_of(ret)
                }
            }
        )+

        impl $crate::Node for $Cast {
            type Config = $Config;
            type Msg = $Msg;
            type Timer = $Timer;
            type Op = $Op;
            type Ret = $Ret;
            type View = $View;

            fn boot(cx: &mut $crate::Ctx<'_, Self>) -> Self {
                match cx.cfg() {
                    $($Config::$Role { .. } => {
                        let node: $crate::cast!(@type $held $(, $node)?) = $crate::cast::boot(cx);
                        $Cast::$Role(node.into())
                    })+
                }
            }

            fn on_message(
                &mut self,
                cx: &mut $crate::Ctx<'_, Self>,
                from: $crate::Addr,
                msg: $Msg,
            ) {
                match self {
                    $($Cast::$Role(node) => $crate::cast::run::<
                        Self,
                        $crate::cast!(@type $held $(, $node)?),
                    >(cx, node, $crate::driver::Input::Message(from, msg)),)+
                }
            }

            fn on_timer(&mut self, cx: &mut $crate::Ctx<'_, Self>, timer: $Timer) {
                match self {
                    $($Cast::$Role(node) => $crate::cast::run::<
                        Self,
                        $crate::cast!(@type $held $(, $node)?),
                    >(cx, node, $crate::driver::Input::Timer(timer)),)+
                }
            }

            fn on_op(&mut self, cx: &mut $crate::Ctx<'_, Self>, id: $crate::OpId, op: $Op) {
                match self {
                    $($Cast::$Role(node) => {
                        type Member = $crate::cast!(@type $held $(, $node)?);
                        match <Member as $crate::cast::Member<Self>>::op(op) {
                            Ok(op) => {
                                let input = $crate::driver::Input::Op(id, op);
                                $crate::cast::run::<Self, Member>(cx, node, input)
                            }
                            Err(ret) => cx.ret(id, ret),
                        }
                    })+
                }
            }

            fn on_cancel(&mut self, cx: &mut $crate::Ctx<'_, Self>, id: $crate::OpId) {
                match self {
                    $($Cast::$Role(node) => $crate::cast::run::<
                        Self,
                        $crate::cast!(@type $held $(, $node)?),
                    >(cx, node, $crate::driver::Input::Cancel(id)),)+
                }
            }

            fn on_sync_failed(&mut self, file: &str) -> $crate::AfterFailedSync {
                match self {
                    $($Cast::$Role(node) => node.on_sync_failed(file),)+
                }
            }

            fn view(&self, now: $crate::LocalTime) -> $View {
                match self {
                    $($Cast::$Role(node) => {
                        type Member = $crate::cast!(@type $held $(, $node)?);
                        let view_of: fn(<Member as $crate::Node>::View) -> $View = $view;
                        view_of(node.view(now))
                    })+
                }
            }
        }
    };
    // Internal rules. `@type` and `@value` pick an optional field or its default, and `@config`
    // extracts a role's configuration.
    (@type $held:ty) => { $held };
    (@type $held:ty, $node:ty) => { $node };
    (@value $default:expr) => { $default };
    (@value $default:expr, $given:expr) => { $given };
    (@config $value:ident, $Config:ident, $Role:ident) => {{
        let _ = $value;
        &()
    }};
    (@config $value:ident, $Config:ident, $Role:ident, $config:ty) => {
        match $value {
            $Config::$Role(config) => config,
            other => panic!("this node is set up as {other:?}, not as {}", stringify!($Role)),
        }
    };
}
