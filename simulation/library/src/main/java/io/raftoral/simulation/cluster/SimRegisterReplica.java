package io.raftoral.simulation.cluster;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.driver.ImageView;
import io.raftoral.raft.driver.ImageView.ImageStaging;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.cluster.KvState.KvCommand;
import io.raftoral.simulation.cluster.KvState.StateDisk;
import io.raftoral.simulation.linearizability.Register.Input;
import io.raftoral.simulation.linearizability.Register.Output;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * The replicated registers of one process generation, and their client requests. The state is
 * flushed at random times, so after a crash it may lag the log by any amount.
 */
final class SimRegisterReplica implements StateMachine {
  private static final double FLUSH_CHANCE = 0.1;
  private static final int MANY_PENDING = 200;
  private static final long SHORT_DELAY_NANOS = 100_000_000;

  private record CommandId(int client, long sequence) {}

  private final SimCluster cluster;
  private final SimGroup home;
  private final StateDisk disk;
  private final SimRandom random;
  private final Map<CommandId, SimClient.Answer> waiting = new HashMap<>();

  /** Reads that wait for an index. */
  private final TreeMap<Long, List<LongConsumer>> reading = new TreeMap<>();

  private KvState state;
  private int proposals;
  private int reads;

  SimRegisterReplica(SimCluster cluster, SimGroup home, StateDisk disk, SimRandom random) {
    this.cluster = cluster;
    this.home = home;
    this.disk = disk;
    this.random = random;
    this.state = disk.load();
  }

  /** Returns the number of pending proposals and reads. */
  int unanswered() {
    return proposals + reads;
  }

  void request(History.Call call, SimClient.Answer answer) {
    if (call.input() instanceof Input.Read) {
      read(call, answer);
    } else {
      propose(call, answer);
    }
  }

  private void propose(History.Call call, SimClient.Answer answer) {
    CommandId command = new CommandId(call.client(), call.sequence());
    waiting.put(command, answer);
    long proposal = cluster.clients().nextProposal();
    proposals++;
    byte[] bytes =
        new KvCommand(call.client(), call.sequence(), proposal, call.input())
            .encode(cluster.valueBytes());
    home.handle()
        .propose(
            bytes,
            new ProposalListener() {
              private boolean notified;

              @Override
              public void appended(long appendTerm, long index) {
                notified = checkNotifiedOnce(notified, "a proposal");
                proposals--;
                cluster
                    .checks()
                    .proposals()
                    .appended(home.node(), proposal, home.id(), appendTerm, index);
              }

              @Override
              public void refused(ProposalResult.Reason reason, long leader) {
                notified = checkNotifiedOnce(notified, "a proposal");
                proposals--;
                cluster.checks().proposals().refused(home.node(), proposal);
                if (home.leads()
                    && reason != ProposalResult.Reason.OVERLOADED
                    && cluster.health().isStableSince(cluster.nowNanos())) {
                  cluster.violated(
                      Invariant.TIMELY,
                      home.node(),
                      "a healthy leader to accept every proposal",
                      "refused: " + reason);
                }
                waiting.remove(command, answer);
                answer.refused((int) leader, Mark.COMMAND_REFUSED);
              }
            });
    cluster.configs().waiting(home.node(), proposals, reads);
  }

  private void read(History.Call call, SimClient.Answer answer) {
    int key = call.input().key();
    if (home.leads()
        && cluster.checks().newestLeader(home.id()) != home.node()
        && cluster.pausedSince(home.node(), cluster.nowNanos() - SHORT_DELAY_NANOS)) {
      cluster.marks().hit(Mark.READ_BY_PAUSED_LEADER);
    }
    long committed = cluster.checks().committed(home.id());
    long arrivedNanos = cluster.nowNanos();
    reads++;
    boolean admissible = reads <= cluster.configs().limits().maxReads();
    home.handle()
        .read(
            new ReadListener() {
              private boolean notified;

              @Override
              public void confirmed(long index) {
                notified = checkNotifiedOnce(notified, "a read");
                reads--;
                if (!cluster.knobs().leaseReads()) {
                  cluster.rules(home.id()).checkConfirmed(home.node(), arrivedNanos, "a read");
                }
                if (index < committed) {
                  cluster
                      .checks()
                      .violated(
                          Invariant.I8_LINEARIZABLE,
                          home.node(),
                          "a read index that covers all earlier commits: "
                              + committed
                              + " at least",
                          "it is confirmed at " + index);
                }
                if (!home.leads()) {
                  cluster.marks().hit(Mark.READ_ON_FOLLOWER);
                }
                whenApplied(
                    index,
                    applied ->
                        answer.done(new Output(state.value(key), true), History.after(applied)));
              }

              @Override
              public void failed() {
                notified = checkNotifiedOnce(notified, "a read");
                reads--;
                if (admissible && cluster.health().isStableSince(arrivedNanos)) {
                  cluster.violated(
                      Invariant.TIMELY,
                      home.node(),
                      "a healthy cluster to serve every read",
                      "a read has failed");
                }
                answer.refused(0, Mark.READ_FAILED);
              }
            });
    cluster.configs().waiting(home.node(), proposals, reads);
  }

  /** Checks that a listener is called only once. */
  private boolean checkNotifiedOnce(boolean notified, String what) {
    if (notified) {
      cluster
          .checks()
          .violated(Invariant.PROPOSALS, home.node(), "one response to " + what, "a second one");
    }
    return true;
  }

  @Override
  public SnapshotMetadata applied() {
    return state.applied();
  }

  @Override
  public void founded(ConfState members) {
    state.configure(0, 0, members);
  }

  @Override
  public void apply(List<Committed> batch) {
    cluster.configs().applying(home.node(), batch);
    for (Committed entry : batch) {
      if (entry.index() != state.applied().index() + 1) {
        throw new IllegalStateException(
            "entry " + entry.index() + " applied after " + state.applied().index());
      }
      switch (entry) {
        case Committed.Commands commands -> {
          int ordinal = 0;
          for (byte[] bytes : commands.commands()) {
            apply(KvCommand.decode(bytes), entry, ordinal++);
          }
          state.advance(entry.index(), entry.term());
        }
        case Committed.Configuration configuration ->
            state.configure(entry.index(), entry.term(), configuration.confState());
      }
      home.applied(entry, state.digest());
    }
    if (random.chance(FLUSH_CHANCE)) {
      disk.store(state);
    }
    serveWaiting();
  }

  private void apply(KvCommand command, Committed entry, int ordinal) {
    KvState.Applied applied = state.apply(command);
    cluster
        .checks()
        .proposals()
        .applied(home.node(), command.attempt(), home.id(), entry.term(), entry.index());
    if (applied.duplicate()) {
      cluster.marks().hit(Mark.DUPLICATE_COMMAND_SUPPRESSED);
    } else {
      cluster.clients().placed(home.id(), command, entry.index(), ordinal);
    }
    SimClient.Answer answer = waiting.remove(new CommandId(command.client(), command.sequence()));
    if (answer != null) {
      answer.done(applied.answer(), 0);
    }
  }

  /** Calls {@code action} with the applied index once that is at least {@code index}. */
  void whenApplied(long index, LongConsumer action) {
    if (state.applied().index() >= index) {
      action.accept(state.applied().index());
    } else {
      reading.computeIfAbsent(index, key -> new ArrayList<>()).add(action);
    }
  }

  private void serveWaiting() {
    while (!reading.isEmpty() && reading.firstKey() <= state.applied().index()) {
      for (LongConsumer action : reading.pollFirstEntry().getValue()) {
        action.accept(state.applied().index());
      }
    }
  }

  @Override
  public void roleChanged(RoleChange change) {
    if (home.leads() && !change.leads() && waiting.size() >= MANY_PENDING) {
      cluster.marks().hit(Mark.DEPOSED_WITH_HUNDREDS_OF_COMMANDS);
    }
    home.roleChanged(change);
  }

  @Override
  public SnapshotStaging stage(SnapshotMetadata metadata) {
    return new ImageStaging(metadata);
  }

  @Override
  public void restore(SnapshotStaging staging) {
    ImageStaging image = (ImageStaging) staging;
    if (image.metadata().index() < state.applied().index()) {
      cluster.violated(
          Invariant.I5_SAME_STATE,
          home.node(),
          "no snapshot that is older than " + state.applied(),
          "" + image.metadata());
    }
    state = KvState.decode(image.metadata(), image.image());
    disk.store(state);
    home.restored(image.metadata(), state.digest());
    serveWaiting();
  }

  @Override
  public SnapshotView view() {
    ImageView image = new ImageView(state.applied(), state.encode());
    return new SnapshotView() {
      private boolean closed;

      @Override
      public SnapshotMetadata metadata() {
        return image.metadata();
      }

      @Override
      public Part read(byte[] cursor, int maxBytes) {
        if (closed) {
          throw new IllegalStateException("a snapshot view is read after it was closed");
        }
        return image.read(cursor, maxBytes);
      }

      @Override
      public void close() {
        closed = true;
      }
    };
  }

  @Override
  public long durableIndex() {
    return disk.metadata().index();
  }
}
