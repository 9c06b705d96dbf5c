package io.raftoral.raft.golden;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.RaftInvariantViolation;
import io.raftoral.raft.RawNode;
import io.raftoral.raft.Ready;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.raft.trace.Recording;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Executes the commands of a golden file one line at a time, and returns their output. A golden
 * file is a script for a group of Raft nodes, with the expected output after each command; see
 * {@link GoldenTest}. These are the commands:
 *
 * <pre>
 *   nodes 3 prevote checkquorum        voters 1 to 3; options: prevote checkquorum lease leasereads noforward
 *                                      nostepdown novalidate heartbeat=N maxsize=N inflight=N applysize=N
 *   node 4 voters=1,2,3 learners=4     one more node that starts with this configuration
 *   log 1 1 1 2                        fills the log of node 1 with entries of these terms, before anything else
 *   hardstate 1 term=2 vote=1 commit=3
 *   campaign 1 | tick 1 [times] | propose 1 text | change 1 +4 -2 ~3 [implicit|explicit] | leave 1
 *   transfer 1 2 | read 1 | forget 1 | unreachable 1 2 | report 1 2 delivered|failed
 *   ready 1                            takes one Ready, writes, sends and applies it
 *   take 1                             takes one Ready, and defers its writes and applies
 *   persist 1 [n] | apply 1 [n]        completes the oldest n of these (default 1)
 *   deliver 2 | deliver 1-&gt;2 [n]        delivers queued messages, in order
 *   drop 2 | drop 1-&gt;2                  drops queued messages
 *   settle                             runs until no work is pending
 *   quietly command                    executes a command without output
 *   state | progress 1 | terms 1       prints all nodes, a leader's peers, or a log
 *   compact 1 | crash 1 | restart 1
 * </pre>
 */
final class GoldenCluster {
  private final SortedMap<Long, GoldenNode> nodesById = new TreeMap<>();
  private final List<Message> queuedMessages = new ArrayList<>();
  private final List<String> output = new ArrayList<>();
  private final Recording recording = new Recording();
  private RaftConfig template = RaftConfig.defaults(1).withPreVote(false).withCheckQuorum(false);

  List<String> perform(String line) {
    output.clear();
    List<String> words = Arrays.asList(line.trim().split("\\s+"));
    try {
      command(words.getFirst(), words.subList(1, words.size()));
    } catch (RaftInvariantViolation e) {
      print("violation: " + e.getMessage());
    }
    return List.copyOf(output);
  }

  Recording recording() {
    return recording;
  }

  private void print(String line) {
    output.add(line);
  }

  private void command(String verb, List<String> args) {
    switch (verb) {
      case "nodes" -> nodes(args);
      case "node" -> addNode(args);
      case "log" -> fillLog(node(args), numbers(args));
      case "hardstate" ->
          node(args)
              .storage
              .hardState(
                  new HardState(
                      option(args, "term"), option(args, "vote"), option(args, "commit")));
      case "campaign" -> raw(args).campaign();
      case "tick" -> repeat(args, () -> raw(args).tick());
      case "propose" ->
          printResult(raw(args).propose(List.of(args.get(1).getBytes(StandardCharsets.UTF_8))));
      case "change" ->
          printResult(raw(args).proposeConfChange(change(args.subList(1, args.size()))));
      case "leave" -> printResult(raw(args).proposeConfChange(ConfChange.leaveJoint()));
      case "transfer" -> raw(args).transferLeader(Long.parseLong(args.get(1)));
      case "read" -> print(raw(args).readIndex(node(args).nextRead()) ? "asked" : "refused");
      case "forget" -> raw(args).forgetLeader();
      case "unreachable" -> raw(args).reportUnreachable(Long.parseLong(args.get(1)));
      case "report" ->
          raw(args).reportSnapshot(Long.parseLong(args.get(1)), args.get(2).equals("delivered"));
      case "ready" -> ready(node(args), true);
      case "take" -> ready(node(args), false);
      case "persist" -> repeat(args, () -> persist(node(args)));
      case "apply" -> repeat(args, () -> node(args).apply());
      case "deliver" -> deliver(args);
      case "drop" -> takeMatchingMessages(args).forEach(m -> print("lost " + GoldenFormat.of(m)));
      case "settle" -> settle();
      case "quietly" -> {
        command(args.getFirst(), args.subList(1, args.size()));
        output.clear();
      }
      case "state" ->
          nodesById
              .values()
              .forEach(
                  a -> print(a.down() ? a.id + " is down" : GoldenFormat.of(a.raw().status())));
      case "progress" -> raw(args).status().peers().forEach(peer -> print(GoldenFormat.of(peer)));
      case "terms" -> print(node(args).terms());
      case "compact" -> node(args).compact();
      case "crash" -> node(args).crash();
      case "restart" -> node(args).start();
      default -> throw new IllegalArgumentException("unknown command " + verb);
    }
  }

  private void nodes(List<String> args) {
    for (String option : args.subList(1, args.size())) {
      template = configure(template, option);
    }
    List<Long> voters = new ArrayList<>();
    for (long id = 1; id <= Long.parseLong(args.getFirst()); id++) {
      voters.add(id);
    }
    voters.forEach(id ->
        nodesById.put(id, new GoldenNode(id, template, ConfState.ofVoters(voters), recording)));
  }

  private static RaftConfig configure(RaftConfig config, String option) {
    String[] pair = option.split("=", 2);
    long value = pair.length == 2 ? Long.parseLong(pair[1]) : 0;
    return switch (pair[0]) {
      case "prevote" -> config.withPreVote(true);
      case "checkquorum" -> config.withCheckQuorum(true);
      case "lease" -> config.withLeaderLease(true);
      case "leasereads" -> config.withReadMode(RaftConfig.ReadMode.LEASE);
      case "noforward" -> config.withForwardProposals(false);
      case "nostepdown" -> config.withStepDownOnRemoval(false);
      case "novalidate" -> config.withValidateConfChanges(false);
      case "heartbeat" -> config.withTicks(config.electionTicks(), (int) value);
      case "maxsize" -> config.withMaxSizePerMessageBytes(value);
      case "inflight" -> config.withMaxInFlight((int) value, 0);
      case "applysize" -> config.withMaxCommittedSizePerReadyBytes(value);
      default -> throw new IllegalArgumentException("unknown option " + option);
    };
  }

  private void addNode(List<String> args) {
    long id = Long.parseLong(args.getFirst());
    ConfState confState =
        new ConfState(ids(args, "voters"), ids(args, "learners"), List.of(), List.of(), false);
    nodesById.put(id, new GoldenNode(id, template, confState, recording));
  }

  private static List<Long> ids(List<String> args, String name) {
    return args.stream()
        .filter(arg -> arg.startsWith(name + "="))
        .flatMap(arg -> Arrays.stream(arg.substring(name.length() + 1).split(",")))
        .map(Long::valueOf)
        .toList();
  }

  private static long option(List<String> args, String name) {
    return ids(args, name).stream().findFirst().orElse(0L);
  }

  private static List<Long> numbers(List<String> args) {
    return args.subList(1, args.size()).stream().map(Long::valueOf).toList();
  }

  private static void fillLog(GoldenNode goldenNode, List<Long> terms) {
    List<Entry> entries = new ArrayList<>();
    for (long term : terms) {
      entries.add(Entry.Normal.blank(term, entries.size() + 1));
    }
    goldenNode.storage.append(entries);
    goldenNode.storage.hardState(new HardState(terms.getLast(), Message.NOBODY, 0));
  }

  private static ConfChange change(List<String> words) {
    ConfChange.Transition transition = ConfChange.Transition.AUTO;
    List<ConfChange.Change> changes = new ArrayList<>();
    for (String word : words) {
      switch (word) {
        case "implicit" -> transition = ConfChange.Transition.JOINT_IMPLICIT;
        case "explicit" -> transition = ConfChange.Transition.JOINT_EXPLICIT;
        default -> {
          ConfChange.Kind kind =
              switch (word.charAt(0)) {
                case '+' -> ConfChange.Kind.ADD_VOTER;
                case '-' -> ConfChange.Kind.REMOVE;
                case '~' -> ConfChange.Kind.ADD_LEARNER;
                default -> throw new IllegalArgumentException("unknown change " + word);
              };
          changes.add(new ConfChange.Change(kind, Long.parseLong(word.substring(1))));
        }
      }
    }
    return new ConfChange(transition, changes);
  }

  private GoldenNode node(List<String> args) {
    GoldenNode goldenNode = nodesById.get(Long.valueOf(args.getFirst()));
    if (goldenNode == null) {
      throw new IllegalArgumentException("no node " + args.getFirst());
    }
    return goldenNode;
  }

  private RawNode raw(List<String> args) {
    return node(args).raw();
  }

  private static void repeat(List<String> args, Runnable action) {
    int times = args.size() > 1 ? Integer.parseInt(args.get(1)) : 1;
    for (int i = 0; i < times; i++) {
      action.run();
    }
  }

  private void printResult(ProposalResult result) {
    switch (result) {
      case ProposalResult.Appended appended -> print("appended at " + appended.firstIndex());
      case ProposalResult.Forwarded forwarded -> print("forwarded to " + forwarded.leader());
      case ProposalResult.Refused refused -> print("refused: " + refused.reason());
    }
  }

  private void ready(GoldenNode goldenNode, boolean persistAndApply) {
    if (!goldenNode.raw().hasReady()) {
      print("nothing");
      return;
    }
    Ready ready = goldenNode.take();
    describe(ready);
    send(ready.messages());
    if (persistAndApply) {
      persist(goldenNode);
      if (!ready.committedEntries().isEmpty()) {
        goldenNode.apply();
      }
    }
  }

  private void describe(Ready ready) {
    HardState hardState = ready.hardState();
    if (hardState != null) {
      print(
          "hard state term=%d vote=%d commit=%d%s"
              .formatted(
                  hardState.term(),
                  hardState.vote(),
                  hardState.commit(),
                  ready.mustSync() ? "" : ", no sync"));
    }
    Snapshot snapshot = ready.snapshot();
    if (snapshot != null) {
      SnapshotMetadata metadata = snapshot.metadata();
      print(
          "install snapshot %d@%d %s"
              .formatted(metadata.index(), metadata.term(), GoldenFormat.of(metadata.confState())));
    }
    if (!ready.entries().isEmpty()) {
      print("write " + GoldenFormat.of(ready.entries()));
    }
    if (!ready.committedEntries().isEmpty()) {
      print("apply " + GoldenFormat.of(ready.committedEntries()));
    }
    ready
        .readStates()
        .forEach(read -> print("read %d at %d".formatted(read.context(), read.index())));
    ready.messages().forEach(m -> print("send " + GoldenFormat.of(m)));
    ready.messagesAfterPersist().forEach(m -> print("send later " + GoldenFormat.of(m)));
  }

  private void persist(GoldenNode goldenNode) {
    send(goldenNode.persist());
  }

  private void send(List<Message> messages) {
    queuedMessages.addAll(messages);
  }

  private List<Message> takeMatchingMessages(List<String> args) {
    String[] ends = args.getFirst().split("->", 2);
    long to = Long.parseLong(ends[ends.length - 1]);
    long from = ends.length == 2 ? Long.parseLong(ends[0]) : 0;
    long limit = args.size() > 1 ? Long.parseLong(args.get(1)) : Long.MAX_VALUE;
    List<Message> found =
        queuedMessages.stream()
            .filter(m -> m.to() == to && (from == 0 || m.from() == from))
            .limit(limit)
            .toList();
    queuedMessages.removeAll(found);
    return found;
  }

  private void deliver(List<String> args) {
    takeMatchingMessages(args).forEach(this::deliver);
  }

  private void deliver(Message message) {
    GoldenNode goldenNode = nodesById.get(message.to());
    boolean lost = goldenNode == null || goldenNode.down();
    print((lost ? "lost " : "") + GoldenFormat.of(message));
    if (goldenNode != null && !lost) {
      goldenNode.raw().step(message);
    }
  }

  private void settle() {
    boolean madeProgress = true;
    while (madeProgress) {
      madeProgress = false;
      for (GoldenNode goldenNode : nodesById.values()) {
        while (!goldenNode.down() && goldenNode.raw().hasReady()) {
          Ready ready = goldenNode.take();
          ready
              .readStates()
              .forEach(
                  r -> print("%d read %d at %d".formatted(goldenNode.id, r.context(), r.index())));
          send(ready.messages());
        }
        while (!goldenNode.down() && goldenNode.hasWrites()) {
          persist(goldenNode);
        }
        goldenNode.applyAll();
        madeProgress |= !goldenNode.down() && goldenNode.raw().hasReady();
      }
      if (!queuedMessages.isEmpty()) {
        madeProgress = true;
        deliver(queuedMessages.removeFirst());
      }
    }
  }
}
