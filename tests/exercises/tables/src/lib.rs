//! Measurements: the tables of the book (`examples`), and the simulator beside its peers (`benches/sim`). The labs' criterion
//! benchmarks are the package in `labs`.
