package io.raftoral.workflow.internal.node;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.annotated.DefaultRetries;
import io.raftoral.workflow.internal.base.LibraryCode;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.internal.engine.state.model.TypeTrait;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps an upgraded program from retrying its steps unnoticed. A type of edition 1 or 2 attempted a
 * step once unless it stated a policy, so that step's service may lack idempotency keys.
 *
 * <p>New runs get the default retries only once every member has announced the new code. It is
 * therefore enough that a node passes this check, on current state, before it announces its types.
 */
final class RetryUpgradeCheck {
  private final WorkflowEngine engine;
  private final String node;

  /** The application's types that do not acknowledge the upgrade. */
  private final List<WorkflowType<?, ?>> types;

  RetryUpgradeCheck(WorkflowEngine engine, String node, List<WorkflowType<?, ?>> registered) {
    this.engine = engine;
    this.node = node;
    types =
        registered.stream()
            .filter(_ -> !engine.isStandby())
            .filter(type -> !type.declaresEdition() && !type.acceptsDefaultRetries())
            .filter(type -> !(type.code() instanceof LibraryCode))
            .filter(type -> type.oldRules().equals(OldRules.NONE))
            .toList();
  }

  /** Whether the local state already knows every type, so that catching up adds nothing. */
  boolean knowsAllTypes() {
    List<NodeTypes> announcements = announcements();
    return types.stream().allMatch(type -> knownAs(type, announcements).isPresent());
  }

  /**
   * Checks the types against the local state.
   *
   * @throws ConfigurationException if this node must not take part with its code
   */
  void enforce() {
    List<NodeTypes> announcements = announcements();
    Set<TypeVersion> current = TypeTrait.EDITION_3.agreedBy(announcements);
    // Restoring a backup from before 0.5.0 can drop the announcements.
    boolean predatesEditions = announcements.isEmpty() && engine.hasRuns();
    List<String> problems = new ArrayList<>();
    for (WorkflowType<?, ?> type : types) {
      if (knownAs(type, announcements)
          .map(known -> !current.contains(known))
          .orElse(predatesEditions)) {
        addProblem(type, problems);
      }
    }
    if (!problems.isEmpty()) {
      throw new ConfigurationException(
          "node "
              + node
              + " cannot start: its cluster knows these workflow types from a release that did not"
              + " retry steps by default. New runs attempt a step without a retry policy 30 times,"
              + " which repeats its effect unless its service deduplicates idempotency keys."
              + String.join("", problems)
              + "\nSee UPGRADING.md#remove-editions");
    }
  }

  private static void addProblem(WorkflowType<?, ?> type, List<String> problems) {
    DefaultRetries retries = DefaultRetries.of(type);
    String subject = "\n- " + type.name() + " version " + type.version() + ": ";
    if (!retries.steps().isEmpty()) {
      problems.add(
          subject
              + "state retry on "
              + String.join(", ", retries.steps())
              + "; retry = @Retry(attempts = 1) keeps the single attempt, which stored runs need, because each of their attempts has its own key");
    }
    if (!retries.isComplete()) {
      problems.add(
          subject
              + "its steps cannot all be inspected. Make sure that each at-least-once step states"
              + " a retry policy (RetryPolicy.NONE keeps the single attempt). Then "
              + (type.code() instanceof CodeFingerprint.Written
                  ? "add defaultRetriesAccepted = true to @DistributedWorkflow"
                  : "call withDefaultRetriesAccepted() on the WorkflowType"));
    }
  }

  /** Returns the type's own version if it was announced, or else its newest announced version. */
  private static Optional<TypeVersion> knownAs(
      WorkflowType<?, ?> type, List<NodeTypes> announcements) {
    return announcements.stream()
        .flatMap(member -> member.types().stream())
        .filter(known -> known.type().equals(type.name()))
        .max(
            Comparator.comparing((TypeVersion known) -> known.version() == type.version())
                .thenComparingInt(TypeVersion::version));
  }

  /** After a restore under other names, only the former members have announced anything. */
  private List<NodeTypes> announcements() {
    List<NodeTypes> all = engine.views().nodes();
    List<NodeTypes> ofMembers = all.stream().filter(each -> engine.isMember(each.node())).toList();
    return ofMembers.isEmpty() ? all : ofMembers;
  }
}
