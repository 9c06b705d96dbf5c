/**
 * Support for tests, of other modules too: a TCP proxy that makes a bad network (delays, slows down, cuts, resets), ports for
 * nodes that come and go, an authority that issues certificates, and database servers.
 */
@NullMarked
package io.raftoral.transport.testing;

import org.jspecify.annotations.NullMarked;
