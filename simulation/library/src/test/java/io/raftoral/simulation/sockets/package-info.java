/**
 * Clusters on real sockets and disks, with a fault-injecting proxy on every link. Client histories
 * are checked for linearizability. These tests are slower and less thorough than the simulator, but
 * use real I/O.
 */
@NullMarked
package io.raftoral.simulation.sockets;

import org.jspecify.annotations.NullMarked;
