/**
 * The operator commands, with their options, text and JSON output, and exit codes. {@code
 * io.raftoral.cli.RaftoralCli} assembles them. They must not depend on the examples, the simulator
 * or the benchmarks.
 */
@NullMarked
package io.raftoral.cli.command;

import org.jspecify.annotations.NullMarked;
