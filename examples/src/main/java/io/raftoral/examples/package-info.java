/**
 * Examples that use the public API: a service that embeds Raftoral ({@code embed}), workflows
 * ({@code samples}, {@code fulfilment}), and direct use of the Raft core ({@code rawnode}). The
 * packages {@code orders}, {@code load} and {@code service} serve the fault-injection commands.
 */
@NullMarked
package io.raftoral.examples;

import org.jspecify.annotations.NullMarked;
