package io.raftoral.simulation.workload;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.state.model.Announcement;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.model.TypeTrait;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Checks that each new run gets the edition that the deployed code declares. */
final class EditionRules {
  private static final List<Mark> MARKS =
      List.of(Mark.EDITION_1_RUN, Mark.EDITION_2_RUN, Mark.EDITION_3_RUN);

  private final ReferenceState.Rule rule;
  private final Marks marks;

  /** The editions that any process has declared so far. */
  private final Map<TypeVersion, Set<Integer>> declared = new HashMap<>();

  private final Map<Long, Integer> editionByRun = new HashMap<>();

  EditionRules(ReferenceState.Rule rule, Marks marks) {
    this.rule = rule;
    this.marks = marks;
  }

  /** Records the types of a new process, and returns them. */
  List<WorkflowType<?, ?>> register(List<WorkflowType<?, ?>> types) {
    for (WorkflowType<?, ?> type : types) {
      declared
          .computeIfAbsent(new TypeVersion(type.name(), type.version()), _ -> new HashSet<>())
          .add(type.oldRules().edition());
    }
    return types;
  }

  void checkNewRun(ReferenceState.Step step, RunInfo run) {
    int edition = run.rules().edition();
    editionByRun.put(run.run(), edition);
    marks.hit(MARKS.get(edition - 1));
    int expected = expectedEdition(step, run);
    rule.require(edition == expected, "a run of edition " + expected, run);
    rule.require(edition == 1 || run.cooperative(), "only edition 1 to use threads", run);
  }

  int editionOf(long run) {
    return Objects.requireNonNull(editionByRun.get(run));
  }

  private int expectedEdition(ReferenceState.Step step, RunInfo run) {
    if (step.command() instanceof Command.Restart restart
        && run.lineage().restartOf() == restart.sourceRun()
        && restart.prefixes().stream().anyMatch(prefix -> !prefix.outcomes().isEmpty())) {
      return editionOf(restart.sourceRun());
    }
    TypeVersion type = new TypeVersion(run.type(), run.version());
    Set<Integer> editions = declared.getOrDefault(type, Set.of());
    if (editions.size() == 1) {
      return editions.iterator().next();
    }
    // During a migration, a run gets the oldest edition that a member with the type has announced.
    ConfState members = step.meta().applied().confState();
    int announced =
        step.state().nodes().stream()
            .filter(node -> node.types().contains(type))
            .filter(
                node ->
                    members.voters().contains(node.node())
                        || members.votersOutgoing().contains(node.node())
                        || members.learners().contains(node.node()))
            .mapToInt(node -> announcedEdition(node.announcement(), type))
            .min()
            .orElse(1);
    return Math.min(announced, newestIn(step.meta().format()));
  }

  private static int announcedEdition(Announcement announcement, TypeVersion type) {
    return announcement.has(TypeTrait.EDITION_3, type)
        ? 3
        : announcement.has(TypeTrait.EDITION_2, type) ? 2 : 1;
  }

  /** Returns the newest edition of the release that introduced a format. */
  static int newestIn(int format) {
    return format >= Format.NINTH ? 3 : format >= Format.SIXTH ? 2 : 1;
  }
}
