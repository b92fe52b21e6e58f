#!/usr/bin/env bash
# Starts a program under wine, where it finds the Windows toolchain and not this machine's. `wine.sh` sets WINEPREFIX.
unset CARGO RUSTC RUSTDOC RUSTUP_HOME RUSTUP_TOOLCHAIN DISPLAY WAYLAND_DISPLAY
export CARGO_HOME='C:\cargo' WINEPATH='C:\rust\bin'
export LC_ALL=C.UTF-8 WINEDEBUG=-all WINEDLLOVERRIDES='taskkill.exe=native;mscoree=;mshtml=;winemenubuilder.exe='
exec wine "$@"
