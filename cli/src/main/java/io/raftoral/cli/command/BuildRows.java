package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.NodeStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Formats the builds and replay checks in {@code cluster status}. A build is the version of the
 * workflow code that a node runs, and its replay check tests that code against the open runs. See
 * docs/deployments.md.
 */
final class BuildRows {
  private BuildRows() {}

  static void print(Screen screen, ClusterStatus status) {
    Map<String, List<String>> nodesByBuild = new LinkedHashMap<>();
    Map<String, BuildStatus> checks = new LinkedHashMap<>();
    Set<BuildStatus.PendingMarker> markers = new LinkedHashSet<>();
    for (NodeStatus node : status.nodes()) {
      BuildStatus build = node.build();
      if (build != null) {
        nodesByBuild.computeIfAbsent(build.id(), _ -> new ArrayList<>()).add(node.node());
        markers.addAll(build.pendingMarkers());
        boolean hadNothingToCheck =
            build.replayCheck().equals(BuildStatus.PASSED)
                && build.totalRuns() + build.blockedRuns() == 0;
        if (!build.replayCheck().equals(BuildStatus.SKIPPED) && !hadNothingToCheck) {
          checks.put(node.node(), build);
        }
      }
    }
    nodesByBuild.forEach(
        (build, nodes) -> screen.line("Build " + build + ": " + String.join(", ", nodes)));
    checks.forEach((node, build) ->
        screen.line(
            "Replay check of " + node + ": " + describe(build),
            build.regressions() > 0 ? Tone.BAD : Tone.PLAIN));
    for (BuildStatus.PendingMarker marker : markers) {
      screen.line(
          "Marker \"%s\" of %s version %s waits for %s"
              .formatted(
                  marker.changeId(),
                  marker.type(),
                  marker.version(),
                  String.join(", ", marker.waitingFor())));
    }
  }

  private static String describe(BuildStatus build) {
    return build.replayCheck()
        + (build.gated() ? ", accepts no work" : "")
        + "; %s of %s runs checked, %s blocked, %s regressions, %s inconclusive"
            .formatted(
                build.checkedRuns(),
                build.totalRuns(),
                build.blockedRuns(),
                build.regressions(),
                build.inconclusiveRuns());
  }

  static void put(ObjectNode node, @Nullable BuildStatus build) {
    if (build == null) {
      node.putNull("build");
      return;
    }
    ArrayNode markers =
        node.putObject("build")
            .put("id", build.id())
            .put("replayCheck", build.replayCheck())
            .put("gated", build.gated())
            .put("checkedRuns", build.checkedRuns())
            .put("totalRuns", build.totalRuns())
            .put("inconclusiveRuns", build.inconclusiveRuns())
            .put("blockedRuns", build.blockedRuns())
            .put("regressions", build.regressions())
            .putArray("pendingMarkers");
    for (BuildStatus.PendingMarker marker : build.pendingMarkers()) {
      ArrayNode waitingFor =
          markers
              .addObject()
              .put("type", marker.type())
              .put("version", marker.version())
              .put("changeId", marker.changeId())
              .putArray("waitingFor");
      marker.waitingFor().forEach(waitingFor::add);
    }
  }
}
