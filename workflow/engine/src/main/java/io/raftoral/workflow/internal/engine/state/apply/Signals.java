package io.raftoral.workflow.internal.engine.state.apply;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto.DecideStep;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.StepDecision;
import io.raftoral.proto.v1.WorkflowProto.SuppliedResult;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.StepCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RequestFingerprint;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.EarlierRequests;
import io.raftoral.workflow.internal.engine.state.store.LineageReader;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateReader.RequestState;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.WarningCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Applies external requests to runs: signals, updates, cancellation, termination and timeouts.
 *
 * <p>A request takes effect once, regardless of retries and leader changes, because a run stores
 * its request IDs for as long as the run is retained. This replaces client sessions: there is
 * nothing to open, renew or lose.
 *
 * <p>A run also recognizes all requests of the runs in its {@link Lineage#requestWindow}, and the
 * {@link EarlierRequests} of the last seven days.
 */
public final class Signals {
  /**
   * The capacity of a run's inbox. Part of the state machine: it must be the same on every node.
   */
  public static final int MAX_PENDING = 10_000;

  /**
   * Before format 11, request IDs are copied from run to run for this long, on the group's clock.
   */
  static final long REQUEST_CARRY_OVER_MS = 600_000;

  /** The maximum number of request IDs that are copied to the next run. */
  static final int MAX_CARRIED_REQUESTS = 1_000;

  /**
   * How many decisions about different steps a run keeps. Its code normally applies each at once.
   */
  private static final int MAX_STEP_DECISIONS = 100;

  /** Begins the request IDs of messages between workflows, which are never repeated. */
  private static final String WORKFLOW_REQUEST = "#run-";

  /** The kind of request that retries a step, whether its run is open or has failed. */
  static final String RETRY_STEP = "retry-step";

  private final StateWriter writer;

  final ChildCascade cascade;
  final InboxTransfers transfers;
  final RecentRequests recentRequests;

  Signals(StateWriter writer) {
    this.writer = writer;
    recentRequests = new RecentRequests(writer);
    cascade = new ChildCascade(writer, this);
    transfers = new InboxTransfers(writer, this);
  }

  /** Whether a request was already applied to a run, or to an earlier one that it remembers. */
  boolean isKnownRequest(RunInfo info, String requestId) {
    return writer.request(info, requestId).known();
  }

  /**
   * Like {@link #isKnownRequest}, but a run that reuses a workflow ID may give a request ID that is
   * no longer recent to a different request, which cannot be a redelivery.
   *
   * @param ignoresContent whether only the summaries are compared
   */
  private boolean isRequestIdTaken(
      RunInfo info, String requestId, RequestFingerprint fingerprint, boolean ignoresContent) {
    RequestState earlier = writer.request(info, requestId);
    if (!LineageReader.isBeforeReuse(earlier.run(), info)) {
      return earlier.known();
    }
    if (EarlierRequests.find(writer, info, requestId) != null) {
      return true;
    }
    // Before format 8, this run holds the record itself, so the ID is always taken.
    for (long run : Lineage.requestWindow(info)) {
      RecordCodec.RequestRecord stored = writer.request(info.slot(), run, requestId);
      if (stored != null
          && (run == info.run()
              || !(ignoresContent
                  ? stored.fingerprint().summaryDiffersFrom(fingerprint)
                  : stored.fingerprint().differsFrom(fingerprint)))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Classifies a request with a known ID as a retry or as a reuse of the ID. A client may number
   * the requests of each lineage, so one that only resembles an earlier lineage's is not taken for
   * it.
   */
  Applied.RequestStatus classifyDuplicate(
      RunInfo info, String requestId, RequestFingerprint fingerprint) {
    RequestState earlier = writer.request(info, requestId);
    return (LineageReader.isBeforeReuse(earlier.run(), info)
            ? earlier.fingerprint().mayDifferFrom(fingerprint)
            : earlier.fingerprint().differsFrom(fingerprint))
        ? Applied.RequestStatus.REUSED
        : Applied.RequestStatus.KNOWN;
  }

  /**
   * Like {@link #classifyDuplicate}, but runs of older editions only warn about the differences
   * that the redeliveries of released programs may have (decision 0014).
   */
  Applied.RequestStatus classifyMessage(
      RunInfo info, String requestId, String name, byte[] value, RequestFingerprint fingerprint) {
    Applied.RequestStatus status = classifyDuplicate(info, requestId, fingerprint);
    if (status == Applied.RequestStatus.KNOWN || info.has(RecordedRule.STRICT_REDELIVERIES)) {
      return status;
    }
    RequestState earlier = writer.request(info, requestId);
    boolean mayBeRedelivery =
        ignoresContent(info, name, value)
            ? !earlier.fingerprint().summaryDiffersFrom(fingerprint)
            : LineageReader.isBeforeReuse(earlier.run(), info)
                && !earlier.fingerprint().differsFrom(fingerprint);
    if (!mayBeRedelivery) {
      return status;
    }
    writer.warnings.add(
        info.withoutLargeInput(),
        RunWarning.UNHANDLED_MESSAGE,
        "message "
            + name
            + " was dropped, although its value differs from that of the earlier request \""
            + requestId
            + "\"; unless it was a redelivery, send it again with its own ID");
    return Applied.RequestStatus.KNOWN;
  }

  /** Runs of older editions do not compare encrypted values, or the content of long ones. */
  private static boolean ignoresContent(RunInfo info, String name, byte[] value) {
    return !info.has(RecordedRule.STRICT_REDELIVERIES)
        && RequestFingerprint.summaryIgnores(value)
        && !CompletionToken.isResponse(name);
  }

  /** Whether the target run has been replaced by a run that does not continue it. */
  private boolean isReplaced(RunInfo newest, long targetRun) {
    return targetRun != Command.ANY_RUN && !writer.isContinuationOf(newest, targetRun);
  }

  /** Records that a request was applied to a run. {@code audit} is its audit entry, or null. */
  void recordRequest(
      RunInfo info,
      String requestId,
      RecordCodec.@Nullable AuditEntry audit,
      RequestFingerprint fingerprint) {
    put(
        info,
        requestId,
        new RecordCodec.RequestRecord(
            writer.clockMs(),
            RecordCodec.RequestRecord.THIS_RUN,
            null,
            audit,
            fingerprint.storedIn(writer.meta.format())));
  }

  private void put(RunInfo info, String requestId, RecordCodec.RequestRecord request) {
    writer.put(
        writer.keys.request(info.slot(), info.run(), requestId), RecordCodec.request(request));
    recentRequests.add(info, requestId, request.appliedMs());
  }

  /** Lets a run's successor recognize its recent request IDs. */
  void copyRecentRequests(RunInfo from, RunInfo to) {
    boolean isShared = writer.earlierRequests.isInFormat();
    int limit = isShared ? EarlierRequests.MAX_PER_RUN : MAX_CARRIED_REQUESTS;
    long sinceMs =
        writer.clockMs() - (isShared ? EarlierRequests.RETENTION_MS : REQUEST_CARRY_OVER_MS);
    // A run can store any number of requests, so keep only the newest in memory.
    TreeSet<Map.Entry<String, RecordCodec.RequestRecord>> recent =
        new TreeSet<>(
            Comparator.<Map.Entry<String, RecordCodec.RequestRecord>>comparingLong(
                    request -> -request.getValue().appliedMs())
                .thenComparing(Map.Entry::getKey));
    recentRequests.forEach(
        from,
        limit,
        (requestId, stored) -> {
          RecordCodec.RequestRecord request = stored.inheritedFrom(from.run());
          if (request.appliedMs() >= sinceMs
              && !(isShared && requestId.startsWith(WORKFLOW_REQUEST))) {
            recent.add(Map.entry(requestId, request));
          }
          if (recent.size() > limit) {
            recent.removeLast();
          }
        });
    if (isShared) {
      writer.earlierRequests.addAll(to, List.copyOf(recent.reversed()));
    } else {
      recent.forEach(request -> put(to, request.getKey(), request.getValue()));
    }
  }

  void signal(Command.Signal s) {
    RequestFingerprint fingerprint = RequestFingerprint.of(s.update(), s.name(), s.value());
    RunInfo info = writer.info(s.workflowId());
    OpenRun run = info == null ? null : writer.openRun(info);
    Applied.RequestStatus status;
    if (info == null) {
      status = Applied.RequestStatus.NO_RUN;
    } else if (CompletionToken.isResponse(s.name())
        ? isKnownRequest(info, s.requestId())
        : isRequestIdTaken(
            info, s.requestId(), fingerprint, ignoresContent(info, s.name(), s.value()))) {
      status = classifyMessage(info, s.requestId(), s.name(), s.value(), fingerprint);
      if (status == Applied.RequestStatus.KNOWN && run != null) {
        warnIfOnlyKnownThroughReuse(info, s);
      }
    } else if (isReplaced(info, s.run())) {
      status = Applied.RequestStatus.REPLACED;
    } else if (run == null) {
      status = Applied.RequestStatus.ENDED;
    } else if (run.asks().pending() >= MAX_PENDING) {
      status = Applied.RequestStatus.FULL;
    } else {
      writer.recordChangeAndWake(run);
      deliverNew(
          run,
          new InboxEntry(
              0, s.requestId(), s.name(), s.value(), s.update(), s.strict(), s.validated()));
      if (!s.requester().isEmpty()) {
        recordRequest(
            info,
            s.requestId(),
            RecordCodec.AuditEntry.of(s.update() ? "update" : "signal", s.name(), s.requester()),
            fingerprint);
      }
      writer.events.add(new Applied.RequestsChanged(info, run.asks(), s.name()));
      status = Applied.RequestStatus.ACCEPTED;
    }
    writer.events.add(new Applied.RequestHandled(s.workflowId(), s.requestId(), status));
  }

  /** A new run would deliver such a message, which is probably a loop's next one. */
  private void warnIfOnlyKnownThroughReuse(RunInfo info, Command.Signal s) {
    Lineage lineage = info.lineage();
    if (OldLogRule.FORGETFUL_CONTINUATIONS.isIn(writer.meta.format())
        && lineage.isContinuation()
        && lineage.previous() != lineage.first()
        && writer.request(info.slot(), info.run(), s.requestId()) == null
        && EarlierRequests.find(writer, info, s.requestId()) == null
        && LineageReader.isBeforeReuse(writer.request(info, s.requestId()).run(), info)) {
      writer.warnings.add(
          info,
          RunWarning.UNHANDLED_MESSAGE,
          "message "
              + s.name()
              + " was dropped, because it repeats request \""
              + s.requestId()
              + "\" from before the workflow ID was reused; unless it was a redelivery, send it"
              + " again with its own ID");
    }
  }

  /** Lets each completion that a restarted run has kept without its response accept another. */
  void reopenCompletions(RunInfo run, Command.Restart restart) {
    Set<String> unanswered = new TreeSet<>();
    Set<String> answered = new HashSet<>();
    restart.signals().forEach(signal -> answered.add(signal.requestId()));
    for (Command.Restart.BranchPrefix prefix : restart.prefixes()) {
      for (ByteString encoded : prefix.outcomes()) {
        Outcome outcome = OutcomeCodec.decode(encoded);
        if (outcome instanceof Outcome.UuidDrawn drawn
            && CompletionToken.runOf(drawn.uuid()) != 0) {
          unanswered.add(CompletionToken.requestIdOf(drawn.uuid()));
        } else if (outcome instanceof Outcome.Received received) {
          answered.add(received.entry().requestId());
        }
      }
    }
    unanswered.removeAll(answered);
    for (String requestId : unanswered) {
      writer.earlierRequests.remove(run.workflowId(), requestId);
      writer.put(
          writer.keys.request(run.slot(), run.run(), requestId),
          RecordCodec.request(RecordCodec.RequestRecord.FREED));
    }
  }

  /**
   * Delivers a message atomically with the sender's checkpoint. The sender has checked the target.
   * If the target has ended since, the sender gets a warning; see also {@link CheckpointConflicts}.
   *
   * @param position identifies the message in the sender's journal
   */
  void send(OpenRun sender, String position, Outcome.MessageSent message) {
    RunInfo info = message.refusal() == null ? writer.info(message.workflowId()) : null;
    OpenRun run = info == null ? null : writer.openRun(info);
    if (run == null) {
      if (message.refusal() == null && !message.isCancel()) {
        writer.warnings.add(
            sender.info,
            RunWarning.UNDELIVERED_MESSAGE,
            "workflow \""
                + message.workflowId()
                + "\" ended before signal "
                + message.signal()
                + " arrived; in a new run, the sender gets an exception");
      }
      return;
    }
    if (message.isCancel()) {
      requestCancel(run, new String(message.value(), StandardCharsets.UTF_8));
      return;
    }
    String requestId = WORKFLOW_REQUEST + sender.info.run() + "/" + position;
    writer.recordChangeAndWake(run);
    deliverNew(
        run,
        new InboxEntry(
            0, requestId, message.signal(), message.value(), false, false, message.validated()));
    writer.events.add(new Applied.RequestsChanged(run.info, run.asks(), message.signal()));
  }

  /**
   * Delivers a message with its time, which orders it among timers and the ends of children. During
   * a restore's hold, messages are resent, so they get none, and precede overdue timers.
   */
  private void deliverNew(OpenRun run, InboxEntry entry) {
    boolean hasTime =
        writer.meta.format() >= Format.ELEVENTH
            && !writer.isHeld(writer.recovery, run.info.workflowId());
    deliver(run, hasTime ? entry.withArrivedMs(writer.clockMs()) : entry);
  }

  /** Appends a signal to the run's inbox under the next sequence number. */
  void deliver(OpenRun run, InboxEntry entry) {
    run.asks(run.asks().withSignalAdded());
    store(run.info, run.asks().signals(), entry);
  }

  /** Stores a signal that the run's head already counts. */
  void store(RunInfo run, long sequence, InboxEntry entry) {
    writer.put(writer.keys.inbox(run.slot(), run.run(), sequence), RecordCodec.encodeInbox(entry));
    recordRequest(
        run,
        entry.requestId(),
        null,
        RequestFingerprint.of(entry.update(), entry.name(), entry.value()));
  }

  /** Delivers signals that were sent to an earlier run. */
  void redeliver(OpenRun run, List<InboxEntry> entries) {
    entries.forEach(entry -> deliver(run, entry));
  }

  /** Whether a signal is still in the inbox. */
  boolean isPending(OpenRun run, long sequence) {
    return writer.get(writer.keys.inbox(run.info.slot(), run.info.run(), sequence)) != null;
  }

  /** Removes a received signal from the inbox. */
  void markReceived(OpenRun run, long sequence) {
    run.asks(run.asks().withSignalReceived());
    writer.delete(writer.keys.inbox(run.info.slot(), run.info.run(), sequence));
  }

  /** Stores the response to an update. */
  void recordAnswer(OpenRun run, Outcome.Answered answer) {
    RecordCodec.RequestRecord requestRecord =
        writer.request(run.info.slot(), run.info.run(), answer.requestId());
    // A restarted run may answer an update that its source has received.
    RequestFingerprint fingerprint =
        requestRecord != null
            ? requestRecord.fingerprint()
            : writer.meta.format() >= Format.ELEVENTH
                ? writer.request(run.info, answer.requestId()).fingerprint()
                : RequestFingerprint.UNKNOWN;
    put(
        run.info,
        answer.requestId(),
        new RecordCodec.RequestRecord(
            writer.clockMs(),
            RecordCodec.RequestRecord.THIS_RUN,
            answer.result(),
            requestRecord == null ? null : requestRecord.audit(),
            fingerprint));
    writer.events.add(new Applied.UpdateAnswered(run.info, answer.requestId(), answer.result()));
  }

  /**
   * Transfers pending signals and an unobserved cancellation to a run's continuation, so that
   * continue-as-new loses no accepted request.
   *
   * @param reencrypted replaces the values of pending signals, by their numbers in the old run's
   *     inbox
   */
  void transferToContinuation(OpenRun from, OpenRun to, Map<Long, byte[]> reencrypted) {
    copyRecentRequests(from.info, to.info);
    String cancelReason =
        from.info.has(RecordedRule.PERSISTENT_CANCELLATION)
            ? from.asks().cancelReason()
            : from.asks().unobservedCancelReason();
    if (cancelReason != null) {
      requestCancel(to, cancelReason);
    }
    transfers.begin(from, to, reencrypted);
    if (to.asks().pending() > 0) {
      writer.events.add(new Applied.RequestsChanged(to.info, to.asks()));
    }
  }

  void cancel(Command.Cancel c) {
    RequestFingerprint fingerprint = RequestFingerprint.of(c.terminate() ? "terminate" : "cancel");
    RunInfo info = writer.info(c.workflowId());
    OpenRun run = info == null ? null : writer.openRun(info);
    Applied.RequestStatus status;
    if (info == null) {
      status = Applied.RequestStatus.NO_RUN;
    } else if (isRequestIdTaken(info, c.requestId(), fingerprint, false)) {
      // The first attempt may have ended the run. Its retry must then report success, not that the
      // run has ended.
      status = classifyDuplicate(info, c.requestId(), fingerprint);
    } else if (isReplaced(info, c.run())) {
      status = Applied.RequestStatus.REPLACED;
    } else if (run == null) {
      status = Applied.RequestStatus.ENDED;
    } else {
      status = Applied.RequestStatus.ACCEPTED;
      recordRequest(
          info,
          c.requestId(),
          RecordCodec.AuditEntry.of(
              c.terminate() ? "terminate" : "cancel", c.reason(), c.requester()),
          fingerprint);
      if (c.terminate()) {
        endAndCloseChildren(run, RunStatus.TERMINATED, c.reason(), c.effectInFlight());
      } else {
        requestCancel(run, c.reason());
      }
    }
    writer.events.add(new Applied.RequestHandled(c.workflowId(), c.requestId(), status));
  }

  void decideStep(DecideStep request) {
    StepDecision decision = request.getDecision();
    String kind = decision.getAction() == StepAction.STEP_ACTION_FAIL ? "fail-step" : RETRY_STEP;
    RunInfo info = writer.info(request.getWorkflowId());
    OpenRun run = info == null ? null : writer.openRun(info);
    Applied.RequestStatus status;
    if (info == null) {
      status = Applied.RequestStatus.NO_RUN;
    } else if (isKnownRequest(info, request.getRequestId())) {
      status = classifyDuplicate(info, request.getRequestId(), RequestFingerprint.of(kind));
    } else if (info.run() != request.getRun()) {
      status = Applied.RequestStatus.REPLACED;
    } else if (run == null) {
      status = Applied.RequestStatus.ENDED;
    } else {
      status = Applied.RequestStatus.ACCEPTED;
      recordRequest(
          info,
          request.getRequestId(),
          RecordCodec.AuditEntry.of(kind, decision.getEffect(), request.getBy()),
          RequestFingerprint.of(kind));
      List<StepDecision> decisions = new ArrayList<>(run.asks().steps().getDecisionsList());
      if (decision.hasBug()) {
        BugReports.decide(writer, run, decision);
      } else {
        decisions.removeIf(earlier -> earlier.getEffect().equals(decision.getEffect()));
        decisions.add(decision);
      }
      if (decisions.size() > MAX_STEP_DECISIONS) {
        decisions.removeFirst();
      }
      writer.recordChangeAndWake(run);
      run.asks(
          run.asks()
              .withSteps(
                  run.asks().steps().toBuilder()
                      .clearDecisions()
                      .addAllDecisions(decisions)
                      .build()));
      request
          .getWarningsList()
          .forEach(each -> writer.warnings.add(info, WarningCodec.decode(each)));
      writer.events.add(new Applied.RequestsChanged(info, run.asks()));
    }
    writer.events.add(
        new Applied.RequestHandled(request.getWorkflowId(), request.getRequestId(), status));
  }

  /** Records the request that has supplied a step's result, atomically with that result. */
  void recordCompletion(OpenRun run, SuppliedResult supplied) {
    String kind = Request.CompleteStep.KIND;
    recordRequest(
        run.info,
        supplied.getRequestId(),
        RecordCodec.AuditEntry.of(kind, supplied.getEffect(), supplied.getBy()),
        RequestFingerprint.of(kind));
    if (supplied.getInDoubt()) {
      writer.warnings.add(
          run.info,
          RunWarning.OUTCOME_UNKNOWN,
          Request.CompleteStep.doubtWarning(supplied.getEffect()));
    }
  }

  void requestCancel(OpenRun run, String reason) {
    if (writer.isQueued(run)) {
      // A queued run has no running code that could observe the cancellation.
      endAndCloseChildren(run, RunStatus.CANCELLED, reason);
      return;
    }
    writer.recordChangeAndWake(run);
    boolean first = run.asks().cancelReason() == null;
    run.asks(
        run.asks()
            .withCancelRequested(
                reason, OldLogRule.RUN_WARNINGS.isIn(writer.meta.format()) ? writer.clockMs() : 0));
    writer.events.add(new Applied.RequestsChanged(run.info, run.asks()));
    if (first && OldLogRule.CANCEL_PROPAGATION.isIn(writer.meta.format())) {
      cascade.visitChildren(run);
    }
  }

  /** Cancels a child with the default policy if its parent has been cancelled. */
  void passOnCancellation(OpenRun parent, OpenRun child) {
    String reason = parent.asks().cancelReason();
    if (reason != null && child.info.origin().onParentClose().isCancelledWithParent()) {
      if (parent.asks().childrenCancelledMs() == 0) {
        parent.asks(parent.asks().withChildrenCancelled(writer.clockMs()));
      }
      requestCancel(child, reason);
    }
  }

  void expire(Command.Expire e) {
    OpenRun run = writer.openRun(e.slot(), e.run());
    if (run == null || writer.clockMs() < run.info.origin().deadlineMs()) {
      return;
    }
    if (!e.compensate()) {
      e.warnings().forEach(warning -> writer.warnings.add(run.info, warning));
      endAndCloseChildren(
          run, RunStatus.TIMED_OUT, Outcome.Ended.TIMEOUT_REASON, e.effectInFlight());
    } else if (!run.asks().timedOut()) {
      run.asks(run.asks().withTimedOut());
      requestCancel(run, Outcome.Ended.TIMEOUT_REASON);
    } else if (OldLogRule.OVERDUE_CLEANUP_WARNINGS.isIn(writer.meta.format())) {
      e.warnings().forEach(warning -> writer.warnings.add(run.info, warning));
    }
  }

  /**
   * Ends a run externally and applies its children's parent-close policies. The last journal
   * position records the end, authored by no incarnation.
   */
  public void endAndCloseChildren(OpenRun run, RunStatus status, String reason) {
    // No replica has reported what the run is doing.
    endAndCloseChildren(run, status, reason, !run.isAsleep());
  }

  private void endAndCloseChildren(OpenRun run, RunStatus status, String reason, boolean busy) {
    String type =
        switch (status) {
          case TIMED_OUT -> TimeoutException.class.getName();
          case CANCELLED -> WorkflowCancelledException.class.getName();
          default -> "io.raftoral.workflow.Terminated";
        };
    end(run, status, new Result.Failure(type, reason, List.of()), busy);
    closeChildren(run);
  }

  /** Ends a run externally without affecting its children. */
  void end(OpenRun run, RunStatus status, Result result, boolean effectInFlight) {
    writer.recordChange(run);
    RunInfo info = run.info;
    Author systemAuthor = new Author(Epoch.ofTerm(writer.entryTerm), 0);
    long position = run.branch(BranchPath.MAIN).next();
    ByteString outcome =
        ByteString.copyFrom(OutcomeCodec.encode(new Outcome.Ended(status, result)));
    if (effectInFlight && OldLogRule.INTERRUPTED_EFFECTS.isIn(writer.meta.format())) {
      outcome =
          OutcomeCodec.addNotes(outcome, EntryNotes.newBuilder().setEffectInFlight(true).build());
    }
    RecordCodec.put(
        writer.batch,
        writer.keys.journal(info.slot(), info.run(), BranchPath.MAIN, position),
        StepCodec.journalRecord(systemAuthor, writer.clockMs(), List.of(outcome), null));
    run.setBranch(
        BranchPath.MAIN, new BranchHead(position + 1, systemAuthor, null, BranchHead.NO_TIMER));
    run.addCheckpoints(1);
    writer.endRun(run, status, result, "");
  }

  /** Applies the parent-close policy of each open child of a run that has ended. */
  void closeChildren(OpenRun parent) {
    cascade.visitChildren(parent);
  }
}
