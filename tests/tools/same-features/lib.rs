//! This package has no code. Its manifest says what it's for, and these imports keep cargo from
//! warning that its dependencies are unused.

use {getrandom as _, node as _, num_traits as _, once_cell as _};
#[cfg(unix)]
use {libc as _, rustix as _};
use {toml_datetime as _, toml_parser as _, toml_writer as _, unicode_width as _, winnow as _};
