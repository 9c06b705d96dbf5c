/**
 * The Raft consensus algorithm as a pure state machine: the API for applications that embed it, and
 * the logic of each role.
 *
 * <p>{@link io.raftoral.raft.RawNode} is one node of one replicated group. It has no clock,
 * threads, disk or network. The application passes in ticks, received messages and proposals. It
 * then takes a {@link io.raftoral.raft.Ready}, performs the writes, sends and applies that it
 * lists, and acknowledges it. The same inputs produce exactly the same outputs, so a node is as
 * easy to test as a function. The {@code driver} package is a complete embedding, with asynchronous
 * storage and many groups on one event loop.
 *
 * <h2>Example: a single-node group</h2>
 *
 * {@snippet :
 * // Start with an empty log, and node 1 as the only voter.
 * MemoryLogStorage log = new MemoryLogStorage(ConfState.ofVoters(List.of(1L)));
 * RawNode node = new RawNode(RaftConfig.defaults(1), log, new Random());
 * List<String> state = new ArrayList<>(); // the state machine
 *
 * node.campaign(); // do not wait for the election timeout
 * boolean proposed = false;
 * while (state.isEmpty()) {
 *   node.tick(); // a service ticks periodically, and passes received messages to step()
 *   if (!proposed && node.status().role() == RoleName.LEADER) {
 *     node.propose(List.of("hello".getBytes(StandardCharsets.UTF_8)));
 *     proposed = true;
 *   }
 *   while (node.hasReady()) {
 *     Ready ready = node.ready();
 *     // 1. Send the messages that need not wait for the disk. A single node has none.
 *     send(ready.messages());
 *     // 2. Persist. If ready.mustSync(), a real log must sync before continuing.
 *     log.write(ready.hardState(), ready.snapshot(), ready.entries());
 *     // 3. Send votes and acknowledgements, which depend on that write.
 *     send(ready.messagesAfterPersist());
 *     // 4. Apply the committed entries.
 *     for (Entry entry : ready.committedEntries()) {
 *       switch (entry) {
 *         case Entry.Normal normal when normal.data().length > 0 ->
 *             state.add(new String(normal.data(), StandardCharsets.UTF_8));
 *         case Entry.Normal blank -> {} // the no-op entry that starts a leader's term
 *         case Entry.Membership membership -> log.confState(node.applyConfChange(membership));
 *       }
 *     }
 *     // 5. Acknowledge the Ready.
 *     node.advance(ready);
 *   }
 * }
 * }
 *
 * <h2>Multiple nodes</h2>
 *
 * <p>Give every node the same {@link io.raftoral.raft.membership.ConfState}, a unique ID and its
 * own random generator. Deliver each message by passing it to {@code step} on the node that {@link
 * io.raftoral.raft.message.Message#to()} identifies. Messages may be lost, delayed, duplicated or
 * reordered; that affects only liveness.
 *
 * <h2>Asynchronous storage</h2>
 *
 * <p>{@code advance} is for applications that process each Ready sequentially. With {@link
 * io.raftoral.raft.RaftConfig#asyncStorage()} disabled, they save one iteration for entries that
 * are already committed when they arrive. Other applications pass a Ready to the disk and continue,
 * taking further Readys before the first is durable. They call {@link
 * io.raftoral.raft.RawNode#persisted(long)} and {@link io.raftoral.raft.RawNode#applied(long)} as
 * the work completes. The core does not rely on any work before it is acknowledged.
 *
 * <h2>Package structure</h2>
 *
 * <ul>
 *   <li>{@code message}: the messages and state that nodes exchange and store.
 *   <li>{@code log}: the Raft log, whose durable part is behind a read-only interface.
 *   <li>{@code membership}: configurations and quorums, as pure functions.
 *   <li>{@code trace}: trace events for validators.
 *   <li>{@code driver}: the event loop that connects cores to the disk and network.
 * </ul>
 *
 * <p>The package-private classes here implement the Raft rules. {@code RaftCore} holds the state
 * that all roles share, and {@code Follower}, {@code Candidate} and {@code Leader} implement the
 * roles. {@code Elections} decides when to campaign and when to grant a vote. {@code MessageGate}
 * handles incoming messages, and {@code Outbox} holds back outgoing messages until the state behind
 * them is durable.
 *
 * <p>This package depends on all of its subpackages except {@code driver}. Among those, the only
 * reverse dependency is that of {@code trace} on {@link io.raftoral.raft.RoleName}.
 */
@NullMarked
package io.raftoral.raft;

import org.jspecify.annotations.NullMarked;
