package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workload.ReferenceState.Step;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Applied.RequestStatus;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Request;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the commands that create, reconfigure, pause, drain, purge and delete queues, and that the
 * queues' counts stay consistent. {@link QueueModel} checks the order of dispatch.
 */
final class QueueRules {
  private final ReferenceState.Rule rule;
  private final Marks marks;
  private final RunRules runs;

  /** Each queue as of its latest change by an operator. */
  private final Map<String, QueueDescription> queues = new TreeMap<>();

  /** The limits that were last declared for each queue. */
  private final Map<String, QueueLimits> declared = new HashMap<>();

  QueueRules(ReferenceState.Rule rule, Marks marks, RunRules runs) {
    this.rule = rule;
    this.marks = marks;
    this.runs = runs;
  }

  void check(Step step) {
    switch (step.command()) {
      case Command.PutQueue put -> checkPut(step, put.request());
      case Command.ChangeQueue change -> checkChange(step, change.request());
      case Command.StartWithOptions start when start.queue() != null -> {
        QueueEntry entry = Objects.requireNonNull(start.queue());
        long holders =
            queued(entry.queue())
                .filter(other ->
                    !entry.deduplicationKey().isEmpty()
                        && other.deduplicationKey().equals(entry.deduplicationKey()))
                .count();
        rule.require(
            step.status() == RequestStatus.DUPLICATE ? holders == 1 : holders <= 1,
            "a deduplication key to be taken exactly while one run is queued under it",
            holders);
      }
      default -> {}
    }
  }

  private void checkPut(Step step, Request.PutQueue put) {
    QueueDescription before = queues.get(put.name());
    QueueDescription after = refresh(step, put.name(), put.seen());
    if (step.status() == RequestStatus.ACCEPTED) {
      rule.require(
          after != null
              && after.limits().equals(put.limits())
              && (before == null
                  || before.paused() == after.paused() && before.draining() == after.draining()),
          "new limits to change nothing else",
          after);
      rule.require(
          !put.declared() || !put.limits().equals(declared.get(put.name())),
          "a repeated declaration to keep an operator's limits",
          before);
      if (put.declared()) {
        declared.put(put.name(), put.limits());
      }
    } else if (put.declared() && !put.limits().equals(declared.get(put.name()))) {
      declared.remove(put.name());
    }
  }

  private void checkChange(Step step, Request.ChangeQueue change) {
    QueueDescription after = refresh(step, change.name(), change.seen());
    if (step.status() == RequestStatus.ACCEPTED) {
      boolean empty = queued(change.name()).findAny().isEmpty();
      boolean applied =
          switch (change.kind()) {
            case PAUSE -> after != null && after.paused();
            case RESUME -> after != null && !after.paused() && !after.draining();
            case DRAIN -> after != null && after.draining();
            // A schedule may replace a purged run at once.
            case PURGE ->
                empty || step.events().stream().anyMatch(Applied.Started.class::isInstance);
            case DELETE -> after == null && empty;
          };
      rule.require(applied, "a change of a queue to take effect as requested", after);
    }
  }

  private @Nullable QueueDescription refresh(Step step, String name, String expectedRevision) {
    QueueDescription after = step.state().queue(name, step.meta().clockMs());
    QueueDescription before = after == null ? queues.remove(name) : queues.put(name, after);
    String oldRevision = before == null ? "" : before.revision();
    boolean accepted = step.status() == RequestStatus.ACCEPTED;
    rule.require(
        accepted != oldRevision.equals(after == null ? "" : after.revision()),
        "the revision of a queue to change with each accepted request",
        after);
    rule.require(
        !accepted || expectedRevision.isEmpty() || expectedRevision.equals(oldRevision),
        "a conditional change to need the expected revision",
        before);
    if (after == null && before != null) {
      marks.hit(Mark.QUEUE_DELETED);
      declared.remove(name);
    }
    if (after != null) {
      QueueLimits limits = after.limits();
      boolean limited =
          after.paused()
              || limits.rate() > 0
              || limits.runningPerKey() > 0 && after.running() >= limits.runningPerKey()
              || limits.running() > 0 && after.running() >= limits.running();
      rule.require(
          after.running() >= 0 && (limited || after.waiting() == 0),
          "a queue to dispatch whatever its limits allow",
          after);
    }
    return after;
  }

  private Stream<QueueEntry> queued(String queue) {
    return runs.open().stream()
        .filter(run -> run.queued)
        .map(run -> Objects.requireNonNull(run.info.origin().queued()).entry())
        .filter(entry -> entry.queue().equals(queue));
  }
}
