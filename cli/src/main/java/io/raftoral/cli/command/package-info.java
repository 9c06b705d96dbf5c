/**
 * The operator commands, with their options, text and JSON output, and exit codes. {@code
 * io.raftoral.cli.RaftoralCli} assembles them.
 */
@NullMarked
package io.raftoral.cli.command;

import org.jspecify.annotations.NullMarked;
