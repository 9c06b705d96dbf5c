package io.raftoral.cli.command;

import io.raftoral.cli.command.ServerAdminClient.MemberReport;
import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.cli.text.ScreenTable.Fit;
import io.raftoral.cli.text.Tone;
import io.raftoral.proto.v1.ServerProto.ServerStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The output of {@code cluster status} for standalone Raft servers. */
record ServerStatusReport(List<MemberReport> members) {
  Optional<String> leader() {
    return ServerAdminClient.leader(members).map(MemberReport::name);
  }

  private static ServerStatus status(MemberReport member) {
    return Objects.requireNonNullElse(member.status(), ServerStatus.getDefaultInstance());
  }

  ObjectNode json() {
    ServerStatus newest =
        members.stream()
            .filter(member -> member.status() != null)
            .map(ServerStatusReport::status)
            .max(Comparator.comparingLong(ServerStatus::getTerm))
            .orElse(ServerStatus.getDefaultInstance());
    ObjectNode json =
        Json.object()
            .put("cluster", newest.getCluster())
            .put("leader", leader().orElse(null))
            .put("term", newest.getTerm());
    ArrayNode nodes = json.putArray("nodes");
    for (MemberReport member : members) {
      ServerStatus status = status(member);
      ArrayNode warnings =
          nodes
              .addObject()
              .put("node", member.name())
              .put("address", member.address())
              .put("reachable", member.status() != null)
              .put("role", status.getRole())
              .put("term", status.getTerm())
              .put("leader", status.getLeader().isEmpty() ? null : status.getLeader())
              .put("commitIndex", status.getCommitIndex())
              .put("appliedIndex", status.getAppliedIndex())
              .putArray("warnings");
      status.getWarningsList().forEach(warnings::add);
    }
    return json;
  }

  void print(Screen screen) {
    ScreenTable table =
        new ScreenTable(
            List.of(
                Column.text("node"),
                new Column("address", Fit.WHOLE, false),
                Column.text("role"),
                Column.number("term"),
                Column.number("commit"),
                Column.number("applied")));
    Cell none = new Cell("-", Tone.FAINT);
    for (MemberReport member : members) {
      ServerStatus status = member.status();
      Cell name = Cell.of(member.name());
      Cell address = Cell.of(member.address());
      table.row(
          status == null
              ? List.of(name, address, new Cell("unreachable", Tone.BAD), none, none, none)
              : List.of(
                  name,
                  address,
                  new Cell(
                      status.getRole(), status.getRole().equals("leader") ? Tone.GOOD : Tone.PLAIN),
                  Cell.of(status.getTerm()),
                  Cell.of(status.getCommitIndex()),
                  Cell.of(status.getAppliedIndex())));
    }
    screen.table(table);
    for (MemberReport member : members) {
      status(member)
          .getWarningsList()
          .forEach(warning -> screen.line(member.name() + ": " + warning, Tone.BAD));
    }
    if (leader().isEmpty()) {
      screen.line("The cluster has no leader.", Tone.BAD);
    }
  }
}
