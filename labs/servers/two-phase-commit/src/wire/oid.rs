//! The object IDs (OIDs) that identify types in PostgreSQL's protocol. These are the ones that we
//! use, and `select oid, typname from pg_type` lists them all.

/// `boolean`.
pub const BOOL: u32 = 16;
/// `bigint`, a 64-bit integer.
pub const INT8: u32 = 20;
/// `smallint`, a 16-bit integer.
pub const INT2: u32 = 21;
/// `integer`, a 32-bit integer.
pub const INT4: u32 = 23;
/// `text`.
pub const TEXT: u32 = 25;
/// `name`, the type of identifiers in the system catalogs.
pub const NAME: u32 = 19;
/// `xid`, a transaction ID.
pub const XID: u32 = 28;
/// `unknown`, for a literal whose type hasn't been inferred yet.
pub const UNKNOWN: u32 = 705;
/// `varchar`.
pub const VARCHAR: u32 = 1043;
/// `timestamp with time zone`.
pub const TIMESTAMPTZ: u32 = 1184;
/// `numeric`, an arbitrary-precision decimal.
pub const NUMERIC: u32 = 1700;

/// Returns a type's size in bytes, for a row description. A negative size means that it varies.
pub fn size(oid: u32) -> i16 {
    match oid {
        BOOL => 1,
        INT2 => 2,
        INT4 | XID => 4,
        INT8 | TIMESTAMPTZ => 8,
        NAME => 64,
        UNKNOWN => -2,
        _ => -1,
    }
}

/// Returns a type's name in `pg_type`, or `"text"` for any type that isn't listed here.
pub fn name(oid: u32) -> &'static str {
    match oid {
        BOOL => "bool",
        INT2 => "int2",
        INT4 => "int4",
        INT8 => "int8",
        NAME => "name",
        XID => "xid",
        VARCHAR => "varchar",
        TIMESTAMPTZ => "timestamptz",
        NUMERIC => "numeric",
        _ => "text",
    }
}
