package io.raftoral.workflow.internal.engine.state.apply;

import com.google.protobuf.ByteString;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.StepCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.CommandHash;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRules;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.RequestFingerprint;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.queue.QueueState;
import io.raftoral.workflow.internal.engine.state.store.LineageReader;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateReader.RequestState;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.WarningCodec;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Applies the commands and outcomes that create runs: client starts, children, continue-as-new and
 * restarts.
 */
final class Starts {
  private static final RequestFingerprint START = RequestFingerprint.of("start");

  private final StateWriter writer;
  private final Signals signals;
  private final QueueState queues;
  private final RunTimeouts timeouts;

  Starts(StateWriter writer, Signals signals, QueueState queues) {
    this.writer = writer;
    this.signals = signals;
    this.queues = queues;
    timeouts = new RunTimeouts(writer);
  }

  /** Starts a run, or reports the existing run of the workflow ID. */
  void start(Command.Start start) {
    RunInfo existingRun = withInput(writer.info(start.workflowId()));
    if (existingRun == null) {
      createRun(start, Lineage.NONE, null, false);
    } else {
      writer.events.add(new Applied.Started(existingRun, false, writer.entryTerm));
    }
  }

  /**
   * Starts a run if the ID is free or its reuse policy allows it. The signal goes to the new run,
   * or to an existing one with the same type and input.
   */
  void startWithOptions(Command.StartWithOptions command) {
    Command.Start start = command.start();
    RunInfo existingRun = withInput(writer.info(start.workflowId()));
    RequestState earlier =
        existingRun == null ? null : writer.request(existingRun, command.requestId());
    if (existingRun != null && earlier != null && earlier.known()) {
      repeatStart(command, existingRun, earlier.run());
    } else if (existingRun == null || isReplaceable(existingRun, command.reuse())) {
      Applied.RequestStatus refusal =
          command.queue() == null ? null : queues.rejectionReason(command.queue());
      if (refusal != null) {
        writer.events.add(
            new Applied.RequestHandled(
                start.workflowId(),
                command.requestId(),
                refusal,
                queues.deduplicationKeyHolder(command.queue()),
                CommandHash.NONE));
        return;
      }
      Lineage lineage =
          existingRun == null ? Lineage.NONE : Lineage.reusing(existingRun, writer.meta.format());
      RunInfo newRun = createRun(start, lineage, command.queue(), !command.signal().isEmpty());
      if (existingRun != null) {
        // A retry of an older request refers to an earlier run and must still be deduplicated.
        signals.copyRecentRequests(existingRun, newRun);
      }
      signalOrRecordRequest(command, newRun);
    } else {
      if (existingRun.compareStart(start.type(), start.input()) == Envelopes.Comparison.SAME) {
        OpenRun open = writer.openRun(existingRun);
        if (open != null && command.signal().isEmpty()) {
          signals.recentRequests.count(open);
        }
        signalOrRecordRequest(command, existingRun);
      }
      writer.events.add(new Applied.Started(existingRun, false, writer.entryTerm));
    }
  }

  /** Reports the run of a start that was already applied, even if its ID has been reused since. */
  private void repeatStart(Command.StartWithOptions command, RunInfo newest, long receiver) {
    Command.Start start = command.start();
    RunInfo run =
        LineageReader.isBeforeReuse(receiver, newest)
            ? withInput(writer.info(newest.slot(), receiver))
            : newest;
    if (run == null) {
      // The run is deleted, so only its number is known.
      run =
          new RunInfo(
              receiver,
              newest.slot(),
              start.workflowId(),
              start.type(),
              start.version(),
              start.input(),
              0);
    }
    if (run.compareStart(start.type(), start.input()) == Envelopes.Comparison.SAME) {
      checkRepeatedMessage(command, newest);
    }
    writer.events.add(new Applied.Started(run, false, writer.entryTerm));
  }

  /** Refuses a start whose request ID is known with another message, or with none. */
  private void checkRepeatedMessage(Command.StartWithOptions command, RunInfo newest) {
    boolean isStrict = writer.meta.format() >= Format.ELEVENTH;
    String id = command.requestId();
    Applied.RequestStatus status = null;
    if (command.signal().isEmpty()) {
      if (isStrict
          && signals.classifyDuplicate(newest, id, START) == Applied.RequestStatus.REUSED) {
        status = Applied.RequestStatus.REUSED;
      }
    } else if (isStrict || command.update()) {
      RequestFingerprint fingerprint =
          RequestFingerprint.of(command.update(), command.signal(), command.value());
      status = signals.classifyMessage(newest, id, command.signal(), command.value(), fingerprint);
    } else {
      warnIfSignalDiffers(command, newest);
    }
    if (status != null) {
      writer.events.add(new Applied.RequestHandled(newest.workflowId(), id, status));
    }
  }

  /** Before format 11, such a start is acknowledged. */
  private void warnIfSignalDiffers(Command.StartWithOptions command, RunInfo run) {
    RequestFingerprint fingerprint =
        RequestFingerprint.of(false, command.signal(), command.value());
    if (OldLogRule.DROPPED_SIGNAL_WARNINGS.isIn(writer.meta.format())
        && signals.classifyDuplicate(run, command.requestId(), fingerprint)
            == Applied.RequestStatus.REUSED) {
      writer.warnings.add(
          run.withoutLargeInput(),
          RunWarning.UNHANDLED_MESSAGE,
          "signal "
              + command.signal()
              + " of a start was dropped, because a different request has used its request ID \""
              + command.requestId()
              + "\"; unless it was a redelivery, send it again with its own ID");
    }
  }

  private @Nullable RunInfo withInput(@Nullable RunInfo existingRun) {
    return existingRun == null ? null : writer.withInput(existingRun);
  }

  private RunInfo createRun(
      Command.Start start, Lineage lineage, @Nullable QueueEntry queue, boolean hasMessage) {
    ExecutionRules rules = writer.rulesFor(start.type(), start.version());
    RunInfo.Origin origin =
        RunInfo.Origin.CLIENT
            .withLineage(lineage)
            .withHeaders(start.headers())
            .withDelayMs(start.delayMs())
            .withTimeoutMs(timeouts.timeoutToStore(start.timeoutMs()));
    if (queue != null) {
      RunInfo.Queued queued = queues.allocateTicket(queue, start.timeoutMs());
      OpenRun run =
          writer.createRun(
              start.workflowId(),
              start.type(),
              start.version(),
              start.input(),
              origin.withQueued(queued),
              rules,
              hasMessage);
      queues.enqueue(run, queued);
      return run.info;
    }
    origin = origin.withDeadlineMs(writer.deadlineMs(start.timeoutMs(), start.delayMs()));
    RunInfo info =
        writer.createRun(
                start.workflowId(),
                start.type(),
                start.version(),
                start.input(),
                origin,
                rules,
                hasMessage)
            .info;
    writer.events.add(new Applied.Started(info, true, writer.entryTerm));
    return info;
  }

  private boolean isReplaceable(RunInfo existingRun, IdReuse reuse) {
    if (writer.hasOpenParent(existingRun) || writer.openRun(existingRun) != null) {
      // The parent of a child would mistake the new run's result for its child's.
      return false;
    }
    return switch (reuse) {
      case NEVER -> false;
      case IF_FAILED -> writer.status(existingRun) != RunStatus.COMPLETED;
      case IF_ENDED -> true;
    };
  }

  /** Delivers the start's signal, or else records its request ID if the run is open. */
  private void signalOrRecordRequest(Command.StartWithOptions command, RunInfo info) {
    if (!command.signal().isEmpty()) {
      signals.signal(
          new Command.Signal(
              command.timeMs(),
              info.workflowId(),
              command.requestId(),
              command.signal(),
              command.value(),
              command.update(),
              Command.ANY_RUN,
              command.strict(),
              "",
              command.validated()));
    } else if (writer.openRun(info) != null
        && !(command.queue() != null && command.reuse() == IdReuse.NEVER)) {
      // A retried start in a queue needs no record unless the ID may be reused: the workflow ID
      // finds the run.
      signals.recordRequest(info, command.requestId(), null, START);
    }
  }

  /**
   * Starts a child atomically with the checkpoint that records it. If the ID is in use, nothing is
   * started, and the parent gets a warning. The exception is a finished child of the run from which
   * the parent was restarted: it is replaced.
   */
  void startChild(OpenRun parent, Outcome.ChildStart child, boolean isInSaga) {
    RunInfo runWithSameId = writer.info(child.workflowId());
    if (runWithSameId != null && !writer.isChildFromBeforeRestart(parent.info, runWithSameId)) {
      writer.warnings.add(
          parent.info,
          RunWarning.CHILD_NOT_STARTED,
          "child \""
              + child.workflowId()
              + "\" was not started, because its ID is in use; give each child its own ID, or call child(id, type) for an existing one");
    } else if (runWithSameId == null || writer.openRun(runWithSameId) == null) {
      if (runWithSameId != null) {
        writer.earlierRequests.clear(child.workflowId());
      }
      RunInfo.Origin origin =
          new RunInfo.Origin(
              writer.deadlineMs(child.timeoutMs(), 0),
              parent.info.family(),
              parent.info.slot(),
              child.onParentClose(),
              Lineage.NONE,
              "",
              null,
              parent.info.origin().headers(),
              0,
              null,
              Map.of(),
              timeouts.timeoutToStore(child.timeoutMs()),
              List.of());
      QueueEntry queue = child.queue();
      OpenRun childRun;
      if (queue == null || queues.find(queue.queue()) == null) {
        // If the queue was just deleted, the child starts immediately.
        childRun =
            writer.startRun(
                child.workflowId(), child.type(), child.version(), child.input(), origin);
      } else {
        RunInfo.Queued queued = queues.allocateTicket(queue, child.timeoutMs());
        childRun =
            writer.createRun(
                child.workflowId(),
                child.type(),
                child.version(),
                child.input(),
                origin.withQueued(queued));
        queues.enqueue(childRun, queued);
      }
      if (isInSaga) {
        writer.warnings.markInParentSaga(childRun.info);
      }
      parent.recordChildStart();
      writer.warnings.countInheritedChild(parent.info);
      // The parent's cancellation may have overtaken this start.
      signals.passOnCancellation(parent, childRun);
    }
  }

  /** Starts the continuation of a run that continued as new, and transfers its pending signals. */
  void continueAsNew(OpenRun run, Outcome.Ended ended, byte[] input) {
    RunInfo info = writer.withInput(run.info);
    int version =
        ended.nextVersion() == Outcome.Ended.SAME_VERSION ? info.version() : ended.nextVersion();
    RunInfo.Origin origin =
        info.origin()
            .forContinuationOf(
                info,
                Lineage.continuing(info, ended.transfersChildren(), writer.meta.format()),
                List.of())
            .withReencryptedStartInput(ended.reencrypted().startInput())
            .withTimeoutMs(timeouts.inheritedTimeoutMs(info))
            .withCounts(ended.counts());
    OpenRun next =
        writer.createRun(
            info.workflowId(),
            info.type(),
            version,
            input,
            origin,
            writer.rulesFor(info.type(), version),
            run.asks().pending() > 0);
    int firstEvent = writer.events.size();
    signals.transferToContinuation(run, next, ended.reencrypted().signals());
    writer.events.add(
        firstEvent, new Applied.Started(next.info, true, writer.entryTerm, next.isAsleep()));
  }

  /**
   * Restarts a workflow from a position: a new run with the same ID starts with a prefix of the
   * source run's journal. The command carries that prefix, because the store has only what was
   * written before the current batch, and batch boundaries differ between nodes.
   */
  void restart(Command.Restart r) {
    RunInfo source = withInput(writer.info(r.workflowId()));
    OpenRun open = source == null ? null : writer.openRun(source);
    Applied.RequestStatus status;
    if (source == null) {
      status = Applied.RequestStatus.NO_RUN;
    } else if (signals.isKnownRequest(source, r.requestId())) {
      status = signals.classifyDuplicate(source, r.requestId(), RequestFingerprint.of(kindOf(r)));
    } else if (source.run() != r.sourceRun()) {
      status = Applied.RequestStatus.REPLACED;
    } else if (writer.deferred.awaitsInbox(source)
        || writer.deferred.isEditingInbox()
        || signals.cascade.isVisitingChildrenOf(source)) {
      status = Applied.RequestStatus.BUSY;
    } else if (r.signalCount()
        != (open == null ? Command.Restart.SOURCE_ENDED : open.asks().signals())) {
      // The command carries the new run's signals. A signal that arrived after it was prepared
      // would be lost.
      status = Applied.RequestStatus.MOVED_ON;
    } else {
      restart(r, source, open);
      status = Applied.RequestStatus.ACCEPTED;
    }
    writer.events.add(new Applied.RequestHandled(r.workflowId(), r.requestId(), status));
  }

  private void restart(Command.Restart r, RunInfo source, @Nullable OpenRun open) {
    boolean wasDispatched = open != null && !writer.isQueued(open);
    RunHead.Requests heldRequests = open != null && continuesHeldRun(r, open) ? open.asks() : null;
    if (open != null) {
      // End it like a continue-as-new: callers keep waiting for the result, and its children keep
      // running.
      signals.end(open, RunStatus.CONTINUED_AS_NEW, new Result.Value(source.input()), false);
    }
    byte[] input = r.input().length == 0 ? source.input() : r.input();
    RunInfo.Origin origin =
        source
            .origin()
            .withDeadlineMs(RunInfo.Origin.NO_DEADLINE)
            .withTimeoutMs(timeouts.inheritedTimeoutMs(source))
            .forContinuationOf(
                source,
                Lineage.restarting(source, writer.meta.format()),
                r.keys().getInheritedList())
            .withReencryptedStartInput(
                source.origin().startInput() == null ? r.input() : r.startInput())
            // The start delay is the first journal position, so it applies only if any position is
            // copied, or a held run has yet to reach it.
            .withDelayMs(
                heldRequests == null
                        && r.prefixes().stream().allMatch(prefix -> prefix.outcomes().isEmpty())
                    ? 0
                    : source.origin().delayMs());
    // A dispatched run passes its queue permit to the new run; otherwise the new run is enqueued
    // again.
    RunInfo.Queued requeued =
        wasDispatched ? null : queues.allocateTicketForRestart(source, origin.timeoutMs());
    if (!wasDispatched) {
      origin = origin.withQueued(requeued);
    }
    if (requeued == null) {
      origin = origin.withDeadlineMs(timeouts.restartDeadlineMs(origin, r));
    }
    OpenRun run =
        writer.createRun(
            source.workflowId(),
            source.type(),
            r.version(),
            input,
            origin,
            rulesOfRestart(r, source),
            source.hasStartMessage());
    for (Command.Restart.BranchPrefix prefix : r.prefixes()) {
      copyJournalPrefix(run, prefix);
    }
    if (heldRequests != null) {
      // The cancellation has already reached the children.
      run.asks(
          run.asks()
              .withCancellationOf(heldRequests, heldRequests.timedOut() && copiesTimeout(r))
              .withSteps(heldRequests.steps().toBuilder().mergeFrom(run.asks().steps()).build()));
    }
    signals.copyRecentRequests(source, run.info);
    signals.redeliver(run, r.signals());
    if (OldLogRule.REOPENED_COMPLETIONS.isIn(writer.meta.format())) {
      signals.reopenCompletions(run.info, r);
    }
    r.keys()
        .getWarningsList()
        .forEach(each -> writer.warnings.add(run.info, WarningCodec.decode(each)));
    signals.recordRequest(
        run.info,
        r.requestId(),
        RecordCodec.AuditEntry.of(kindOf(r), "", r.requester()),
        RequestFingerprint.of(kindOf(r)));
    if (requeued != null) {
      queues.enqueue(run, requeued);
    } else {
      // Report a wake-up, not a start: the run's threads must know from the beginning that the
      // journal is not empty.
      writer.events.add(new Applied.Woken(run.info, run.head(), true, false));
    }
  }

  /** Whether the restart only gives a held run new operation keys, and revokes no decision. */
  private boolean continuesHeldRun(Command.Restart r, OpenRun source) {
    return OldLogRule.HELD_CANCELLATIONS.isIn(writer.meta.format())
        && writer.isHeld(writer.recovery, r.workflowId())
        && r.prefixes().stream().mapToLong(prefix -> prefix.outcomes().size()).sum()
            == source.checkpoints();
  }

  private static boolean copiesTimeout(Command.Restart r) {
    return r.prefixes().stream()
        .flatMap(prefix -> prefix.outcomes().stream())
        .map(OutcomeCodec::decode)
        .anyMatch(new Outcome.Cancelled(Outcome.Ended.TIMEOUT_REASON)::equals);
  }

  private static String kindOf(Command.Restart r) {
    return r.keys().getInheritedCount() == 0 ? "restart" : Signals.RETRY_STEP;
  }

  /** Copied entries can only be replayed under the rules that wrote them. */
  private ExecutionRules rulesOfRestart(Command.Restart r, RunInfo source) {
    return r.prefixes().stream().allMatch(prefix -> prefix.outcomes().isEmpty())
        ? writer.rulesFor(source.type(), r.version())
        : source.rules();
  }

  private void copyJournalPrefix(OpenRun run, Command.Restart.BranchPrefix prefix) {
    RunInfo info = run.info;
    // Copied outcomes belong to no incarnation, so the next one must read them from the journal.
    Author systemAuthor = new Author(Epoch.ofTerm(writer.entryTerm), 0);
    BranchHead head = run.branch(prefix.branch());
    for (int i = 0; i < prefix.outcomes().size(); i++) {
      ByteString encoded = prefix.outcomes().get(i);
      long timeMs = i < prefix.timesMs().size() ? prefix.timesMs().get(i) : writer.clockMs();
      long position = head.next();
      Outcome outcome = OutcomeCodec.decode(encoded);
      RecordCodec.put(
          writer.batch,
          writer.keys.journal(info.slot(), info.run(), prefix.branch(), position),
          StepCodec.journalRecord(systemAuthor, timeMs, List.of(encoded), null));
      head =
          new BranchHead(
              position + 1,
              systemAuthor,
              null,
              writer.updateTimer(info, prefix.branch(), head, position, outcome));
      keepUnknownOutcomes(info, encoded);
      WaitingStepTable.onOutcome(
          writer,
          run,
          info.cooperative() ? OutcomeCodec.decodeTag(encoded).branch() : prefix.branch(),
          outcome,
          timeMs);
      if (outcome instanceof Outcome.Assigned assigned) {
        run.recordAssignment(assigned, prefix.branch(), position);
      } else if (outcome instanceof Outcome.Forked forked) {
        run.recordFork(forked, prefix.branch(), position, systemAuthor);
      }
    }
    run.setBranch(prefix.branch(), head);
    run.addCheckpoints(prefix.outcomes().size());
  }

  /**
   * A restart settles none of the steps that it copies, so their warnings stay with the new run.
   */
  private void keepUnknownOutcomes(RunInfo run, ByteString copied) {
    if (OldLogRule.STEP_RETRIES.isIn(writer.meta.format())) {
      OutcomeCodec.decodeTag(copied).notes().getWarningsList().stream()
          .filter(each -> each.getKind().equals(RunWarning.OUTCOME_UNKNOWN))
          .forEach(each -> writer.warnings.add(run, WarningCodec.decode(each)));
    }
  }
}
