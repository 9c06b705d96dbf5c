package io.raftoral.simulation.cluster;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.linearizability.Register;
import io.raftoral.simulation.world.World;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Checks a Raft group that replicates key-value registers, once the faults have ended and the group
 * is idle. The leader must have nothing in flight, each Raft driver must admit as many reads and
 * proposals as its limits allow, and single requests must complete in a few round trips, without
 * retries.
 */
final class IdleProbe {
  /** Distinct from the sessions of all other clients. */
  private static final int CLIENT = Integer.MAX_VALUE >> 9;

  private static final int MAX_BURST = 64;

  private final SimCluster cluster;
  private final World world;
  private final long group;
  private final long startNanos;
  private final Set<String> pendingReads = new TreeSet<>();
  private boolean done;

  IdleProbe(SimCluster cluster, World world, long group) {
    this.cluster = cluster;
    this.world = world;
    this.group = group;
    startNanos = world.nowNanos();
  }

  boolean isDone() {
    return done;
  }

  void start() {
    int leader = cluster.checks().newestLeader(group);
    long committed = cluster.checks().committed(group);
    forEachReplica(replica -> replica.handle().status(this::checkStatus));
    History.Call write =
        new History.Call(
            CLIENT - (int) group, 1, new Register.Input.Write((int) group - 1, 1), startNanos);
    cluster.history().abandoned(write);
    // The write comes first, because the heartbeats of a read would also spread its commit index.
    afterLatencyBound(() -> {
      cluster.clients().request(leader, write, SimClient.Answer.NOBODY);
      afterLatencyBound(() -> {
        forEachReplica(replica -> {
          require(
              replica.appliedIndex() > committed,
              replica.node(),
              "a write to be applied on every member within a few round trips",
              "applied: " + replica.appliedIndex());
          read(replica);
        });
        afterLatencyBound(this::finish);
      });
    });
  }

  private void read(SimGroup replica) {
    for (int i = 1; i <= Math.min(MAX_BURST, cluster.configs().limits().maxReads()); i++) {
      String read = "read " + i + " on node " + replica.node();
      pendingReads.add(read);
      replica
          .handle()
          .read(
              new ReadListener() {
                @Override
                public void confirmed(long index) {
                  pendingReads.remove(read);
                }

                @Override
                public void failed() {
                  require(
                      false,
                      replica.node(),
                      "an idle node to serve as many reads as its limit allows",
                      read + " has failed");
                }
              });
    }
  }

  private void finish() {
    require(
        pendingReads.isEmpty(),
        0,
        "reads to be confirmed within a few round trips",
        "pending: " + pendingReads.stream().findFirst().orElse(""));
    forEachReplica(this::checkProposalCapacity);
    if (cluster.health().isStableSince(startNanos)) {
      cluster.marks().hit(Mark.LATENCY_CHECKED);
    }
    done = true;
  }

  /**
   * Fills the proposal quota with commands for a term that does not exist, so that none is
   * appended.
   */
  private void checkProposalCapacity(SimGroup replica) {
    int count = Math.min(MAX_BURST, cluster.configs().limits().maxProposals());
    byte[] command = new byte[(int) (cluster.configs().limits().maxProposalBytes() / count)];
    replica
        .handle()
        .propose(
            Stream.generate(() -> command).limit(count).toList(),
            Long.MAX_VALUE,
            new ProposalListener() {
              @Override
              public void appended(long term, long index) {
                cluster.violated(
                    Invariant.PROPOSALS,
                    replica.node(),
                    "commands for another term to be refused",
                    "appended at " + index);
              }

              @Override
              public void refused(ProposalResult.Reason reason, long leader) {
                require(
                    reason != ProposalResult.Reason.OVERLOADED,
                    replica.node(),
                    "an idle node to admit as many proposals as its limits allow",
                    "refused: " + reason);
              }
            });
  }

  private void checkStatus(Status status) {
    int node = (int) status.node();
    require(
        status.leader() == cluster.checks().newestLeader(group)
            && status.applied() == status.lastIndex()
            && !status.confState().autoLeave(),
        node,
        "an idle member to know its leader, and to have finished all entries and membership changes",
        status);
    require(
        status.uncommittedBytes() == 0 && status.transferee() == Message.NOBODY,
        node,
        "an idle leader to have nothing pending",
        status);
    for (Status.Peer peer : status.peers()) {
      if (cluster.node((int) peer.node()).isUp()) {
        require(
            peer.replication() == Status.Replication.REPLICATE
                && peer.match() == status.lastIndex()
                && peer.inFlightMessages() == 0
                && peer.inFlightBytes() == 0,
            node,
            "an idle leader to have nothing in flight to its followers",
            peer);
      }
    }
  }

  private void afterLatencyBound(Runnable action) {
    world.later(cluster.health().latencyBoundNanos(), action);
  }

  private void forEachReplica(Consumer<SimGroup> action) {
    for (int node = 1; node <= cluster.nodes(); node++) {
      SimProcess process = cluster.node(node).process;
      if (process != null) {
        action.accept(process.group(group));
      }
    }
  }

  private void require(boolean holds, int node, String expected, Object actual) {
    if (!holds && cluster.health().isStableSince(startNanos)) {
      cluster.violated(Invariant.TIMELY, node, expected, "group " + group + ": " + actual);
    }
  }
}
