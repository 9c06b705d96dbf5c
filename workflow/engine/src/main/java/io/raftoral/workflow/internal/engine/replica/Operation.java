package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Doubt;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.ChildStart;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import io.raftoral.workflow.internal.wire.Result;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The deterministic part of a call that workflow code makes at a journal position. A replica that
 * requests a different operation than the recorded one has diverged.
 */
public sealed interface Operation {

  /** The maximum length of a value in a divergence report. */
  int MAX_VALUE_CHARS = 200;

  /** The maximum length of the name from which a suggested change ID is built, in characters. */
  int MAX_CHANGE_ID_CHARS = 64;

  /** Whether {@code recorded} is a possible outcome of this operation. */
  default boolean matches(Outcome recorded) {
    if (recorded instanceof Outcome.LimitReached) {
      return !(this instanceof End || this instanceof BranchEnd || this instanceof Join);
    }
    if (recorded instanceof Outcome.Cancelled) {
      return isCancellable() || this instanceof Send;
    }
    return switch (this) {
      case Assign a ->
          recorded instanceof Outcome.Assigned r
              && r.variable().equals(a.variable)
              && (!(r.result() instanceof Result.Value v) || a.inFormOf(r).isSameAs(v.json()));
      case Effect e ->
          recorded instanceof Outcome.EffectDone r
                  && r.name().equals(e.name)
                  && r.attempt() == e.attempt
              || recorded instanceof Outcome.EffectIntent intent && intent.name().equals(e.name)
              || isHandledSignal(e.signals, recorded);
      case Compute c -> recorded instanceof Outcome.Computed r && r.name().equals(c.name);
      case SetTimer s -> recorded instanceof Outcome.TimerSet r && r.durationMs() == s.durationMs;
      case Wait w -> w.isEndedBy(recorded);
      case Poll p ->
          recorded instanceof Outcome.NothingReceived n && n.signal().equals(p.signal)
              || recorded instanceof Outcome.Received r && r.entry().name().equals(p.signal);
      case UpdateResponse a ->
          recorded instanceof Outcome.Answered r
              && r.requestId().equals(a.requestId)
              && isSameResult(a.value, a.result, r.result());
      case Fork f ->
          recorded instanceof Outcome.Forked r && r.join() == f.join && r.children() == f.children;
      case AwaitJoin j ->
          recorded instanceof Outcome.Joined || isHandledSignal(j.signals, recorded);
      case Join j -> recorded instanceof Outcome.Joined r && r.decidedBy() == j.decidedBy;
      case BranchEnd b ->
          recorded instanceof Outcome.BranchEnded r && isSameResult(null, b.result, r.result());
      case StartChild c ->
          recorded instanceof Outcome.ChildStarted r
                  && r.start().workflowId().equals(c.start.workflowId())
                  && r.start().type().equals(c.start.type())
                  && c.input.isSameAs(c.start.input(), r.start().input())
              || recorded instanceof Outcome.ChildEnded refused
                  && refused.workflowId().equals(c.start.workflowId());
      case Send s ->
          recorded instanceof Outcome.MessageSent r
              && s.hasTargetOf(r)
              && (r.isCancel()
                  || isSameResult(
                      s.value, new Result.Value(s.message.value()), new Result.Value(r.value())));
      case MarkVersion v ->
          recorded instanceof Outcome.VersionMarked r
              && r.changeId().equals(v.changeId)
              && r.version() <= v.newest;
      case ReadTime t -> recorded instanceof Outcome.TimeRead;
      case GenerateUuid d -> recorded instanceof Outcome.UuidDrawn;
      case End e ->
          recorded instanceof Outcome.Ended r
              // A timeout determines the run's end, whatever the code returns.
              && (r.status() == RunStatus.TIMED_OUT
                  || r.status() == e.end.status()
                      && isSameResult(e.value, e.end.result(), r.result())
                      && r.transfersChildren() == e.end.transfersChildren()
                  // The active node failed the run because not all members supported handing over
                  // children yet.
                  || e.end.transfersChildren() && r.status() == RunStatus.FAILED);
    };
  }

  /**
   * Whether an outcome that does not {@linkplain #matches match} may be replayed nevertheless: a
   * timer has another duration, or a value has gained or lost properties. The code keeps the values
   * that it computed, and the timer keeps its recorded deadline.
   */
  default boolean tolerates(Outcome recorded) {
    return switch (this) {
      case SetTimer _ -> recorded instanceof Outcome.TimerSet;
      case Send s ->
          recorded instanceof Outcome.MessageSent r
              && s.hasTargetOf(r)
              && isEvolved(
                  s.value, new Result.Value(s.message.value()), new Result.Value(r.value()));
      case Assign a ->
          recorded instanceof Outcome.Assigned r
              && r.variable().equals(a.variable)
              && a.inFormOf(r).isEvolvedFrom(r.result());
      case UpdateResponse a ->
          recorded instanceof Outcome.Answered r
              && r.requestId().equals(a.requestId)
              && isEvolved(a.value, a.result, r.result());
      case StartChild c ->
          recorded instanceof Outcome.ChildStarted r
              && r.start().workflowId().equals(c.start.workflowId())
              && r.start().type().equals(c.start.type())
              && c.input.differsOnlyInProperties(c.start.input(), r.start().input());
      case End e ->
          recorded instanceof Outcome.Ended r
              && r.status() == e.end.status()
              && r.transfersChildren() == e.end.transfersChildren()
              && isEvolved(e.value, e.end.result(), r.result());
      default -> false;
    };
  }

  private static boolean isEvolved(
      @Nullable TypedValue value, Result computedResult, Result recorded) {
    return value != null
        && computedResult instanceof Result.Value json
        && recorded instanceof Result.Value other
        && value.differsOnlyInProperties(json.json(), other.json());
  }

  /** Builds the report for a tolerated difference from an entry that the same code has written. */
  static RunProblem nonDeterminism(long position, String expected, String actual) {
    String line = ApplicationFrames.line();
    String message =
        "the replay diverged at journal position "
            + position
            + ": the journal records \""
            + expected
            + "\", but the same code now requests \""
            + actual
            + "\" at "
            + (line.isEmpty() ? "an unknown line" : line)
            + "; the run continues as recorded. Either configuration has changed, or the code is not deterministic."
            + " Read such values inside compute(...)";
    return new RunProblem(
        RunProblem.Kind.DIVERGED, message, position, expected, actual, line, List.of());
  }

  private static boolean isHandledSignal(Set<String> signals, Outcome recorded) {
    return recorded instanceof Outcome.Received r && signals.contains(r.entry().name());
  }

  /**
   * Whether a cancellation may be delivered instead of this operation's outcome. That applies to
   * operations that wait, or start something that must be awaited. {@link AwaitJoin} is an
   * exception: the cancellation is delivered to the forked branches, and the parent sees their
   * results.
   */
  default boolean isCancellable() {
    return this instanceof Effect
        || this instanceof Wait
        || this instanceof Fork
        || this instanceof StartChild;
  }

  /** Whether this operation starts work outside the run's own code. */
  default boolean isStep() {
    return this instanceof Effect
        || this instanceof Fork
        || this instanceof StartChild
        || this instanceof Send send && !send.message.isCancel();
  }

  /**
   * Compares values by content, but failures only by type: messages may differ harmlessly, for
   * example in an address.
   */
  private static boolean isSameResult(@Nullable TypedValue value, Result computed, Result stored) {
    if (value != null
        && computed instanceof Result.Value json
        && stored instanceof Result.Value other) {
      return value.isSameAs(json.json(), other.json());
    }
    return computed instanceof Result.Failure m && stored instanceof Result.Failure t
        ? m.type().equals(t.type())
        : computed.equals(stored);
  }

  /**
   * Builds the report for an operation that does not match the recorded outcome, with advice on how
   * to resume the run.
   *
   * @param sameBranch whether the entry belongs to the branch that requests the operation
   * @param isTaken whether the code has already used a change ID
   * @param values formats or redacts values, since the report is stored in the cluster
   */
  default RunProblem divergence(
      JournalEntry recorded,
      boolean sameBranch,
      Predicate<String> isTaken,
      UnaryOperator<String> values) {
    String label = recorded.tag().branch().label();
    String expected =
        describe(recorded.outcome(), values)
            + (sameBranch ? "" : label.isEmpty() ? " in the main branch" : " in branch " + label);
    String sourceLine = ApplicationFrames.line();
    String line =
        this instanceof End ? "its end" : sourceLine.isEmpty() ? "an unknown line" : sourceLine;
    String message =
        "the replay diverged at journal position "
            + recorded.position()
            + ": the journal records \""
            + expected
            + "\", but the workflow code requests \""
            + describe(values)
            + "\" at "
            + line
            + "; "
            + advice(recorded, isTaken);
    return new RunProblem(
        RunProblem.Kind.DIVERGED,
        message,
        recorded.position(),
        expected,
        describe(values),
        line,
        List.of());
  }

  /**
   * Builds the report for an effect whose arguments differ from the recorded call. The recorded
   * outcome is still valid, but this node would have made a different external call. Returns null
   * if the arguments do not differ in anything that JSON preserves.
   */
  default @Nullable RunProblem argumentDivergence(
      JournalEntry recorded, UnaryOperator<String> values) {
    String argument =
        this instanceof Effect e
                && e.arguments != null
                && recorded.outcome() instanceof Outcome.EffectDone done
            ? e.arguments.difference(done.arguments())
            : null;
    if (argument == null) {
      return null;
    }
    String line = ApplicationFrames.line();
    String message =
        "the replay diverged at journal position "
            + recorded.position()
            + ": "
            + argument
            + " differs from the recorded call, at "
            + (line.isEmpty() ? "an unknown line" : line)
            + "; the workflow code and its inputs must be the same on every node."
            + " Read node-specific configuration inside the side effect";
    return new RunProblem(
        RunProblem.Kind.DIVERGED,
        message,
        recorded.position(),
        describe(recorded.outcome(), values),
        describe(values),
        line,
        List.of());
  }

  /** Builds the report for a step of a handler that has already ended in the journal. */
  default RunProblem divergenceAfterHandlerEnd(long position, UnaryOperator<String> values) {
    String line = ApplicationFrames.line();
    String message =
        "the replay diverged at journal position "
            + position
            + ": the journal records the end of a handler, but its code requests \""
            + describe(values)
            + "\" at "
            + (line.isEmpty() ? "an unknown line" : line)
            + "; guard the new step with changed(...) and redeploy, so that it is not executed for past messages";
    return new RunProblem(
        RunProblem.Kind.DIVERGED,
        message,
        position,
        "end of the handler",
        describe(values),
        line,
        List.of());
  }

  private String advice(JournalEntry recorded, Predicate<String> isTaken) {
    if (recorded.outcome() instanceof Outcome.VersionMarked marked) {
      if (this instanceof MarkVersion older && older.changeId.equals(marked.changeId())) {
        return "the run uses version(\""
            + marked.changeId()
            + "\", "
            + marked.version()
            + "), but this code has only version "
            + older.newest
            + ": deploy the newer code again";
      }
      return "the code no longer calls changed(\""
          + marked.changeId()
          + "\"), which this run recorded. Restore the call and redeploy; keep it until all such runs have finished";
    }
    if (recorded.outcome() instanceof Outcome.BranchEnded(Result.Failure _)) {
      return "a handler or branch failed here, and must fail again during replay. Guard its fix with changed(...) and redeploy, or restart the run from before that message or fork";
    }
    boolean sameChild =
        this instanceof StartChild child
            && recorded.outcome() instanceof Outcome.ChildStarted started
            && started.start().workflowId().equals(child.start.workflowId());
    return (sameChild ? "the child's type or input differs; " : "")
        + "if the code changed after the run started, keep the old path for existing runs and"
        + " redeploy: if (changed(\""
        + suggestChangeId(recorded, isTaken)
        + "\")) { new code } else { old code }. Otherwise the workflow code is not deterministic: move"
        + " nondeterministic calls into a side effect";
  }

  /** Suggests an unused change ID that is derived from the operation's name. */
  private String suggestChangeId(JournalEntry recorded, Predicate<String> isTaken) {
    String subject = subject().isEmpty() ? recorded.outcome().name() : subject();
    String name =
        Texts.start(subject, MAX_CHANGE_ID_CHARS)
            .replaceAll("[^\\p{L}\\p{N}._]+", "-")
            .replaceAll("^-+|-+$", "");
    String id = name.isEmpty() ? "change-" + recorded.position() : name;
    String candidateId = id;
    for (int i = 2; isTaken.test(candidateId); i++) {
      candidateId = id + "-" + i;
    }
    return candidateId;
  }

  /**
   * Whether the operation may take long, so that operators should see it while it is in progress.
   */
  default boolean isLongRunning() {
    return this instanceof Effect
        || this instanceof Wait
        || this instanceof AwaitJoin
        || this instanceof Compute;
  }

  /** The names of the signals and updates that the branch accepts during this operation. */
  default Set<String> signals() {
    return Set.of();
  }

  /**
   * The name of the variable, effect, signal or other target of the operation; empty if it has
   * none.
   */
  private String subject() {
    return switch (this) {
      case Assign a -> a.variable;
      case Effect e -> e.name;
      case Compute c -> c.name;
      case Wait w -> w.name;
      case Poll p -> p.signal;
      case StartChild c -> c.start.type();
      default -> "";
    };
  }

  /** Describes this operation for the workflow's own code, without redacting values. */
  default String describe() {
    return describe(UnaryOperator.identity());
  }

  /** Describes this operation for a report. */
  default String describe(UnaryOperator<String> values) {
    return switch (this) {
      case Assign a -> "assign " + a.variable + " = " + describe(a.json, values);
      case Effect e -> Effect.describe(e.name, e.attempt);
      case Compute c -> "compute " + c.name;
      case SetTimer s -> "timer-set of " + s.durationMs + " ms";
      case Wait w -> w.purpose.describe(w.name);
      case Poll p -> "poll signal " + p.signal;
      case UpdateResponse a -> describe("answer", a.result, values);
      case Fork f -> "fork of " + f.children + " branches, " + f.join;
      case AwaitJoin j -> "join";
      case Join j ->
          j.decidedBy < 0 ? "join of all branches" : "join decided by branch " + j.decidedBy;
      case BranchEnd b -> describe("end of the branch", b.result, values);
      case StartChild c -> "start of child " + c.start.workflowId();
      case Send s -> describe(s.message, values);
      case MarkVersion v -> "version of " + v.changeId;
      case ReadTime t -> "now";
      case GenerateUuid d -> "uuid";
      case End e -> describe("end", e.end.result(), values);
    };
  }

  /** Describes a recorded outcome for a report. */
  static String describe(Outcome outcome, UnaryOperator<String> values) {
    return switch (outcome) {
      case Outcome.Assigned a -> describe("assign " + a.variable() + " =", a.result(), values);
      case Outcome.EffectDone e -> Effect.describe(e.name(), e.attempt());
      case Outcome.EffectIntent i -> "start of effect " + i.name();
      case Outcome.Computed c -> "compute " + c.name();
      case Outcome.TimerSet t -> "timer-set of " + t.durationMs() + " ms";
      case Outcome.TimerFired t -> "timer-fired";
      case Outcome.TimeRead t -> "now";
      case Outcome.UuidDrawn u -> "uuid";
      case Outcome.LimitReached l -> "limit";
      case Outcome.Ended e -> describe("end", e.result(), values);
      case Outcome.Received r -> (r.entry().update() ? "update " : "signal ") + r.entry().name();
      case Outcome.NothingReceived n -> "no signal " + n.signal();
      case Outcome.Answered a -> describe("answer", a.result(), values);
      case Outcome.Cancelled c -> "cancel";
      case Outcome.Forked f -> "fork of " + f.children() + " branches, " + f.join();
      case Outcome.Joined j -> "join";
      case Outcome.BranchEnded b -> describe("end of the branch", b.result(), values);
      case Outcome.ChildStarted c -> "start of child " + c.start().workflowId();
      case Outcome.ChildEnded c -> "end of child " + c.workflowId();
      case Outcome.MessageSent m ->
          m.isCancel()
              ? "cancellation of " + m.workflowId()
              : "signal "
                  + m.signal()
                  + " to "
                  + m.workflowId()
                  + " "
                  + describe(m.value(), values);
      case Outcome.VersionMarked v -> "version of " + v.changeId();
    };
  }

  private static String describe(String what, Result result, UnaryOperator<String> values) {
    return switch (result) {
      case Result.Value v -> what + " " + describe(v.json(), values);
      case Result.Failure f -> what + " with " + f.type();
      case Result.Unknown u -> what + " unknown";
    };
  }

  private static String describe(byte[] json, UnaryOperator<String> values) {
    return values.apply(Texts.cut(Payloads.text(json), MAX_VALUE_CHARS));
  }

  /**
   * Assigns a replicated variable.
   *
   * @param isChange see {@link Outcome.Assigned}
   * @param otherForm for a collection, encodes the whole value if this is a change, and vice versa.
   *     The owner chooses between them by size, which may differ in another build
   */
  record Assign(
      String variable,
      byte[] json,
      TypedValue value,
      boolean isChange,
      @Nullable Supplier<Assign> otherForm)
      implements Operation {
    /** Returns this operation with the same assignment in its other form. */
    public Assign or(Supplier<Assign> other) {
      return new Assign(variable, json, value, isChange, other);
    }

    private Assign inFormOf(Outcome.Assigned recorded) {
      return recorded.isChange() == isChange || otherForm == null ? this : otherForm.get();
    }

    private boolean isSameAs(byte[] recorded) {
      return value.isSameAs(json, recorded);
    }

    private boolean isEvolvedFrom(Result recorded) {
      return isEvolved(value, new Result.Value(json), recorded);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Assign that
          && variable.equals(that.variable)
          && Arrays.equals(json, that.json);
    }

    @Override
    public int hashCode() {
      return variable.hashCode();
    }
  }

  /**
   * A start time and a deadline, on the group's clock. The deadline is {@code RunHead.NEVER} if
   * there is no limit.
   */
  record Span(long sinceMs, long untilMs) {
    /** Creates a span that lasts {@code limitMs}, saturating on overflow. */
    public static Span of(long sinceMs, long limitMs) {
      return new Span(
          sinceMs, limitMs > RunHead.NEVER - sinceMs ? RunHead.NEVER : sinceMs + limitMs);
    }
  }

  /**
   * The failed attempts of a side effect.
   *
   * @param attempts the number of failed attempts
   * @param sinceMs when the first attempt started
   * @param error the error of the last attempt
   */
  record FailedAttempts(int attempts, long sinceMs, String error) {}

  /**
   * One attempt of a side effect.
   *
   * @param signals the names of the signals and updates that may be handled while it runs
   * @param failing the earlier attempts, or null if this is the first
   * @param arguments the fingerprints of its arguments, or null if they are not compared
   * @param recordsIntent whether the journal shows that the attempt has started
   * @param isSupplied whether it only records a result that an operator has supplied
   * @param pursuit tells which cancellations wait for the step if it is in doubt
   * @param beforeRecording receives a live outcome directly before the journal does
   */
  record Effect(
      String name,
      int attempt,
      Set<String> signals,
      Span span,
      @Nullable FailedAttempts failing,
      @Nullable ArgumentFingerprints arguments,
      boolean recordsIntent,
      boolean finishesOnCancel,
      boolean isReadOnly,
      boolean isSupplied,
      Supplier<Doubt.Pursuit> pursuit,
      Consumer<Outcome> beforeRecording)
      implements Operation {
    static String describe(String name, int attempt) {
      return "effect " + name + ", attempt " + attempt;
    }

    /** Whether an argument differs from a completed call's, whichever code made that call. */
    boolean hasOtherArgumentsThan(Outcome recorded) {
      return arguments != null
          && recorded instanceof Outcome.EffectDone done
          && arguments.differsFrom(done.arguments());
    }
  }

  /** A computation whose result is recorded, so that replay does not repeat it. */
  record Compute(String name) implements Operation {}

  /** Sets a timer. */
  record SetTimer(long durationMs) implements Operation {}

  /** What a {@link Wait} is waiting for. */
  enum Purpose {
    TIMER("sleep"),
    CONDITION("await"),
    SIGNAL("receive signal "),
    CHILD("result of child "),
    /** The backoff before a failed effect is retried. */
    RETRY("back-off of effect ");

    private final String label;

    Purpose(String label) {
      this.label = label;
    }

    private String describe(String name) {
      return label + name;
    }
  }

  /**
   * Waits for a timer, a signal or a child.
   *
   * @param name the name of the signal, child or effect; empty for other purposes
   * @param signals the names of the signals and updates that may end the wait
   * @param span has a deadline if a timer may end the wait
   * @param failing the failed attempts of the effect that is to be retried, otherwise null
   */
  record Wait(
      Purpose purpose,
      String name,
      Set<String> signals,
      Span span,
      @Nullable FailedAttempts failing)
      implements Operation {
    private boolean isEndedBy(Outcome recorded) {
      return switch (recorded) {
        case Outcome.TimerFired t -> span.untilMs != RunHead.NEVER || purpose == Purpose.RETRY;
        case Outcome.ChildEnded c -> purpose == Purpose.CHILD && c.workflowId().equals(name);
        default -> isHandledSignal(signals, recorded);
      };
    }
  }

  /** Checks for a signal without waiting. */
  record Poll(String signal) implements Operation {}

  /** Responds to an update. {@code value} is null if the handler threw. */
  record UpdateResponse(String requestId, Result result, @Nullable TypedValue value)
      implements Operation {}

  /** Forks branches. */
  record Fork(Outcome.Join join, int children) implements Operation {}

  /**
   * Waits for the branches of the latest fork.
   *
   * @param signals the names of the signals and updates that may be handled meanwhile
   */
  record AwaitJoin(Set<String> signals, long sinceMs) implements Operation {}

  /** Records which branch of a cooperative run has decided a join. */
  record Join(int decidedBy) implements Operation {}

  /** Ends a branch. */
  record BranchEnd(Result result) implements Operation {}

  /** Starts a child workflow. */
  record StartChild(ChildStart start, TypedValue input) implements Operation {}

  /** Signals or cancels another run, without waiting. {@code value} is null for a cancellation. */
  record Send(Outcome.MessageSent message, @Nullable TypedValue value) implements Operation {
    private boolean hasTargetOf(Outcome.MessageSent recorded) {
      return recorded.workflowId().equals(message.workflowId())
          && recorded.signal().equals(message.signal());
    }
  }

  /** Looks up or records which version of a code change the run uses. */
  record MarkVersion(String changeId, int newest) implements Operation {}

  /** Reads the clock. */
  record ReadTime() implements Operation {}

  /** Generates a random UUID. */
  record GenerateUuid() implements Operation {}

  /**
   * Ends the run. {@code value} is its result or the next run's input, and null if the code threw.
   */
  record End(Outcome.Ended end, @Nullable TypedValue value) implements Operation {}
}
