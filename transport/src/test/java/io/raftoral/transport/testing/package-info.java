/**
 * Test support that other modules share: a fault-injecting TCP proxy, port allocation, a
 * certificate authority and database servers.
 */
@NullMarked
package io.raftoral.transport.testing;

import org.jspecify.annotations.NullMarked;
