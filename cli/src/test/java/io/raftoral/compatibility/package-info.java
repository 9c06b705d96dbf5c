/**
 * Today's release beside those that people run: programs compiled against their API, data that they
 * wrote, their nodes and clients in one cluster with today's. {@code docs/compatibility.md} says
 * what is promised, and {@code CONTRIBUTING.md} how the fixtures are made.
 */
@NullMarked
package io.raftoral.compatibility;

import org.jspecify.annotations.NullMarked;
