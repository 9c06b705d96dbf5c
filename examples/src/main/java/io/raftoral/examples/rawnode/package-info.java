/**
 * Drives the Raft core directly, with one node and with three, and without disks, sockets or
 * threads. Start at {@link io.raftoral.examples.rawnode.MemoryNode}.
 */
@NullMarked
package io.raftoral.examples.rawnode;

import org.jspecify.annotations.NullMarked;
