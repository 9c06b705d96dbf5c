/** The subcommands of {@code ./raftoral bench}, which report results as tables and JSON. */
@NullMarked
package io.raftoral.benchmarks.command;

import org.jspecify.annotations.NullMarked;
