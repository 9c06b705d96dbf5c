package io.raftoral.simulation.cluster;

import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.cluster.KvState.KvCommand;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The simulated clients that read and write the replicated key-value registers ({@link KvState}),
 * and the history of their requests.
 */
final class Clients {
  private final SimCluster cluster;
  private final List<SimClient> clients = new ArrayList<>();
  private final History history = new History();
  private final Map<Integer, Long> lastSeen = new HashMap<>();
  private final Map<Long, Long> lastPositionByGroup = new HashMap<>();
  private long proposals;

  Clients(SimCluster cluster) {
    this.cluster = cluster;
  }

  void start(World world, Workload workload) {
    for (int number = 1; number <= workload.clients(); number++) {
      SimClient client = new SimClient(cluster, world, number, workload);
      clients.add(client);
      client.start();
    }
  }

  /** Tells the clients that the cluster has been healed, which means that all faults have ended. */
  void heal() {
    clients.forEach(SimClient::heal);
  }

  void stop() {
    clients.forEach(SimClient::stop);
  }

  /** Describes a response that is still outstanding after healing, or returns null. */
  @Nullable String waitFor() {
    for (int i = 0; i < clients.size(); i++) {
      if (clients.get(i).completedSinceHeal() == 0) {
        return "client " + (i + 1) + " has received no response since healing";
      }
    }
    return null;
  }

  History history() {
    return history;
  }

  /** Delivers a request to a node. It is refused if the node is down. */
  void request(int node, History.Call call, SimClient.Answer answer) {
    SimProcess process = cluster.node(node).process;
    if (process == null) {
      answer.refused(0, Mark.COMMAND_REFUSED);
    } else {
      process.request(call, answer);
    }
  }

  /** Records the log position at which a command was first applied. */
  void placed(long group, KvCommand command, long index, int ordinal) {
    long position = History.position(index, ordinal);
    if (position > lastPositionByGroup.getOrDefault(group, 0L)) {
      lastPositionByGroup.put(group, position);
      history.placed(command, position);
    }
  }

  /** Returns a unique proposal number. */
  long nextProposal() {
    return ++proposals;
  }

  /**
   * Returns a register's last observed value, so that compare-and-set operations sometimes succeed.
   */
  long lastSeen(int key) {
    return lastSeen.getOrDefault(key, 0L);
  }

  void seen(int key, long value) {
    lastSeen.put(key, value);
  }
}
