package io.raftoral.workflow.internal.engine.oldruns;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.internal.analysis.CodeAnalysis;
import io.raftoral.workflow.internal.analysis.Initialization;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.operation.HandlerBranches;
import io.raftoral.workflow.internal.engine.operation.OldRunSupport;
import io.raftoral.workflow.internal.engine.operation.RunContext;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchJournal;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.Collections;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Handles the signals and updates that were sent together with a run's start. Their handlers run at
 * the end of the workflow's {@link Initialization}, before the rest of its code, if that is safe.
 * Only edition 1 runs do so; others handle them at the first step or wait.
 *
 * <p>A deployment can change the result of that analysis, so a run records the step. For older
 * runs, and if the step no longer exists, the journal shows the position. The analysis then only
 * chooses among the steps at that position, which record nothing.
 */
final class EarlyStartMessages implements OldRunSupport.StartMessages {
  private static final String DECISION = "handle messages first";

  /** How many entries are searched for the end of the early handling. */
  private static final int MAX_SEARCHED = 1_024;

  private final RunContext context;
  private volatile boolean undecided = true;

  /** The step after which the messages are handled; null unless that is still to come. */
  private volatile @Nullable String pendingStep;

  /** False if the step is not recorded, and the deployed code would handle no message early. */
  private boolean isStepReliable;

  /** The names of the messages that the journal shows as handled early, by position. */
  private NavigableMap<Long, String> recorded = Collections.emptyNavigableMap();

  /** The steps without an entry that should precede those messages, and have not occurred yet. */
  private Set<String> expectedSteps = Set.of();

  EarlyStartMessages(RunContext context) {
    this.context = context;
  }

  /**
   * Decides whether the messages are handled directly after the initialization. The decision is
   * recorded in the journal, so that neither a failover nor a deployment changes the positions of
   * later effects, and with them their idempotency keys.
   */
  @Override
  public void decide() {
    if (!undecided) {
      return;
    }
    BranchJournal journal = context.branch().journal();
    Outcome next = journal.peekNext();
    if (next != null && !(next instanceof Outcome.LimitReached) && !next.name().equals(DECISION)) {
      // The code that wrote the journal had no handler here.
      return;
    }
    undecided = false;
    RunInfo run = context.info();
    WorkflowTypes types = context.services().capabilities().types();
    Initialization initialization =
        CodeAnalysis.of(Objects.requireNonNull(types.find(run.type(), run.version())))
            .initialization();
    if (context.<Boolean>compute(DECISION, Boolean.class, () -> recordStep(initialization))) {
      expect(initialization, journal.lastNotes().getStartPoint());
      if (initialization.readAfterMessages() != null) {
        types.warnOnce(
            run,
            "handles its start message before it reads "
                + initialization.readAfterMessages()
                + ". If it then awaits the change that this message makes, it waits forever: restart it from the beginning");
      }
    } else if (initialization.earlyRead() != null) {
      types.warnOnce(
          run,
          "started with a message, but reads "
              + initialization.earlyRead()
              + " before its handlers can run. If that read must see the message, await it first");
    }
  }

  private boolean recordStep(Initialization initialization) {
    if (initialization.handlesMessages()) {
      context
          .branch()
          .journal()
          .annotateNext(
              EntryNotes.newBuilder()
                  .setStartPoint(step(initialization.end(), initialization.name()))
                  .build());
    }
    return initialization.handlesMessages();
  }

  private static String step(Initialization.End kind, String name) {
    return kind + " " + name;
  }

  private void expect(Initialization initialization, String recordedStep) {
    String step =
        recordedStep.isEmpty() ? step(initialization.end(), initialization.name()) : recordedStep;
    isStepReliable = !recordedStep.isEmpty() || initialization.handlesMessages();
    boolean isVariable =
        initialization.end() == Initialization.End.ASSIGNMENT
            && !initialization.plainFields().contains(initialization.name());
    expectedSteps = new HashSet<>();
    if (recordedStep.isEmpty() && (isVariable || !isStepReliable)) {
      // The step may have moved. Initial assignments must not overwrite those of the handlers.
      initialization
          .plainFields()
          .forEach(field -> expectedSteps.add(step(Initialization.End.ASSIGNMENT, field)));
    } else {
      expectedSteps.add(step);
    }
    if (!context.branch().journal().isLive()) {
      recorded = findRecordedMessages();
    }
    pendingStep = step;
  }

  /**
   * The early handling is a wait for a timer that was never set, before any other wait or effect.
   */
  @SuppressWarnings("MixedMutabilityReturnType")
  private NavigableMap<Long, String> findRecordedMessages() {
    NavigableMap<Long, String> messages = new TreeMap<>();
    BranchJournal journal = context.branch().journal();
    long from = journal.position() + 1;
    for (JournalEntry entry :
        context
            .services()
            .reader()
            .journal(context.info(), BranchPath.MAIN, from, journal.nextPosition(), MAX_SEARCHED)) {
      if (entry.tag().branch().equals(BranchPath.MAIN)) {
        switch (entry.outcome()) {
          case Outcome.Received message -> messages.put(entry.position(), message.name());
          case Outcome.TimerFired _ -> {
            messages.put(entry.position(), "");
            return messages;
          }
          case Outcome.TimerSet _, Outcome.EffectDone _, Outcome.Forked _, Outcome.ChildEnded _ -> {
            return Collections.emptyNavigableMap();
          }
          case Outcome.Computed marker
              when marker.name().equals(HandlerBranches.REMAINING_MESSAGES) -> {
            return Collections.emptyNavigableMap();
          }
          default -> {}
        }
      }
    }
    return Collections.emptyNavigableMap();
  }

  @Override
  public void onStep(Initialization.End kind, String name) {
    if (pendingStep != null && !context.branch().scope().isNested()) {
      String step = step(kind, name);
      expectedSteps.remove(step);
      boolean isPending = step.equals(pendingStep);
      boolean isInitialized = expectedSteps.isEmpty() || isPending && isStepReliable;
      if (recorded.isEmpty() ? isPending : isInitialized && areRecordedNext()) {
        handle();
      }
    }
  }

  /** Called before an operation, which cannot precede messages that the journal has next. */
  @Override
  public void beforeOperation() {
    if (pendingStep != null && areRecordedNext()) {
      handle();
    }
  }

  private boolean areRecordedNext() {
    Branch main = context.branch();
    long next = main.journal().position() + 1;
    return recorded.containsKey(next)
        && recorded.tailMap(next).values().stream()
            .allMatch(name -> name.isEmpty() || main.scope().isHandled(name));
  }

  private void handle() {
    pendingStep = null;
    context.waits().handlePendingMessages();
  }

  /**
   * Called when the code reaches a wait, side effect or fork. This ends the initialization, even if
   * the code has skipped its last step.
   */
  @Override
  public void onYield() {
    if (undecided || pendingStep != null) {
      beforeOperation();
      undecided = false;
      pendingStep = null;
    }
  }
}
