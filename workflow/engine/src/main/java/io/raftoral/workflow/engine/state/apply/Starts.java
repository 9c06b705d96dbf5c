package io.raftoral.workflow.engine.state.apply;

import com.google.protobuf.ByteString;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.codec.StepCodec;
import io.raftoral.workflow.engine.state.codec.Stored;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.Author;
import io.raftoral.workflow.engine.state.model.RequestPrint;
import io.raftoral.workflow.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.queue.QueueState;
import io.raftoral.workflow.engine.state.store.OpenRun;
import io.raftoral.workflow.engine.state.store.StateWriter;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Applies the commands and outcomes that create runs: client starts, children, continue-as-new and restarts. */
final class Starts {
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

  // ------------------------------------------------------------------------------------------ client starts

  /** Starts a run, or reports the existing run of the workflow ID. */
  void start(Command.Start start) {
    RunInfo found = withInput(writer.info(start.workflowId()));
    if (found == null) {
      begin(start, null);
    } else {
      writer.events.add(new Applied.Started(found, false, writer.entryTerm));
    }
  }

  /**
   * Starts a run if the ID is free or its reuse policy allows it. The signal goes to the new run, or to an existing
   * one with the same type and input.
   */
  void startAgain(Command.StartAgain again) {
    Command.Start start = again.start();
    RunInfo found = withInput(writer.info(start.workflowId()));
    boolean known = found != null && signals.knows(found, again.requestId());
    if (found == null || !known && givesWay(found, again.reuse())) {
      Applied.Reception refusal = again.queue() == null ? null : queues.refusal(again.queue());
      if (refusal != null) {
        writer.events.add(new Applied.Requested(start.workflowId(), again.requestId(), refusal));
        return;
      }
      RunInfo begun = begin(start, again.queue());
      if (found != null) {
        // A retry of an older request refers to an earlier run and must still be deduplicated.
        signals.carryRequests(found, begun);
      }
      request(again, begun);
    } else {
      if (!known && found.compareStart(start.type(), start.input()) == Envelopes.Comparison.SAME) {
        request(again, found);
      }
      writer.events.add(new Applied.Started(found, false, writer.entryTerm));
    }
  }

  private @Nullable RunInfo withInput(@Nullable RunInfo found) {
    return found == null ? null : writer.withInput(found);
  }

  private RunInfo begin(Command.Start start, @Nullable QueueEntry queue) {
    RunInfo.Origin origin =
        RunInfo.Origin.CLIENT.withHeaders(start.headers()).withDelayMs(start.delayMs()).withTimeoutMs(timeouts.stored(start.timeoutMs()));
    if (queue != null) {
      RunInfo.Queued place = queues.ticket(queue, start.timeoutMs());
      OpenRun run = writer.create(start.workflowId(), start.type(), start.version(), start.input(), origin.withQueued(place));
      queues.enter(run, place);
      return run.info;
    }
    origin = origin.withDeadlineMs(writer.deadlineMs(start.timeoutMs(), start.delayMs()));
    return writer.begin(start.workflowId(), start.type(), start.version(), start.input(), origin).info;
  }

  private boolean givesWay(RunInfo found, IdReuse reuse) {
    if (writer.mayBeAwaited(found) || writer.open(found) != null) {
      // The parent of a child would mistake the new run's result for its child's.
      return false;
    }
    return switch (reuse) {
      case NEVER -> false;
      case IF_FAILED -> writer.status(found) != RunStatus.COMPLETED;
      case IF_ENDED -> true;
    };
  }

  /** Delivers the start's signal, or else records its request ID if the run is open. */
  private void request(Command.StartAgain again, RunInfo info) {
    if (!again.signal().isEmpty()) {
      signals.signal(
          new Command.Signal(
              again.timeMs(), info.workflowId(), again.requestId(), again.signal(), again.value(), false, Command.ANY_RUN, again.strict(), ""));
    } else if (writer.open(info) != null && !(again.queue() != null && again.reuse() == IdReuse.NEVER)) {
      // A retried start in a queue needs no record unless the ID may be reused: the workflow ID finds the run.
      signals.remember(info, again.requestId(), null, RequestPrint.of("start"));
    }
  }

  // ----------------------------------------------------------------------------- children and continuations

  /**
   * Starts a child atomically with the checkpoint that records it. If the ID is in use, nothing is started, which the
   * parent detects later. The exception is a finished child of the run from which the parent was restarted: it is
   * replaced.
   */
  void child(OpenRun parent, Outcome.ChildStart child) {
    RunInfo taken = writer.info(child.workflowId());
    if (taken == null || parent.info.repeats(taken) && writer.open(taken) == null) {
      RunInfo.Origin origin =
          new RunInfo.Origin(
              writer.deadlineMs(child.timeoutMs(), 0),
              parent.info.family(),
              parent.info.slot(),
              child.onParentClose(),
              RunInfo.Origin.NOBODY,
              "",
              RunInfo.Origin.NOBODY,
              null,
              parent.info.origin().headers(),
              0,
              RunInfo.Origin.NOBODY,
              null,
              Map.of(),
              timeouts.stored(child.timeoutMs()));
      QueueEntry queue = child.queue();
      if (queue == null || queues.find(queue.queue()) == null) {
        // If the queue was just deleted, the child starts immediately.
        writer.begin(child.workflowId(), child.type(), child.version(), child.input(), origin);
      } else {
        RunInfo.Queued place = queues.ticket(queue, child.timeoutMs());
        queues.enter(writer.create(child.workflowId(), child.type(), child.version(), child.input(), origin.withQueued(place)), place);
      }
      parent.childStarted();
    }
  }

  /** Starts the continuation of a run that continued as new, and transfers its pending signals. */
  void continuation(OpenRun run, Outcome.Ended ended, byte[] input) {
    RunInfo info = writer.withInput(run.info);
    int version = ended.nextVersion() == Outcome.Ended.SAME_VERSION ? info.version() : ended.nextVersion();
    RunInfo.Origin origin =
        info.origin()
            .continuing(info)
            .withReencryptedStartInput(ended.reencrypted().startInput())
            .withFamily(ended.handsOnChildren() ? info.family() : RunInfo.Origin.NOBODY)
            .withTimeoutMs(timeouts.inherited(info))
            .withCounts(ended.counts());
    signals.carryOver(run, writer.begin(info.workflowId(), info.type(), version, input, origin), ended.reencrypted().signals());
  }

  // ------------------------------------------------------------------------------------------- restarts

  /**
   * Restarts a workflow from a position: a new run with the same ID starts with a prefix of the source run's journal.
   * The command carries that prefix, because the store has only what was written before the current batch, and batch
   * boundaries differ between nodes.
   */
  void restart(Command.Restart r) {
    RunInfo source = withInput(writer.info(r.workflowId()));
    OpenRun open = source == null ? null : writer.open(source);
    Applied.Reception reception;
    if (source == null) {
      reception = Applied.Reception.NO_RUN;
    } else if (signals.knows(source, r.requestId())) {
      reception = signals.again(source, r.requestId(), RequestPrint.of("restart"));
    } else if (source.run() != r.source()) {
      reception = Applied.Reception.REPLACED;
    } else if (r.sent() != (open == null ? Command.Restart.OVER : open.asks().signals())) {
      // The command carries the new run's signals. A signal that arrived after it was prepared would be lost.
      reception = Applied.Reception.MOVED_ON;
    } else {
      restart(r, source, open);
      reception = Applied.Reception.ACCEPTED;
    }
    writer.events.add(new Applied.Requested(r.workflowId(), r.requestId(), reception));
  }

  private void restart(Command.Restart r, RunInfo source, @Nullable OpenRun open) {
    boolean runs = open != null && !writer.waits(open);
    if (open != null) {
      // End it like a continue-as-new: callers keep waiting for the result, and its children keep running.
      signals.end(open, RunStatus.CONTINUED_AS_NEW, new Result.Value(source.input()));
    }
    byte[] input = r.input().length == 0 ? source.input() : r.input();
    RunInfo.Origin origin =
        source
            .origin()
            .withDeadlineMs(RunInfo.Origin.NO_DEADLINE)
            .withTimeoutMs(timeouts.inherited(source))
            .continuing(source)
            .withReencryptedStartInput(source.origin().startInput() == null ? r.input() : r.startInput())
            // This retains the run that started the children for as long as the new run is retained.
            .withFamily(writer.meta.format() < Format.THIRD ? RunInfo.Origin.NOBODY : source.family())
            .withRestartOf(source.run())
            // The start delay is the first journal position, so it applies only if any position is copied.
            .withDelayMs(r.parts().stream().allMatch(part -> part.outcomes().isEmpty()) ? 0 : source.origin().delayMs());
    // A dispatched run passes its queue permit to the new run; otherwise the new run is enqueued again.
    RunInfo.Queued again = runs ? null : queues.ticketAgain(source, origin.timeoutMs());
    if (!runs) {
      origin = origin.withQueued(again);
    }
    if (again == null) {
      origin = origin.withDeadlineMs(timeouts.deadlineMs(origin, r));
    }
    OpenRun run = writer.create(source.workflowId(), source.type(), r.version(), input, origin);
    for (Command.Restart.Part part : r.parts()) {
      copy(run, part);
    }
    signals.carryRequests(source, run.info);
    signals.redeliver(run, r.signals());
    signals.remember(run.info, r.requestId(), Stored.Deed.of("restart", "", r.by()), RequestPrint.of("restart"));
    if (again != null) {
      queues.enter(run, again);
    } else {
      // Report a wake-up, not a start: the run's threads must know from the beginning that the journal is not empty.
      writer.events.add(new Applied.Woken(run.info, run.head()));
    }
  }

  private void copy(OpenRun run, Command.Restart.Part part) {
    RunInfo info = run.info;
    // Copied outcomes belong to no incarnation, so the next one must read them from the journal.
    Author nobody = new Author(writer.entryTerm, 0);
    BranchHead head = run.branch(part.branch());
    for (int i = 0; i < part.outcomes().size(); i++) {
      ByteString encoded = part.outcomes().get(i);
      long timeMs = i < part.timesMs().size() ? part.timesMs().get(i) : writer.clockMs();
      long position = head.next();
      Outcome outcome = Outcome.decode(encoded);
      Stored.put(
          writer.batch,
          writer.keys.journal(info.slot(), info.run(), part.branch(), position),
          StepCodec.record(nobody, timeMs, List.of(encoded), null));
      head = new BranchHead(position + 1, nobody, null, writer.timer(info, part.branch(), head, position, outcome));
      if (outcome instanceof Outcome.Assigned assigned) {
        run.assigned(assigned, part.branch(), position);
      } else if (outcome instanceof Outcome.Forked forked) {
        run.forked(forked, part.branch(), position, nobody);
      }
    }
    run.branch(part.branch(), head);
    run.advanced(part.outcomes().size());
  }
}
