/**
 * The {@code raftoral} command, which {@link io.raftoral.cli.Main} starts. This package, {@code
 * command} and {@code text} form the operator distribution. The other packages are only in the full
 * distribution, and are loaded through a {@link io.raftoral.cli.CommandProvider}. Nothing may
 * depend on this module.
 */
@NullMarked
package io.raftoral.cli;

import org.jspecify.annotations.NullMarked;
