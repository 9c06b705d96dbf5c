/**
 * Examples that use the public API: workflows ({@code samples}, {@code orders}), a service that
 * embeds Raftoral ({@code embed}), fake external services ({@code service}), and direct use of the
 * Raft core ({@code rawnode}).
 */
@NullMarked
package io.raftoral.examples;

import org.jspecify.annotations.NullMarked;
