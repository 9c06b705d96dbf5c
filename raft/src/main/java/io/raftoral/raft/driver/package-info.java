/**
 * The event loop that runs a node's Raft groups, and its interfaces to the disk, network, state
 * machine and clock. This is the only package of the module that may use threads and time.
 *
 * <p>This package is public API, for applications that supply their own log store and transport.
 * Most applications use {@code RaftServer} instead.
 *
 * <p>On the leader, a command passes through these classes:
 *
 * <pre>
 *   GroupHandle   checks the limits on the caller's thread, and posts the command to the Inbox
 *   RaftDriver    drains the inputs in a pump, and lets each GroupLoop process its core's output
 *   Proposals     batches the waiting commands into one entry once the next round is due
 *   GroupLoop     takes a Ready from the core: messages to send, entries to write and to apply
 *   Persistence   merges one group's writes; RaftDriver passes those of all groups to the LogStore
 *   ApplyQueue    applies committed entries to the StateMachine, on a thread of the DriverHost
 * </pre>
 *
 * <p>Work that completes on another thread, such as a write or an apply task, returns to the loop
 * as an input.
 */
@NullMarked
package io.raftoral.raft.driver;

import org.jspecify.annotations.NullMarked;
