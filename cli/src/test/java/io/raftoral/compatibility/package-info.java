/**
 * Tests the current code against earlier releases: their programs, data, nodes and clients. {@code
 * docs/compatibility.md} states the guarantees, and {@code docs/maintaining.md} explains how to
 * generate fixtures.
 */
@NullMarked
package io.raftoral.compatibility;

import org.jspecify.annotations.NullMarked;
