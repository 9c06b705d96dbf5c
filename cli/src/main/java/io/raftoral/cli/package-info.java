/**
 * The {@code raftoral} command, which {@link io.raftoral.cli.Main} starts. This module is the
 * operator distribution. Only the {@code tools} module may depend on it, and adds the commands of
 * the full distribution through a {@link io.raftoral.cli.CommandProvider}.
 */
@NullMarked
package io.raftoral.cli;

import org.jspecify.annotations.NullMarked;
