package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.Code;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchJournal;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.state.apply.Signals;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.Outcome.MessageSent;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.IncomingJson;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends signals and cancellation requests from workflow code to one workflow ID. The owner checks
 * the target and records the message as an outcome. The applier delivers it together with that
 * outcome, so it arrives exactly once without retries or deduplication.
 */
final class MessageSender {
  private static final long PAUSE_MS = 250;

  /**
   * How long a sender waits for free space in the target's inbox. Without a limit, two runs could
   * wait for each other.
   */
  private static final long FULL_INBOX_TIMEOUT_MS = 60_000;

  private final RunEnvironment context;
  private final String id;
  private final Predicate<RunInfo> isIntendedTarget;

  MessageSender(RunEnvironment context, String id, Predicate<RunInfo> isIntendedTarget) {
    RunInfo.checkId(id);
    this.context = context;
    this.id = id;
    this.isIntendedTarget = isIntendedTarget;
  }

  void signal(String signal, @Nullable Object value) {
    Class<?> type =
        switch (value) {
          case null -> Void.class;
          case Enum<?> constant -> constant.getDeclaringClass();
          default -> value.getClass();
        };
    signal(signal, type, value);
  }

  void signal(String signal, Type type, @Nullable Object value) {
    RunEnvironment.checkName("signal", signal);
    String what = "the value of signal " + signal + " for " + id;
    // Encoded as a client would, because the target may have another format than the sender.
    Payloads payloads = context.checked(context.payloads().forSignals());
    byte[] json = payloads.encodeStable(what, type, value);
    if (context.checkPayloadSize(what, json) instanceof Result.Failure tooLarge) {
      throw RunEnvironment.toException(what, tooLarge);
    }
    send(signal, json, new TypedValue(payloads, type, value));
  }

  void cancel(String reason) {
    String stored = Texts.storable(Texts.start(reason, Result.Failure.MAX_MESSAGE));
    send(MessageSent.CANCEL, stored.getBytes(StandardCharsets.UTF_8), null);
  }

  private void send(String signal, byte[] value, @Nullable TypedValue typed) {
    MessageSent message = new MessageSent(id, signal, value, false, null);
    MessageSent recorded =
        (MessageSent)
            context.branch().perform(new Operation.Send(message, typed), () -> decide(message));
    context.incarnation.ledger().onMessageSent();
    Result.Failure refusal = (needsVerdict(recorded) ? awaitVerdict() : recorded).refusal();
    if (refusal != null) {
      throw new RefusedException(Code.valueOf(refusal.supertypes().getFirst()), refusal.message());
    }
  }

  /**
   * Whether this replica has just sent a signal that the applier refuses if the target has ended.
   */
  private boolean needsVerdict(MessageSent sent) {
    return context.has(RecordedRule.CONFIRMED_SENDS)
        && sent.refusal() == null
        && !sent.isCancel()
        && context.branch().journal().hasBeenActive();
  }

  private MessageSent awaitVerdict() {
    BranchJournal journal = context.branch().journal();
    journal.awaitOutputCommit();
    List<JournalEntry> stored =
        context
            .services()
            .reader()
            .journal(
                context.info(), BranchPath.MAIN, journal.position(), journal.position() + 1, 1);
    context.branch().incarnation().checkAlive();
    return (MessageSent) stored.getFirst().outcome();
  }

  /** Checks the target, and returns the outcome to record. */
  private Outcome decide(MessageSent message) {
    Branch branch = context.branch();
    // The state must include what this run has done so far, such as starting the target.
    branch.journal().awaitOutputCommit();

    StateReader reader = context.services().reader();
    for (long waitedMs = 0; waitedMs < FULL_INBOX_TIMEOUT_MS; waitedMs += PAUSE_MS) {
      String cancel = branch.cancellation().pendingCancel();
      if (cancel != null && !message.isCancel()) {
        return new Outcome.Cancelled(cancel);
      }
      RunInfo target = reader.info(id);
      RunHead head = target == null ? null : reader.headOrNull(target.slot(), target.run());
      if (target == null || head == null) {
        return message.refused(Code.UNKNOWN_WORKFLOW, "no workflow has this ID; start it first");
      }
      if (!isIntendedTarget.test(target)) {
        return message.refused(
            Code.ID_IN_USE, "it is not a child of this run; give the child an unused ID");
      }
      if (message.isCancel()) {
        return message;
      }
      if (head.status().ended() && head.status() != RunStatus.CONTINUED_AS_NEW) {
        return message.refused(Code.RUN_ENDED, "it has ended");
      }
      if (head.requests().pending() < Signals.MAX_PENDING) {
        return validate(message, target);
      }
      branch.pause(PAUSE_MS);
    }
    return message.refused(Code.OVERLOADED, "it has too many pending signals; try again later");
  }

  /** Refuses a signal that the target is known to ignore or misread. */
  private MessageSent validate(MessageSent message, RunInfo target) {
    String unknown =
        context
            .services()
            .capabilities()
            .deployments()
            .schemas()
            .checkSignalName(target.type(), target.version(), message.signal());
    if (unknown != null) {
      return message.refused(Code.BAD_REQUEST, unknown);
    }
    WorkflowType<?, ?> workflow =
        context.services().capabilities().types().find(target.type(), target.version());
    Type declared =
        workflow != null && workflow.code() instanceof SignalTypes known
            ? known.signalType(message.signal())
            : null;
    if (declared == null) {
      return message;
    }
    try {
      var _ = target.payloads().decode("a signal", declared, message.value());
      IncomingJson.check("a signal", declared, message.value());
      return new MessageSent(id, message.signal(), message.value(), true, null);
    } catch (PayloadException _) {
      // The exception may quote the value, and refusals are not encrypted.
      return message.refused(
          Code.BAD_REQUEST, "the value cannot be read as " + declared.getTypeName());
    }
  }
}
