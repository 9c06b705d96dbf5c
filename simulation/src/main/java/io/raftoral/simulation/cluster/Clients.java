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
 * The clients of replicated registers, what they know of them, and what is known of their requests.
 */
final class Clients {
  private final SimCluster cluster;
  private final List<SimClient> clients = new ArrayList<>();
  private final History history = new History();
  private final Map<Integer, Long> lastSeen = new HashMap<>();
  private final Map<Long, Long> placedUpTo = new HashMap<>();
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

  void heal() {
    clients.forEach(SimClient::heal);
  }

  void stop() {
    clients.forEach(SimClient::stop);
  }

  /** What the healed cluster still owes them, null if nothing. */
  @Nullable String waitFor() {
    for (int i = 0; i < clients.size(); i++) {
      if (clients.get(i).completedSinceHeal() == 0) {
        return "client " + (i + 1) + " has had no answer since";
      }
    }
    return null;
  }

  History history() {
    return history;
  }

  /** Has a node answer a request; one that is down refuses by not being there. */
  void request(int node, History.Call call, SimClient.Answer answer) {
    SimProcess process = cluster.node(node).process;
    if (process == null) {
      answer.refused(0, Mark.COMMAND_REFUSED);
    } else {
      process.request(call, answer);
    }
  }

  /** A command was applied at this place of a group's log. */
  void placed(long group, KvCommand command, long index, int ordinal) {
    long position = History.position(index, ordinal);
    if (position > placedUpTo.getOrDefault(group, 0L)) {
      placedUpTo.put(group, position);
      history.placed(command, position);
    }
  }

  /** A number for one more proposal. */
  long nextProposal() {
    return ++proposals;
  }

  /** What a client last saw in a register: a compare-and-set that never fits would test nothing. */
  long lastSeen(int key) {
    return lastSeen.getOrDefault(key, 0L);
  }

  void seen(int key, long value) {
    lastSeen.put(key, value);
  }
}
