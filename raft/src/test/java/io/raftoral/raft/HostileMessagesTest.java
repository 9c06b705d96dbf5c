package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that network input cannot corrupt a core. It receives every kind of message with invalid
 * fields, from members, non-members and invalid IDs. Each must be rejected and counted, or
 * processed if a correct node could have sent it, without violating an invariant.
 *
 * <p>There is one deliberate exception (scenario 41 in {@code raft/scenarios.md}): a leader's
 * commit index beyond this node's log proves that the log has lost entries. {@code
 * LogScenariosTest} and a golden file cover that case.
 */
class HostileMessagesTest {
  private static final int SEEDS = Integer.getInteger("raftoral.hostile.seeds", 40);
  private static final int MESSAGES = 400;

  /** The node's state before it receives the messages. */
  enum InitialState {
    FRESH,
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER,
    TRANSFERRING_LEADER
  }

  @ParameterizedTest
  @EnumSource(InitialState.class)
  void randomMessagesNeverViolateAnInvariant(InitialState initialState) {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      TestNode node = node(initialState);
      for (int i = 0; i < MESSAGES; i++) {
        Message message = message(random, node.status());
        if (message instanceof Message.Heartbeat heartbeat
            && heartbeat.commit() > node.status().lastIndex()) {
          continue;
        }
        Status before = node.status();
        try {
          node.raw().step(message);
          if (random.nextInt(8) == 0) {
            node.raw().tick();
          }
          node.handleReadys();
        } catch (RuntimeException e) {
          throw new AssertionError(
              "seed " + seed + ", message " + i + ": " + message + " after " + before, e);
        }
        assertInvariantsHold(before, node.status(), message);
      }
    }
  }

  private static void assertInvariantsHold(Status before, Status after, Message message) {
    assertThat(after.term()).as("%s", message).isGreaterThanOrEqualTo(before.term());
    assertThat(after.commit()).as("%s", message).isGreaterThanOrEqualTo(before.commit());
    assertThat(after.commit()).as("%s", message).isLessThanOrEqualTo(after.lastIndex());
    assertThat(after.applied()).as("%s", message).isLessThanOrEqualTo(after.commit());
    assertThat(after.lastTerm()).as("%s", message).isLessThanOrEqualTo(after.term());
    for (Status.Peer peer : after.peers()) {
      assertThat(peer.match())
          .as("%s", message)
          .isLessThan(peer.next())
          .isLessThanOrEqualTo(after.lastIndex());
      assertThat(peer.next()).as("%s", message).isLessThanOrEqualTo(after.lastIndex() + 1);
    }
  }

  @Test
  void absurdTermsAndIndexesAreRejectedAndCountedAndChangeNothing() {
    long absurd = Long.MAX_VALUE / 4 + 1;
    for (InitialState initialState : InitialState.values()) {
      TestNode node = node(initialState);
      long term = Math.max(1, node.status().term());
      ConfState conf = ConfState.ofVoters(List.of(1L, 2L));
      List<Message> messages =
          List.of(
              new Message.Heartbeat(2, 1, absurd, 0, 0),
              new Message.Heartbeat(2, 1, term, absurd, 0),
              new Message.Heartbeat(2, 1, term, 0, absurd),
              new Message.HeartbeatResponse(2, 1, absurd, 0),
              new Message.HeartbeatResponse(2, 1, term, absurd),
              new Message.AppendRequest(2, 1, absurd, 0, 0, 0, List.of()),
              new Message.AppendRequest(2, 1, term, absurd, 1, 0, List.of()),
              new Message.AppendRequest(2, 1, term, 0, 0, absurd, List.of()),
              new Message.AppendAccepted(2, 1, term, absurd),
              new Message.AppendRejected(2, 1, term, absurd, 0, 0),
              new Message.AppendRejected(2, 1, term, 1, 0, absurd),
              new Message.VoteRequest(2, 1, absurd, 1, 1, 0, 0, true),
              new Message.VoteRequest(2, 1, term, absurd, 1, 0, 0, true),
              new Message.VoteRequest(2, 1, term, 1, 1, absurd, 0, true),
              new Message.VoteRequest(2, 1, term, 1, 1, 0, absurd, true),
              new Message.VoteResponse(2, 1, absurd, true, 0, 0),
              new Message.VoteResponse(2, 1, term, false, absurd, 0),
              new Message.VoteResponse(2, 1, term, false, 0, absurd),
              new Message.PreVoteRequest(2, 1, absurd, 1, 1, 0, 0),
              new Message.PreVoteRequest(2, 1, term, absurd, 1, 0, 0),
              new Message.PreVoteRequest(2, 1, term, 1, 1, absurd, 0),
              new Message.PreVoteRequest(2, 1, term, 1, 1, 0, absurd),
              new Message.PreVoteResponse(2, 1, absurd, false, 0, 0),
              new Message.PreVoteResponse(2, 1, term, false, absurd, 0),
              new Message.PreVoteResponse(2, 1, term, false, 0, absurd),
              new Message.InstallSnapshot(
                  2, 1, absurd, new Snapshot(new SnapshotMetadata(1, 1, conf), new byte[0])),
              new Message.InstallSnapshot(
                  2, 1, term, new Snapshot(new SnapshotMetadata(absurd, 1, conf), new byte[0])),
              new Message.TimeoutNow(2, 1, absurd),
              new Message.ReadIndexResponse(2, 1, absurd, 1, 1),
              new Message.ReadIndexResponse(2, 1, term, 1, absurd),
              new Message.ForwardedConfChange(2, 1, ConfChange.simple(ConfChange.Kind.REMOVE, -1)));
      Status before = node.status();
      long rejected = before.rejectedMessages();
      for (Message message : messages) {
        node.raw().step(message);
        assertThat(node.status().rejectedMessages())
            .as("%s: %s", initialState, message)
            .isEqualTo(++rejected);
        assertThat(node.raw().hasReady()).as("%s: %s", initialState, message).isFalse();
      }
      assertThat(node.status())
          .usingRecursiveComparison()
          .ignoringFields("rejectedMessages")
          .isEqualTo(before);
    }
  }

  @Test
  void leaderRejectsResponsesToRequestsItNeverSent() {
    TestNode node = node(InitialState.LEADER);
    node.raw().step(new Message.HeartbeatResponse(2, 1, node.status().term(), 1000));
    node.raw().step(new Message.AppendAccepted(2, 1, node.status().term(), 1000));
    node.raw().step(new Message.AppendRejected(2, 1, node.status().term(), 1000, 0, 0));
    assertThat(node.status().rejectedMessages()).isEqualTo(3);
    assertThat(node.handleReadys()).isEmpty();
  }

  @Test
  void responsesFromNonMembersAreIgnored() {
    TestNode node = node(InitialState.LEADER);
    long term = node.status().term();
    node.raw().step(new Message.AppendAccepted(9, 1, term + 5, 0));
    node.raw().step(new Message.VoteResponse(9, 1, term + 5, false, 0, 0));
    assertThat(node.status().term()).isEqualTo(term);
    TestNode candidate = node(InitialState.CANDIDATE);
    candidate.raw().step(new Message.VoteResponse(8, 1, candidate.status().term(), true, 0, 0));
    candidate.raw().step(new Message.VoteResponse(9, 1, candidate.status().term(), true, 0, 0));
    assertThat(candidate.status().role()).isEqualTo(RoleName.CANDIDATE);
  }

  /** Node 1 of five, with a learner 6. */
  private static TestNode node(InitialState initialState) {
    ConfState confState =
        new ConfState(List.of(1L, 2L, 3L, 4L, 5L), List.of(6L), List.of(), List.of(), false);
    boolean preVote = initialState == InitialState.PRE_CANDIDATE;
    TestNode node =
        new TestNode(
            1,
            new MemoryLogStorage(confState),
            config -> config.withPreVote(preVote).withCheckQuorum(false));
    switch (initialState) {
      case FRESH -> {}
      case FOLLOWER -> {
        List<Entry> entries = new ArrayList<>();
        for (long index = 1; index <= 9; index++) {
          entries.add(Entry.Normal.blank(1 + index / 4, index));
        }
        node.raw().step(new Message.AppendRequest(2, 1, 3, 0, 0, 6, entries));
      }
      case PRE_CANDIDATE, CANDIDATE -> node.raw().campaign();
      case LEADER, TRANSFERRING_LEADER -> {
        node.raw().campaign();
        node.handleReadys();
        for (long voter = 2; voter <= 3; voter++) {
          node.raw().step(new Message.VoteResponse(voter, 1, 1, true, 0, 0));
        }
        node.handleReadys();
        node.raw().step(new Message.AppendAccepted(2, 1, 1, 1));
        node.raw().step(new Message.AppendAccepted(3, 1, 1, 1));
        node.handleReadys();
        node.raw().propose(List.of(new byte[3], new byte[3]));
        if (initialState == InitialState.TRANSFERRING_LEADER) {
          node.raw().transferLeader(4);
        }
      }
    }
    node.handleReadys();
    return node;
  }

  /** Returns a number close to {@code meaningful}, or an extreme value. */
  private static long number(Random random, long meaningful) {
    return switch (random.nextInt(12)) {
      case 0 -> Long.MAX_VALUE;
      case 1 -> Long.MIN_VALUE;
      // Use the largest valid number rarely, because it makes all later messages irrelevant.
      case 2 -> Long.MAX_VALUE / 4 + (random.nextInt(200) == 0 ? 0 : 1);
      case 3 -> -1;
      case 4 -> 0;
      default -> Math.max(0, meaningful + random.nextInt(5) - 2);
    };
  }

  private static long node(Random random) {
    return random.nextInt(20) == 0 ? number(random, 1) : 1L + random.nextInt(8);
  }

  private static Message message(Random random, Status status) {
    long from = 2L + random.nextInt(7);
    if (random.nextInt(20) == 0) {
      from = number(random, 1);
    }
    long to = random.nextInt(20) == 0 ? number(random, 1) : 1;
    long term = number(random, status.term() + (random.nextInt(6) == 0 ? 1 : 0));
    long index = number(random, random.nextBoolean() ? status.lastIndex() : status.commit());
    long indexTerm = number(random, status.lastTerm());
    long other = number(random, status.commit());
    boolean randomFlag = random.nextBoolean();
    return switch (random.nextInt(16)) {
      case 0 ->
          new Message.AppendRequest(
              from, to, term, index, indexTerm, other, entries(random, index, indexTerm));
      case 1 -> new Message.AppendAccepted(from, to, term, index);
      case 2 -> new Message.AppendRejected(from, to, term, index, other, indexTerm);
      case 3 -> new Message.Heartbeat(from, to, term, other, number(random, 5));
      case 4 -> new Message.HeartbeatResponse(from, to, term, number(random, 5));
      case 5 ->
          new Message.VoteRequest(
              from, to, term, index, indexTerm, other, number(random, status.term()), randomFlag);
      case 6 ->
          new Message.VoteResponse(
              from, to, term, randomFlag, other, number(random, status.lastTerm()));
      case 7 ->
          new Message.PreVoteRequest(
              from, to, term, index, indexTerm, other, number(random, status.term()));
      case 8 ->
          new Message.PreVoteResponse(
              from, to, term, randomFlag, other, number(random, status.lastTerm()));
      case 9 -> new Message.InstallSnapshot(from, to, term, snapshot(random, index, indexTerm));
      case 10 -> new Message.TimeoutNow(from, to, term);
      case 11 ->
          new Message.ForwardedProposal(
              from, to, randomFlag ? List.of() : List.of(new byte[random.nextInt(9)]));
      case 12 -> new Message.ForwardedConfChange(from, to, change(random));
      case 13 -> new Message.ReadIndexRequest(from, to, number(random, 1));
      case 14 -> new Message.ReadIndexResponse(from, to, term, number(random, 1), index);
      default -> new Message.ForwardedTransfer(from, to, node(random));
    };
  }

  private static List<Entry> entries(Random random, long prevIndex, long prevTerm) {
    List<Entry> entries = new ArrayList<>();
    long term = prevTerm;
    for (int i = random.nextInt(4); i > 0; i--) {
      long index =
          random.nextInt(10) == 0 ? number(random, prevIndex) : prevIndex + 1 + entries.size();
      term = random.nextInt(10) == 0 ? number(random, prevTerm) : Math.max(1, term);
      entries.add(new Entry.Normal(term, index, new byte[random.nextInt(5)]));
    }
    return entries;
  }

  private static Snapshot snapshot(Random random, long index, long term) {
    ConfState confState =
        new ConfState(
            nodes(random, 5),
            nodes(random, 2),
            nodes(random, 3),
            nodes(random, 2),
            random.nextBoolean());
    return new Snapshot(new SnapshotMetadata(index, term, confState), new byte[random.nextInt(3)]);
  }

  private static ConfChange change(Random random) {
    List<ConfChange.Change> changes = new ArrayList<>();
    for (int i = random.nextInt(4); i > 0; i--) {
      changes.add(new ConfChange.Change(any(random, ConfChange.Kind.values()), node(random)));
    }
    return new ConfChange(any(random, ConfChange.Transition.values()), changes);
  }

  private static <T> T any(Random random, T[] from) {
    return from[random.nextInt(from.length)];
  }

  private static List<Long> nodes(Random random, int maxCount) {
    List<Long> nodes = new ArrayList<>();
    for (int i = random.nextInt(maxCount + 1); i > 0; i--) {
      nodes.add(node(random));
    }
    return nodes;
  }
}
