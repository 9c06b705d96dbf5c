package io.raftoral.examples.rawnode;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.RawNode;
import io.raftoral.raft.Ready;
import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A Raft node whose log, state machine and network are in memory. Start at {@link #alone}, and
 * follow a command from {@link #propose} through {@link #work}, the ready/advance loop, to {@link
 * #apply} and the client's answer.
 */
public final class MemoryNode {
  /** A pending proposal. It is lost if an entry of another term is applied at its index. */
  private record Client(long term, CompletableFuture<Long> answer) {}

  final long id;
  final RawNode raft;
  final MemoryLogStorage log;
  final List<String> state =
      new ArrayList<>(); // the state machine: all commands, in the order of the log
  private final Map<Long, Client> clients = new HashMap<>(); // by index
  private final Consumer<Message> network;
  private final Consumer<String> out;

  /**
   * Creates a node with an empty log.
   *
   * @param voters the IDs of all nodes, which must be the same on each node
   * @param network receives outgoing messages, and may drop them
   * @param out receives a description of each Ready
   */
  MemoryNode(long id, List<Long> voters, Consumer<Message> network, Consumer<String> out) {
    this.id = id;
    this.log = new MemoryLogStorage(ConfState.ofVoters(voters));
    // Followers reject proposals, because they could not report a forwarded one's outcome.
    RaftConfig config = RaftConfig.defaults(id).withForwardProposals(false);
    // Seed the random election timeouts with the ID, so that the example is deterministic.
    this.raft = new RawNode(config, log, new Random(id));
    this.network = network;
    this.out = out;
  }

  /** Runs a single-node group, which elects itself and commits a command. */
  public static void alone(Consumer<String> out) {
    MemoryNode node = new MemoryNode(1, List.of(1L), message -> {}, out);
    out.accept("campaign()");
    node.raft.campaign(); // by itself it would do so after 10 to 20 calls of tick()
    node.work();
    out.accept("propose(\"x=1\")");
    CompletableFuture<Long> answer = node.propose("x=1");
    node.work();
    out.accept("the client receives: applied at index " + answer.resultNow());
  }

  /**
   * Appends a command to the leader's log. The future completes with its index once it is applied.
   */
  CompletableFuture<Long> propose(String command) {
    ProposalResult result = raft.propose(List.of(command.getBytes(UTF_8)));
    if (!(result instanceof ProposalResult.Appended appended)) {
      return CompletableFuture.failedFuture(new IllegalStateException("not proposed: " + result));
    }
    Client client = new Client(appended.term(), new CompletableFuture<>());
    clients.put(appended.firstIndex(), client);
    return client.answer;
  }

  /** Runs the ready/advance loop until no work is left. Call it after every input. */
  void work() {
    while (raft.hasReady()) {
      Ready ready = raft.ready();
      out.accept(ReadyText.of(id, ready));
      // 1. Send the messages that do not have to wait for the write.
      ready.messages().forEach(network);
      // 2. Write. If ready.mustSync(), a log on disk must sync before step 3.
      log.write(ready.hardState(), ready.snapshot(), ready.entries());
      // 3. Send votes and acknowledgements, which depend on that write.
      ready.messagesAfterPersist().forEach(network);
      // 4. Apply committed entries. This example never compacts, so it receives no snapshots.
      ready.committedEntries().forEach(this::apply);
      // 5. Report completion. Only now does the core count the writes towards a quorum.
      raft.advance(ready);
    }
  }

  private void apply(Entry entry) {
    switch (entry) {
      case Entry.Normal blank
          when blank.data().length == 0 -> {} // the entry with which a leader begins its term
      case Entry.Normal command -> state.add(new String(command.data(), UTF_8));
      case Entry.Membership change -> log.confState(raft.applyConfChange(change));
    }
    Client client = clients.remove(entry.index());
    if (client != null && client.term == entry.term()) {
      client.answer.complete(entry.index());
    } else if (client != null) {
      client.answer.completeExceptionally(
          new IllegalStateException("lost: a newer leader overwrote the entry"));
    }
  }
}
