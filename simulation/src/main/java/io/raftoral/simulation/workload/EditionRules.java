package io.raftoral.simulation.workload;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.model.TypeTrait;
import io.raftoral.workflow.wire.FormatFeature;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Checks that each new run gets the edition that the deployed code declares. */
final class EditionRules {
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
          .add(type.edition());
    }
    return types;
  }

  void checkNewRun(ReferenceState.Step step, RunInfo run) {
    int edition = run.rules().edition();
    editionByRun.put(run.run(), edition);
    marks.hit(edition == 2 ? Mark.EDITION_2_RUN : Mark.EDITION_1_RUN);
    int expected = expectedEdition(step, run);
    rule.require(edition == expected, "a run of edition " + expected, run);
    rule.require(edition == 1 || run.cooperative(), "edition 2 to be cooperative", run);
  }

  private int expectedEdition(ReferenceState.Step step, RunInfo run) {
    if (step.command() instanceof Command.Restart restart
        && run.lineage().restartOf() == restart.sourceRun()
        && restart.prefixes().stream().anyMatch(prefix -> !prefix.outcomes().isEmpty())) {
      return Objects.requireNonNull(editionByRun.get(restart.sourceRun()));
    }
    TypeVersion type = new TypeVersion(run.type(), run.version());
    Set<Integer> editions = declared.getOrDefault(type, Set.of());
    if (editions.size() == 1) {
      return editions.iterator().next();
    }
    // During a migration, all members that have the type must have announced edition 2.
    ConfState members = step.meta().applied().confState();
    Set<Boolean> announced =
        step.state().nodes().stream()
            .filter(node -> node.types().contains(type))
            .filter(
                node ->
                    members.voters().contains(node.node())
                        || members.votersOutgoing().contains(node.node())
                        || members.learners().contains(node.node()))
            .map(node -> node.announcement().has(TypeTrait.EDITION_2, type))
            .collect(Collectors.toSet());
    return FormatFeature.EDITIONS.isIn(step.meta().format()) && announced.equals(Set.of(true))
        ? 2
        : 1;
  }
}
