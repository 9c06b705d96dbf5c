package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.proto.v1.ClientProto.Ejection;
import io.raftoral.proto.v1.ClientProto.Ejection.State;
import io.raftoral.proto.v1.ClientProto.HealthReport;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;

/** Runs each node's {@link Outliers} and {@link EjectionPolicy} on scripted measurements. */
final class DetectorCluster {
  final List<Node> nodes;
  final Set<Long> drained = new HashSet<>();
  boolean enabled = true;
  int ejections;
  private int leader = 1;
  private long term = 1;
  private long nowMs = 60_000;

  final class Node {
    final long id;
    long syncMs = 2;
    long delayMs;
    long applyLagMs;
    String failingEffect = "";
    boolean up = true;
    boolean leaving;
    private long startMs;
    private Outliers outliers = new Outliers();
    private EjectionPolicy policy = new EjectionPolicy(outliers);
    private Ejection known = Ejection.getDefaultInstance();

    Node(long id) {
      this.id = id;
    }

    void restart() {
      startMs = nowMs;
      outliers = new Outliers();
      policy = new EjectionPolicy(outliers);
      known = Ejection.getDefaultInstance();
      if (id == leader) {
        elect(leader % nodes.size() + 1);
      }
    }

    private HealthReport report() {
      HealthReport.Builder report =
          HealthReport.newBuilder()
              .setHolder(new Holder(id, startMs).encode())
              .setWarm(nowMs - startMs >= 60_000)
              .setLeaving(leaving)
              .setSyncMs(syncMs)
              .setApplyLagMs(applyLagMs)
              .setFailingEffect(failingEffect)
              .setEjection(known);
      for (Node peer : nodes) {
        if (peer.up && peer.id != id) {
          report.putDelayMs(peer.id, delayMs + peer.delayMs);
        }
      }
      return report.build();
    }
  }

  DetectorCluster(int size) {
    nodes = LongStream.rangeClosed(1, size).mapToObj(Node::new).toList();
  }

  Node node(int id) {
    return nodes.get(id - 1);
  }

  void elect(int node) {
    leader = node;
    term++;
  }

  /** Returns the leader's decision after this time. */
  Ejection run(int seconds) {
    List<Long> voters = nodes.stream().map(node -> node.id).toList();
    List<Node> running = nodes.stream().filter(node -> node.up).toList();
    for (int i = 0; i < 5 * seconds; i++) {
      nowMs += 200;
      Map<Long, HealthReport> reports = new TreeMap<>();
      running.forEach(node -> reports.put(node.id, node.report()));
      State before = node(leader).known.getState();
      for (Node node : running) {
        node.outliers.add(reports, voters);
        node.known =
            node.policy.update(
                new EjectionPolicy.View(nowMs, reports, voters, drained, enabled),
                node.id == leader ? term : Ownership.NO_TERM);
      }
      ejections +=
          before != State.STATE_ASIDE && node(leader).known.getState() == State.STATE_ASIDE ? 1 : 0;
    }
    return node(leader).known;
  }

  /** Returns the node that is aside after this time; 0 if none is. */
  long asideAfter(int seconds) {
    Ejection decision = run(seconds);
    return decision.getState() == State.STATE_ASIDE ? decision.getHolder().getNode() : 0;
  }

  /** Returns why the leader suspects a node; empty if it does not. */
  String cause(long node) {
    Outliers.Finding finding = node(leader).outliers.finding(node);
    return finding == null ? "" : finding.cause();
  }
}
