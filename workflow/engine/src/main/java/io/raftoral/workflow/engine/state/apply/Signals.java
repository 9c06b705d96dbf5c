package io.raftoral.workflow.engine.state.apply;

import com.google.protobuf.ByteString;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.codec.StepCodec;
import io.raftoral.workflow.engine.state.codec.Stored;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.Author;
import io.raftoral.workflow.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.model.RequestPrint;
import io.raftoral.workflow.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.OpenRun;
import io.raftoral.workflow.engine.state.store.StateWriter;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Applies external requests to runs: signals, updates, cancellation, termination and timeouts.
 *
 * <p>A request takes effect once, regardless of retries and leader changes, because a run stores its request IDs for
 * as long as the run is retained. This replaces client sessions: there is nothing to open, renew or lose.
 *
 * <p>After continue-as-new, the next run recognizes all requests of its direct predecessor. In addition, the newest
 * {@value #MAX_CARRIED} requests of the last {@value #CARRIED_MS} ms are copied from run to run. A workflow that
 * continues every few milliseconds therefore neither forgets a request that is still being retried nor accumulates
 * requests forever.
 */
public final class Signals {
  /** The capacity of a run's inbox. Part of the state machine: it must be the same on every node. */
  static final int MAX_PENDING = 10_000;

  /** How long request IDs are copied from run to run, on the group's clock. Longer than any client retries. */
  static final long CARRIED_MS = 600_000;

  /** The maximum number of request IDs that are copied to the next run. */
  static final int MAX_CARRIED = 1_000;

  private final StateWriter writer;

  Signals(StateWriter writer) {
    this.writer = writer;
  }

  // -------------------------------------------------------------------------------------------- requests

  /** Whether a request was already applied to a run or to its predecessor. */
  boolean knows(RunInfo info, String requestId) {
    return writer.request(info, requestId).known();
  }

  /** Classifies a request with a known ID as a retry or as a reuse of the ID. */
  Applied.Reception again(RunInfo info, String requestId, int print) {
    return RequestPrint.differ(writer.request(info, requestId).print(), print) ? Applied.Reception.REUSED : Applied.Reception.KNOWN;
  }

  /** Whether the target run has been replaced by a run that does not continue it. */
  private boolean isReplaced(RunInfo newest, long meant) {
    return meant != Command.ANY_RUN && !writer.continues(newest, meant);
  }

  /** Records that a request was applied to a run. {@code deed} is its audit entry, or null. */
  void remember(RunInfo info, String requestId, Stored.@Nullable Deed deed, int print) {
    int kept = writer.meta.format() >= Format.THIRD ? print : RequestPrint.UNKNOWN;
    put(info, requestId, new Stored.Request(writer.clockMs(), Stored.Request.HERE, null, deed, kept));
  }

  private void put(RunInfo info, String requestId, Stored.Request request) {
    writer.put(writer.keys.request(info.slot(), info.run(), requestId), Stored.request(request));
  }

  /** Copies the recent request IDs of a run to its successor. */
  void carryRequests(RunInfo from, RunInfo to) {
    TreeMap<String, Stored.Request> known = new TreeMap<>();
    writer.each(
        writer.keys.requests(from.slot(), from.run()),
        (key, value) -> known.put(KeyLayout.name(key), Stored.request(value).heldBy(from.run())));
    List<Map.Entry<String, Stored.Request>> recent = new ArrayList<>(known.entrySet());
    recent.removeIf(request -> request.getValue().appliedMs() < writer.clockMs() - CARRIED_MS);
    recent.sort(Comparator.comparingLong(request -> -request.getValue().appliedMs()));
    for (Map.Entry<String, Stored.Request> request : recent.subList(0, Math.min(MAX_CARRIED, recent.size()))) {
      put(to, request.getKey(), request.getValue());
    }
  }

  // --------------------------------------------------------------------------------- signals and updates

  void signal(Command.Signal s) {
    RunInfo info = writer.info(s.workflowId());
    OpenRun run = info == null ? null : writer.open(info);
    Applied.Reception reception;
    if (info == null) {
      reception = Applied.Reception.NO_RUN;
    } else if (knows(info, s.requestId())) {
      reception = again(info, s.requestId(), RequestPrint.of(s.update(), s.name(), s.value()));
    } else if (isReplaced(info, s.run())) {
      reception = Applied.Reception.REPLACED;
    } else if (run == null) {
      reception = Applied.Reception.ENDED;
    } else if (run.asks().pending() >= MAX_PENDING) {
      reception = Applied.Reception.FULL;
    } else {
      writer.touch(run);
      deliver(run, new InboxEntry(0, s.requestId(), s.name(), s.value(), s.update(), s.strict()));
      if (!s.by().isEmpty()) {
        remember(info, s.requestId(), Stored.Deed.of(s.update() ? "update" : "signal", s.name(), s.by()), RequestPrint.of(s.update(), s.name(), s.value()));
      }
      writer.events.add(new Applied.Changed(info, run.asks()));
      reception = Applied.Reception.ACCEPTED;
    }
    writer.events.add(new Applied.Requested(s.workflowId(), s.requestId(), reception));
  }

  /** Appends a signal to the run's inbox under the next sequence number. */
  private void deliver(OpenRun run, InboxEntry entry) {
    run.asks(run.asks().added());
    writer.put(writer.keys.inbox(run.info.slot(), run.info.run(), run.asks().signals()), Stored.inbox(entry));
    remember(run.info, entry.requestId(), null, RequestPrint.of(entry.update(), entry.name(), entry.value()));
  }

  /** Delivers signals that were sent to an earlier run. */
  void redeliver(OpenRun run, List<InboxEntry> entries) {
    entries.forEach(entry -> deliver(run, entry));
  }

  /** Whether a signal is still in the inbox. */
  boolean waits(OpenRun run, long sequence) {
    return writer.get(writer.keys.inbox(run.info.slot(), run.info.run(), sequence)) != null;
  }

  /** Removes a received signal from the inbox. */
  void received(OpenRun run, long sequence) {
    run.asks(run.asks().received());
    writer.delete(writer.keys.inbox(run.info.slot(), run.info.run(), sequence));
  }

  /** Stores the response to an update. */
  void answered(OpenRun run, Outcome.Answered answer) {
    Stored.Request asked = writer.request(run.info.slot(), run.info.run(), answer.requestId());
    put(
        run.info,
        answer.requestId(),
        new Stored.Request(writer.clockMs(), Stored.Request.HERE, answer.result(), asked == null ? null : asked.deed(), asked == null ? RequestPrint.UNKNOWN : asked.print()));
    writer.events.add(new Applied.Answered(run.info, answer.requestId(), answer.result()));
  }

  /**
   * Transfers pending signals and an unobserved cancellation to a run's continuation, so that continue-as-new loses no
   * accepted request.
   *
   * @param reencrypted replaces the values of pending signals, by their numbers in the old run's inbox
   */
  void carryOver(OpenRun from, OpenRun to, Map<Long, byte[]> reencrypted) {
    carryRequests(from.info, to.info);
    String cancelReason = from.asks().unheardCancel();
    if (cancelReason != null) {
      askToEnd(to, cancelReason);
    }
    for (InboxEntry entry : writer.inbox(from.info)) {
      byte[] value = reencrypted.getOrDefault(entry.sequence(), entry.value());
      deliver(to, new InboxEntry(entry.sequence(), entry.requestId(), entry.name(), value, entry.update(), entry.strict()));
    }
    if (to.asks().pending() > 0) {
      writer.events.add(new Applied.Changed(to.info, to.asks()));
    }
  }

  // -------------------------------------------------------------------------------------------- ending runs

  void cancel(Command.Cancel c) {
    int print = RequestPrint.of(c.terminate() ? "terminate" : "cancel");
    RunInfo info = writer.info(c.workflowId());
    OpenRun run = info == null ? null : writer.open(info);
    Applied.Reception reception;
    if (info == null) {
      reception = Applied.Reception.NO_RUN;
    } else if (knows(info, c.requestId())) {
      // The first attempt may have ended the run. Its retry must then report success, not that the run has ended.
      reception = again(info, c.requestId(), print);
    } else if (isReplaced(info, c.run())) {
      reception = Applied.Reception.REPLACED;
    } else if (run == null) {
      reception = Applied.Reception.ENDED;
    } else {
      reception = Applied.Reception.ACCEPTED;
      remember(info, c.requestId(), Stored.Deed.of(c.terminate() ? "terminate" : "cancel", c.reason(), c.by()), print);
      if (c.terminate()) {
        stop(run, RunStatus.TERMINATED, c.reason());
      } else {
        askToEnd(run, c.reason());
      }
    }
    writer.events.add(new Applied.Requested(c.workflowId(), c.requestId(), reception));
  }

  void askToEnd(OpenRun run, String reason) {
    if (writer.waits(run)) {
      // A queued run has no running code that could observe the cancellation.
      stop(run, RunStatus.CANCELLED, reason);
      return;
    }
    writer.touch(run);
    run.asks(run.asks().cancel(reason));
    writer.events.add(new Applied.Changed(run.info, run.asks()));
  }

  void expire(Command.Expire e) {
    OpenRun run = writer.open(e.slot(), e.run());
    if (run == null || writer.clockMs() < run.info.origin().deadlineMs()) {
      return;
    }
    if (!e.undo()) {
      stop(run, RunStatus.TIMED_OUT, Outcome.Ended.LATE);
    } else if (!run.asks().timedOut()) {
      run.asks(run.asks().late());
      askToEnd(run, Outcome.Ended.LATE);
    }
  }

  /**
   * Ends a run externally and applies its children's parent-close policies. The last journal position records the end,
   * authored by no incarnation.
   */
  public void stop(OpenRun run, RunStatus status, String reason) {
    String type =
        switch (status) {
          case TIMED_OUT -> TimeoutException.class.getName();
          case CANCELLED -> WorkflowCancelledException.class.getName();
          default -> "io.raftoral.workflow.Terminated";
        };
    end(run, status, new Result.Failure(type, reason, List.of()));
    closeChildren(run);
  }

  /** Ends a run externally without affecting its children. */
  void end(OpenRun run, RunStatus status, Result result) {
    writer.change(run);
    RunInfo info = run.info;
    Author nobody = new Author(writer.entryTerm, 0);
    long position = run.branch(BranchPath.MAIN).next();
    ByteString outcome = ByteString.copyFrom(new Outcome.Ended(status, result).encode());
    Stored.put(
        writer.batch,
        writer.keys.journal(info.slot(), info.run(), BranchPath.MAIN, position),
        StepCodec.record(nobody, writer.clockMs(), List.of(outcome), null));
    run.branch(BranchPath.MAIN, new BranchHead(position + 1, nobody, null, BranchHead.NO_TIMER));
    run.advanced(1);
    writer.end(run, status, result, "");
  }

  /** Applies the parent-close policy of each open child of a run that has ended. */
  void closeChildren(OpenRun parent) {
    RunInfo.Origin origin = parent.info.origin();
    if (parent.mayHaveChildren() || origin.restartOf() != RunInfo.Origin.NOBODY || origin.family() != RunInfo.Origin.NOBODY) {
      closeChildren(parent.info);
    }
  }

  private void closeChildren(RunInfo parent) {
    TreeMap<Long, Integer> children = new TreeMap<>();
    writer.each(
        writer.keys.children(parent.slot(), parent.family()),
        (key, value) -> children.put(KeyLayout.childRun(key), KeyLayout.childSlot(key)));
    long before = parent.origin().restartOf();
    RunInfo repeated = before == RunInfo.Origin.NOBODY ? null : writer.info(parent.slot(), before);
    if (repeated != null) {
      // A restarted run is also responsible for the children of its source run.
      closeChildren(repeated);
    }
    String reason = "its parent " + parent.workflowId() + " ended";
    children.forEach(
        (child, slot) -> {
          OpenRun open = writer.open(slot, child);
          if (open != null) {
            switch (open.info.origin().onParentClose()) {
              case TERMINATE -> stop(open, RunStatus.TERMINATED, reason);
              case REQUEST_CANCEL -> askToEnd(open, reason);
              case ABANDON -> {}
            }
          }
        });
  }
}
