package io.raftoral.cli.command;

import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.cli.text.ScreenTable.Fit;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.PausedType;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code cluster status} command. */
@Command(
    name = "status",
    description = {
      "Show each node's role, share of the workflows, term, log indexes, state digest and labels.",
      "Nodes at the same index must have the same digest."
    })
final class StatusCommand extends ClientCommand {
  private static final int DIGEST_CHARACTERS = 16;

  @Override
  public Integer call() {
    try (RaftoralClient cluster = client.connect();
        ServerAdminClient servers = client.servers()) {
      if (servers.isServerCluster()) {
        ServerStatusReport report = new ServerStatusReport(servers.members());
        if (client.json()) {
          screen.line(Json.text(report.json()));
        } else {
          report.print(screen);
        }
        return report.leader().isPresent() ? ExitCode.OK : ExitCode.FAILED;
      }
      ClusterStatus status = cluster.clusterStatus();
      List<ImpairedNode> impaired = impairedNodes(cluster);
      List<PausedType> paused = leader(status).isPresent() ? pausedTypes(cluster) : null;
      if (client.json()) {
        ObjectNode json = json(status).putPOJO("impaired", impaired);
        screen.line(Json.text(json.set("pausedTypes", paused == null ? null : json(paused))));
      } else {
        print(status, impaired);
        if (paused != null) {
          paused.forEach(type -> screen.line(PauseTypeCommand.describe(type), Tone.BAD));
        }
      }
      return leader(status).isPresent() ? ExitCode.OK : ExitCode.FAILED;
    }
  }

  /** The status is useful even if this second request fails. */
  private List<ImpairedNode> impairedNodes(RaftoralClient cluster) {
    try {
      return cluster.impairedNodes();
    } catch (RefusedException e) {
      screen.err().println("Warning: slow and drained nodes are not shown: " + e.getMessage());
      return List.of();
    }
  }

  /** Returns null if the paused types are unknown. */
  private @Nullable List<PausedType> pausedTypes(RaftoralClient cluster) {
    try {
      return cluster.pausedTypes();
    } catch (RefusedException e) {
      screen.err().println("Warning: paused workflow types are not shown: " + e.getMessage());
      return null;
    }
  }

  private static ArrayNode json(List<PausedType> paused) {
    ArrayNode json = Json.object().arrayNode();
    for (PausedType type : paused) {
      json.addObject()
          .put("type", type.type())
          .put("since", type.since().toString())
          .put("heldSteps", type.heldSteps())
          .put("resuming", type.isResuming())
          .put("rate", type.rate())
          .put("periodMs", type.period().toMillis());
    }
    return json;
  }

  /**
   * Returns the leader of the newest term, because an older leader may not know yet that it was
   * deposed.
   */
  static Optional<NodeStatus> leader(ClusterStatus status) {
    return status.nodes().stream()
        .filter(node -> node.reachable() && node.role().equals("leader"))
        .max(Comparator.comparingLong(NodeStatus::term));
  }

  /** Describes nodes whose states differ at the same applied index, which should never happen. */
  static List<String> differences(ClusterStatus status) {
    SortedMap<Long, SortedMap<String, List<String>>> states = new TreeMap<>();
    for (NodeStatus node : status.nodes()) {
      if (node.reachable() && !node.stateDigest().isEmpty()) {
        states
            .computeIfAbsent(node.digestIndex(), index -> new TreeMap<>())
            .computeIfAbsent(node.stateDigest(), digest -> new ArrayList<>())
            .add(node.node());
      }
    }
    List<String> differences = new ArrayList<>();
    states.forEach((index, nodes) -> {
      if (nodes.size() > 1) {
        List<String> groups =
            nodes.values().stream()
                .sorted(Comparator.comparingInt((List<String> group) -> group.size()).reversed())
                .map(group -> String.join(", ", group))
                .toList();
        differences.add(
            "The states of "
                + String.join(" and of ", groups)
                + " differ at index "
                + index
                + ": take a backup, and start the node that differs from the others with an empty data directory. Keep its old directory.");
      }
    });
    return differences;
  }

  private static ObjectNode json(ClusterStatus status) {
    ObjectNode json = Json.object().put("cluster", status.cluster());
    json.put("leader", leader(status).map(NodeStatus::node).orElse(null));
    json.put("term", status.nodes().stream().mapToLong(NodeStatus::term).max().orElse(0));
    ArrayNode nodes = json.putArray("nodes");
    for (NodeStatus node : status.nodes()) {
      ObjectNode nodeJson = nodes.addObject();
      nodeJson
          .put("node", node.node())
          .put("address", node.address())
          .put("reachable", node.reachable())
          .put("role", node.role())
          .put("term", node.term())
          .put("leader", node.leader())
          .put("active", node.active())
          .put("share", node.share())
          .put("commitIndex", node.commitIndex())
          .put("appliedIndex", node.appliedIndex())
          .put("digestIndex", node.digestIndex())
          .put("stateDigest", node.stateDigest())
          .put("openRuns", node.openRuns())
          .put("endedRuns", node.endedRuns())
          .put("blockedRuns", node.blockedRuns())
          .put("freeDiskBytes", node.freeDiskBytes() < 0 ? null : node.freeDiskBytes())
          .put("console", node.console())
          .put("format", node.format() == 0 ? null : node.format());
      BuildRows.put(nodeJson, node.build());
      ArrayNode labels = nodeJson.putArray("labels");
      node.labels().forEach(labels::add);
      ArrayNode warnings = nodeJson.putArray("warnings");
      node.warnings().forEach(warnings::add);
    }
    return json;
  }

  private void print(ClusterStatus status, List<ImpairedNode> impaired) {
    ScreenTable table =
        new ScreenTable(
            List.of(
                Column.text("node"),
                new Column("address", Fit.WHOLE, false),
                Column.text("role"),
                Column.number("share"),
                Column.number("term"),
                Column.number("commit"),
                Column.number("applied"),
                Column.text("state digest"),
                new Column("open", Fit.WHOLE, true),
                new Column("ended", Fit.WHOLE, true)));
    for (NodeStatus node : status.nodes()) {
      if (!node.reachable()) {
        Cell none = new Cell("-", Tone.FAINT);
        table.row(
            List.of(
                Cell.of(node.node()),
                Cell.of(node.address()),
                new Cell("unreachable", Tone.BAD),
                none,
                none,
                none,
                none,
                none,
                none,
                none));
        continue;
      }
      String digest = node.stateDigest();
      String shortDigest = digest.substring(0, Math.min(DIGEST_CHARACTERS, digest.length()));
      table.row(
          List.of(
              Cell.of(node.node()),
              Cell.of(node.address()),
              new Cell(node.role(), node.role().equals("leader") ? Tone.GOOD : Tone.PLAIN),
              Cell.of(Math.round(100 * node.share()) + " %"),
              Cell.of(node.term()),
              Cell.of(node.commitIndex()),
              Cell.of(node.appliedIndex()),
              Cell.of(digest.isEmpty() ? "(pending)" : shortDigest + " at " + node.digestIndex()),
              Cell.of(node.openRuns()),
              Cell.of(node.endedRuns())));
    }
    screen.table(table);
    BuildRows.print(screen, status);
    for (NodeStatus node : status.nodes()) {
      if (!node.labels().isEmpty()) {
        screen.line("Labels of " + node.node() + ": " + String.join(", ", node.labels()));
      }
    }
    for (NodeStatus node : status.nodes()) {
      node.warnings().forEach(warning -> screen.line(node.node() + ": " + warning, Tone.BAD));
      for (ImpairedNode each : impaired) {
        if (each.node().equals(node.node()) && !node.warnings().contains(each.message())) {
          screen.line(each.node() + ": " + each.message(), Tone.BAD);
        }
      }
    }
    differences(status).forEach(difference -> screen.line(difference, Tone.BAD));
    if (leader(status).isEmpty()) {
      screen.line("The cluster has no leader.", Tone.BAD);
    }
  }
}
