/**
 * Tests the current code against earlier releases: their data, nodes and clients. {@code
 * docs/compatibility.md} states the guarantees, and {@code docs/maintaining.md} explains how to
 * record fixtures.
 */
@NullMarked
package io.raftoral.compatibility;

import org.jspecify.annotations.NullMarked;
