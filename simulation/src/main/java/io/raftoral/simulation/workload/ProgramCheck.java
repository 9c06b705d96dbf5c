package io.raftoral.simulation.workload;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.wire.Format;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Validates a finished run of a {@link Program}. Its journal must match the reference interpreter
 * ({@link BranchReplay}), timers must not fire early, and signals must arrive once and in order.
 * Clients must have received the recorded update results, and each effect's input must follow from
 * the journal.
 */
final class ProgramCheck {
  /** Aborts a check with a description of the violation. */
  static final class CheckFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    CheckFailure(String what) {
      super(what, null, false, false);
    }
  }

  /**
   * The external influences on a run.
   *
   * @param stopped whether it may have been terminated or timed out
   * @param cancelled whether it may have been cancelled
   * @param answers the update results that clients received, by argument
   * @param origin the journal prefix that it copied in a restart
   * @param sent its requests in the log
   */
  record ExternalInputs(
      boolean stopped, boolean cancelled, Map<Long, String> answers, Origin origin, Sent sent) {}

  /** The requests to a workflow, in log order. */
  record Sent(LogOrder order, String workflowId) {
    /** Nothing was sent. */
    static final Sent NOTHING = new Sent(new LogOrder(), "");
  }

  /**
   * The journal prefix that a restarted run has copied.
   *
   * @param run the source run, or 0
   * @param position the last copied position
   */
  record Origin(long run, long position) {
    static final Origin NONE = new Origin(0, 0);

    boolean exists() {
      return run != 0;
    }

    /** Whether a position was copied. */
    boolean has(long at) {
      return exists() && at <= position;
    }
  }

  private final Finished run;
  private final String program;
  private final ExternalInputs inputs;
  private final Journals journals;

  private ProgramCheck(
      Finished run, String program, ExternalInputs inputs, EffectLedger.Seen seen) {
    this.run = run;
    this.program = program;
    this.inputs = inputs;
    long number = run.summary().run();
    this.journals =
        new Journals(
            run.journal(),
            seen.zeroTimers().getOrDefault(number, Set.of()),
            seen.postponements().getOrDefault(number, Map.of()));
  }

  /**
   * A finished run, as read from one replica.
   *
   * @param input the program, or its remainder after continue-as-new
   * @param journal the entries of all branches
   * @param format the format whose rules the run follows
   */
  record Finished(RunSummary summary, String input, List<HistoryEntry> journal, int format) {
    Finished(RunSummary summary, String input, List<HistoryEntry> journal) {
      this(summary, input, journal, Format.ELEVENTH);
    }
  }

  /** Describes a violation in a finished run, or returns null. */
  static @Nullable String check(
      Finished run, String program, ExternalInputs inputs, EffectLedger.Seen serviceCalls) {
    ProgramCheck check = new ProgramCheck(run, program, inputs, serviceCalls);
    try {
      require(
          run.input().equals(program) || program.endsWith("~" + run.input()),
          "its input is " + run.input());
      check.replay();
      check.checkSignalOrder();
      check.checkRequestsObserved();
      check.checkEffects(serviceCalls);
      return null;
    } catch (CheckFailure failure) {
      return failure.getMessage() + "\nprogram " + program + "\njournal " + check.formatJournal();
    }
  }

  private String formatJournal() {
    StringBuilder text = new StringBuilder();
    run.journal().forEach(c -> text.append("\n  ").append(c.text()));
    return text.toString();
  }

  private void replay() {
    JournalCursor main =
        new JournalCursor(journals, "", Program.initialHash(run.summary().version()), 0);
    RunStatus status = run.summary().status();
    String kind;
    try {
      kind = end(main);
    } catch (JournalCursor.Stopped stopped) {
      // The run may have been stopped after the program ended, but before its end was committed.
      kind = stopped.how();
      require(inputs.stopped(), "a run is " + kind + " without a request");
    }
    require(
        status.name().equalsIgnoreCase(kind.replace('-', '_')),
        "the run is " + status + ", its journal " + kind);
    require(main.isAtEnd(), "the journal has entries after the end");
    long positions = run.summary().checkpoints();
    require(
        positions == run.journal().size(),
        "its reported journal length is " + positions + " positions");
    journals
        .answers()
        .forEach((value, answer) -> {
          String clientResult = inputs.answers().get(value);
          require(
              clientResult == null || clientResult.equals(answer),
              "update " + value + " returned " + answer + ", not " + clientResult);
        });
  }

  /** Interprets the program, and returns the kind of its final entry. */
  private String end(JournalCursor main) {
    main.expectUpdateWaits(run.input().chars().filter(step -> step == 'W').count());
    try {
      long result = new BranchReplay(main, run.format()).run(run.input());
      main.handleRemainingMessages();
      HistoryEntry end = main.end("completed");
      require(
          end.value().equals("" + result),
          "the run returns " + end.value() + ", but its observed hash is " + result);
      return "completed";
    } catch (Program.Declined declined) {
      main.end("failed");
      return "failed";
    } catch (JournalCursor.Cancelled cancelled) {
      main.end("cancelled");
      require(inputs.cancelled(), "a run is cancelled without a request");
      return "cancelled";
    }
  }

  static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new CheckFailure(otherwise);
    }
  }

  /** Checks the order of signals. Clients number them from 1, and send them sequentially. */
  private void checkSignalOrder() {
    List<Long> received = new ArrayList<>();
    for (HistoryEntry entry : run.journal()) {
      if (entry.kind().equals("signal") && entry.name().equals(Program.SIGNAL)) {
        received.add(Long.parseLong(entry.value()));
      }
    }
    require(
        new HashSet<>(received).size() == received.size(),
        "a signal was received twice: " + received);
    if (Program.receivesInOrder(run.input())) {
      for (int i = 1; i < received.size(); i++) {
        require(
            received.get(i) == received.get(i - 1) + 1,
            "signals were received out of order, or lost: " + received);
      }
      boolean first =
          received.isEmpty()
              || received.getFirst() == 1
              || !run.input().equals(program)
              || wentToAnotherRun(received.getFirst() - 1);
      require(first, "the first signal was lost: " + received);
    }
  }

  /** Whether a signal occurs in the log only before this run's start. */
  private boolean wentToAnotherRun(long signal) {
    LogOrder order = inputs.sent().order();
    String workflowId = inputs.sent().workflowId();
    String requestId = WorkflowRequests.signalId(signal);
    long begun = order.begun(workflowId, order.position(run.summary().run(), 1));
    return order.request(workflowId, requestId, 0) < begun
        && order.request(workflowId, requestId, begun) == LogOrder.NEVER;
  }

  /**
   * Checks that each wait observed every request that precedes it in the log. Restarted and
   * continued runs are skipped, because their requests are split between two runs.
   */
  private void checkRequestsObserved() {
    Sent sent = inputs.sent();
    long runNumber = run.summary().run();
    if (inputs.origin().exists() || !run.input().equals(program) || program.indexOf('~') >= 0) {
      return;
    }
    LogOrder order = sent.order();
    long begun = order.begun(sent.workflowId(), order.position(runNumber, 1));
    if (begun == 0) {
      return;
    }
    boolean inOrder = Program.receivesInOrder(program);
    for (Journals.PassedOver assumption : journals.passedOver()) {
      boolean signal = assumption.requestId().startsWith("s");
      boolean end = assumption.requestId().equals(WorkflowRequests.END);
      if (signal && !inOrder || end && inputs.stopped()) {
        continue;
      }
      long known = order.position(runNumber, assumption.known());
      long acceptedIndex = order.request(sent.workflowId(), assumption.requestId(), begun);
      require(
          known == 0
              || acceptedIndex >= known
              || order.arrivedAfter(acceptedIndex, assumption.dueMs()),
          "request "
              + assumption.requestId()
              + " was accepted at index "
              + acceptedIndex
              + " but not delivered at position "
              + assumption.branch()
              + assumption.position()
              + ", after index "
              + known);
    }
    long stopped =
        inputs.stopped() && !inputs.cancelled()
            ? order.request(sent.workflowId(), WorkflowRequests.END, begun)
            : LogOrder.NEVER;
    for (HistoryEntry entry : run.journal()) {
      require(
          order.position(runNumber, entry.position()) <= stopped,
          "position "
              + entry.branch()
              + entry.position()
              + " was written after the run was terminated at "
              + stopped);
    }
  }

  /**
   * Compares the journal with the external service's calls: their inputs, occurrence and results.
   */
  private void checkEffects(EffectLedger.Seen serviceCalls) {
    long runNumber = run.summary().run();
    Map<EffectLedger.Place, EffectLedger.Place> executedEffects = new HashMap<>();
    for (EffectLedger.Call call : serviceCalls.calls()) {
      if (call.run() != runNumber) {
        continue;
      }
      EffectLedger.Place place = journals.normalize(call.place());
      EffectLedger.Place before = executedEffects.put(place, call.place());
      require(
          before == null || before.equals(call.place()), "an effect ran under two keys: " + call);
      Long expectedInput = journals.shown().get(place);
      require(expectedInput != null, "an effect ran where the program has none: " + call);
      require(
          expectedInput == null || call.shown() == expectedInput,
          "an effect's input does not follow from the journal: " + call);
      // A terminated run has its end at that position, which its owner may apply later than other
      // nodes.
      EffectLedger.Place outcomePosition = journals.done(place);
      require(
          !inputs.origin().has(outcomePosition.position()),
          "an effect that a restart had copied ran again: " + call);
      require(
          call.known() < outcomePosition.position() || journals.isStopAt(outcomePosition),
          "an effect started after its outcome was committed: " + call);
    }
    for (HistoryEntry entry : run.journal()) {
      boolean known = entry.kind().equals("effect") && !entry.value().equals(Program.UNKNOWN);
      EffectLedger.Place begun =
          journals.begun(new EffectLedger.Place(entry.branch(), entry.position()));
      boolean copied = inputs.origin().has(entry.position());
      boolean happened = copied || executedEffects.containsKey(begun);
      require(
          !known || happened || mayHaveStoppedEarly(entry),
          "an effect has an outcome and was never run: position "
              + entry.branch()
              + entry.position());
      require(
          !entry.kind().equals("effect")
              || !isNumber(entry.value())
              || wasAnswered(
                  serviceCalls, copied ? inputs.origin().run() : runNumber, begun, entry.value()),
          "the external service never returned the recorded outcome: position "
              + entry.branch()
              + entry.position());
    }
  }

  private boolean wasAnswered(
      EffectLedger.Seen serviceCalls, long runNumber, EffectLedger.Place begun, String value) {
    return serviceCalls.answered(runNumber, begun, value)
        || serviceCalls.calls().stream()
            .anyMatch(call ->
                journals.normalize(call.place()).equals(begun)
                    && serviceCalls.answered(runNumber, call.place(), value));
  }

  static boolean isNumber(String value) {
    return value.chars().allMatch(Character::isDigit);
  }

  /** Whether a timeout or crash may have stopped the effect before it reached the service. */
  private static boolean mayHaveStoppedEarly(HistoryEntry entry) {
    return entry.value().startsWith(TimeoutException.class.getName())
        || entry.value().startsWith(Program.RULED_OUT);
  }
}
