/**
 * The loop that owns the Raft groups of a node, and its ports: disk, network, state machine, clock. The only package of
 * the module that may know threads and time.
 *
 * <p>What happens to a command on the leader, in the order of the classes that deal with it:
 *
 * <pre>
 *   GroupHandle   on the caller's thread: is there room? Then it goes into the Inbox
 *   RaftDriver    a pump takes the inputs and lets each GroupLoop hand out what its core wants done
 *   Proposals     packs the commands that wait into an entry, for the core, when Rounds says that it is time
 *   GroupLoop     takes a Ready from the core: messages for the followers, entries to write and to apply
 *   Persistence   merges what one group has to write; RaftDriver gives the LogStore what all groups have
 *   ApplyQueue    has the StateMachine apply what is committed, on a thread of the DriverHost
 * </pre>
 *
 * Everything that ends elsewhere, a write or a step of the state machine, comes back as an input.
 */
@NullMarked
package io.raftoral.raft.driver;

import org.jspecify.annotations.NullMarked;
