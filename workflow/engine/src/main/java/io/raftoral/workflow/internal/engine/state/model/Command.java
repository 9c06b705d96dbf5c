package io.raftoral.workflow.internal.engine.state.model;

import com.google.protobuf.ByteString;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A command that is replicated through the Raft log and executed by the {@code Applier}. */
public sealed interface Command {
  /** A run number that matches the current run of the workflow ID. */
  long ANY_RUN = 0;

  /** The proposer's wall-clock time. */
  long timeMs();

  /**
   * Starts a run, unless the workflow ID already has one.
   *
   * @param delayMs the delay before the workflow code starts; 0 before format 3
   */
  record Start(
      long timeMs,
      String workflowId,
      String type,
      int version,
      byte[] input,
      long timeoutMs,
      Map<String, String> headers,
      long delayMs)
      implements Command {
    /** Creates a start without a delay. */
    public Start(
        long timeMs,
        String workflowId,
        String type,
        int version,
        byte[] input,
        long timeoutMs,
        Map<String, String> headers) {
      this(timeMs, workflowId, type, version, input, timeoutMs, headers, 0);
    }

    /** Creates a start without a delay, a timeout or headers. */
    public Start(long timeMs, String workflowId, String type, int version, byte[] input) {
      this(timeMs, workflowId, type, version, input, RunInfo.Origin.NO_DEADLINE, Map.of());
    }
  }

  /**
   * Starts a run with options: an ID reuse policy that may replace a finished run, an initial
   * signal, and a queue.
   *
   * @param requestId deduplicates retries
   * @param signal the signal's name; empty for none
   * @param value the signal's value as JSON; must not be modified
   * @param strict see {@link Signal}
   * @param queue the queue in which the run waits; null if it starts immediately, and always before
   *     format 3
   * @param validated see {@link Signal}
   * @param update whether the signal is an update; always false before format 5
   */
  record StartWithOptions(
      Start start,
      String requestId,
      IdReuse reuse,
      String signal,
      byte[] value,
      boolean strict,
      @Nullable QueueEntry queue,
      boolean validated,
      boolean update)
      implements Command {

    @Override
    public long timeMs() {
      return start.timeMs();
    }
  }

  /**
   * Delivers a signal or an update to the current run of a workflow ID.
   *
   * @param requestId deduplicates retries
   * @param value JSON; must not be modified
   * @param update whether a client waits for the run's response
   * @param run the target run, or {@link #ANY_RUN}; the command has no effect if a restart or a new
   *     start has replaced that run
   * @param strict whether the run ignores a value with a field that its type does not declare
   * @param requester the requester; empty if it is not to be recorded
   * @param validated whether the accepting node could decode the value; always false before format
   *     4
   */
  record Signal(
      long timeMs,
      String workflowId,
      String requestId,
      String name,
      byte[] value,
      boolean update,
      long run,
      boolean strict,
      String requester,
      boolean validated)
      implements Command {

    /** Creates a signal for the current run of the ID. */
    public Signal(
        long timeMs,
        String workflowId,
        String requestId,
        String name,
        byte[] value,
        boolean update) {
      this(timeMs, workflowId, requestId, name, value, update, ANY_RUN, false, "", false);
    }
  }

  /**
   * Requests the cancellation of a run, or terminates it.
   *
   * @param run the target run; see {@link Signal}
   */
  record Cancel(
      long timeMs,
      String workflowId,
      String requestId,
      String reason,
      boolean terminate,
      long run,
      String requester,
      boolean effectInFlight)
      implements Command {

    /** Creates a request for the current run of the ID. */
    public Cancel(
        long timeMs, String workflowId, String requestId, String reason, boolean terminate) {
      this(timeMs, workflowId, requestId, reason, terminate, ANY_RUN, "", false);
    }
  }

  /** Ends backoffs of an open run at an operator's request. Needs format 7. */
  record DecideStep(long timeMs, WorkflowProto.DecideStep request) implements Command {}

  /** Records which bug blocks a run, or that none does. Since format 11. */
  record ReportBug(long timeMs, WorkflowProto.Bug bug) implements Command {}

  /**
   * Times out a run that has passed its deadline. If {@code compensate} is set, the run is
   * cancelled instead, so that it can compensate.
   *
   * @param epoch the {@link Author#epoch} under which this was decided; under another owner the run
   *     may have started work that needs compensation. {@link Epoch#NONE} in older formats
   * @param warnings what the end of the run cuts off, or from format 8 on, that its cleanup is
   *     overdue
   */
  record Expire(
      long timeMs,
      long run,
      int slot,
      boolean compensate,
      Epoch epoch,
      boolean effectInFlight,
      List<RunWarning> warnings)
      implements Command {}

  /**
   * Assigns slots to processes.
   *
   * @param baseVersion the table version on which the change is based; slots that have changed
   *     since then keep their owners
   * @param types the types that get dedicated slots, if they have none yet
   * @param marked replaces {@link OwnerTable#marked}; null leaves it unchanged. Needs format 4
   */
  record AssignSlots(
      long timeMs,
      long baseVersion,
      List<AssignSlots.Assignment> assignments,
      List<TypeVersion> types,
      @Nullable BitSet marked)
      implements Command {
    /** Creates a command that leaves the marked slots unchanged. */
    public AssignSlots(
        long timeMs, long from, List<AssignSlots.Assignment> parts, List<TypeVersion> types) {
      this(timeMs, from, parts, types, null);
    }

    /** Returns a command that only replaces the marked slots. */
    public static AssignSlots marking(long timeMs, BitSet marked) {
      return new AssignSlots(timeMs, 0, List.of(), List.of(), marked);
    }

    /** Creates a command that only assigns slots. */
    public AssignSlots(long timeMs, long from, List<AssignSlots.Assignment> parts) {
      this(timeMs, from, parts, List.of());
    }

    /**
     * The slots that are assigned to one process.
     *
     * @param slots empty means all slots; must not be modified
     */
    public record Assignment(BitSet slots, Holder to) {}
  }

  /**
   * Appends outcomes at consecutive positions of a branch's journal.
   *
   * @param base the last position that the thread read from the applied journal
   * @param first the position of the first outcome
   * @param outcomes the encoded outcomes, at least one
   */
  record Checkpoint(
      long timeMs,
      long run,
      int slot,
      BranchPath branch,
      Author author,
      long base,
      long first,
      List<ByteString> outcomes)
      implements Command {}

  /**
   * Puts a run to sleep because all of its branches are in long waits. No node needs threads for it
   * until a command changes or wakes it.
   *
   * @param epoch the epoch under which the run was seen waiting
   * @param revision the run's revision at that time; the run stays awake if it has changed since
   * @param wakeMs when to wake the run; {@link RunHead#NEVER} if it is not waiting for a time
   * @param activities what the branches are waiting for, truncated if there are many; empty in
   *     format 1
   * @param holder the process that saw the run waiting
   * @param permitRequests the numbers of that process's permit requests for the run's effects; the
   *     run stays awake unless all are still pending
   */
  record Sleep(
      long timeMs,
      long run,
      int slot,
      Epoch epoch,
      long revision,
      long wakeMs,
      List<RunActivity> activities,
      Holder holder,
      List<Long> permitRequests)
      implements Command {}

  /**
   * Removes finished runs with all their data, which frees their workflow IDs.
   *
   * @param endedBeforeMs only runs that ended before this time on the group's clock are removed
   * @param keepAwaited whether to keep children of open parents; false in logs of older releases
   * @param runs a bounded batch, so that the command is applied quickly
   * @param next the likely next batch, which nodes prefetch so that the applier does not wait for
   *     the disk
   */
  record RemoveFinished(
      long timeMs, long endedBeforeMs, boolean keepAwaited, List<RunRef> runs, List<RunRef> next)
      implements Command {}

  /**
   * Deletes the oldest runs of a partition that ended before {@code endedBeforeMs}. Needs format 5.
   *
   * @param maxLookups how many of the {@code maxRuns} may be runs that have to be read first
   */
  record ExpireFinished(
      long timeMs, ExpiryPartition partition, long endedBeforeMs, int maxRuns, int maxLookups)
      implements Command {}

  /** Moves runs that finished before format 5 into the expiry index. Needs format 5. */
  record MigrateFinished(long timeMs, int maxRuns) implements Command {}

  /**
   * Moves the watermark of an attached exporter, if it is still at {@code from}. Needs format 5.
   */
  record AdvanceExport(long timeMs, String name, ExportPosition from, ExportPosition to)
      implements Command {}

  /** Attaches or detaches an exporter, or skips a run. Needs format 5. */
  record ChangeExporter(long timeMs, Request.ChangeExporter request) implements Command {}

  /** Changes the hold of a restored cluster. Needs format 6. */
  record ChangeRecovery(long timeMs, Request.ChangeRecovery request) implements Command {}

  /** Deletes one finished run, if it still exists and no other run needs it. Needs format 4. */
  record Delete(long timeMs, String workflowId, long run, String requestId) implements Command {}

  /** Replaces the roster, if {@code roster} has the revision that follows the current one. */
  record UpdateRoster(long timeMs, Roster roster) implements Command {}

  /** The number and slot of a run, which together locate its records in the store. */
  record RunRef(long run, int slot) {}

  /**
   * Continues the work that earlier commands have deferred. Needs format 8.
   *
   * @param step the command has no effect unless this is the number of the next step
   */
  record ContinueWork(long timeMs, long step) implements Command {}

  /** Wakes a sleeping run, so that it gets threads again. */
  record Wake(long timeMs, long run, int slot) implements Command {}

  /**
   * Restarts a workflow from a journal position, as a new run with the same ID.
   *
   * @param sourceRun the number of the source run; the command has no effect if that is no longer
   *     the latest run
   * @param version the type version of the new run
   * @param prefixes the journal prefixes to copy, the main branch first
   * @param signals the signals that the source run received after that position or has not received
   *     yet
   * @param signalCount the source run's signal count when it was read, or {@link #SOURCE_ENDED};
   *     the command has no effect if this has changed
   * @param input the source run's input, re-encrypted; empty to keep it. Needs format 4
   * @param startInput like {@code input}, for the input of the ID's first run, if the source run
   *     continues another run
   * @param keys the operation keys that the new run inherits, and warnings about them. Needs format
   *     7
   */
  record Restart(
      long timeMs,
      String workflowId,
      long sourceRun,
      int version,
      List<BranchPrefix> prefixes,
      List<InboxEntry> signals,
      long signalCount,
      String requestId,
      String requester,
      byte[] input,
      byte[] startInput,
      WorkflowProto.RestartKeys keys)
      implements Command {
    /** Creates a restart that records no requester and keeps the inputs. */
    public Restart(
        long timeMs,
        String workflowId,
        long source,
        int version,
        List<BranchPrefix> parts,
        List<InboxEntry> signals,
        long sent,
        String requestId) {
      this(
          timeMs,
          workflowId,
          source,
          version,
          parts,
          signals,
          sent,
          requestId,
          "",
          Outcome.Reencrypted.UNCHANGED,
          Outcome.Reencrypted.UNCHANGED,
          WorkflowProto.RestartKeys.getDefaultInstance());
    }

    /** The signal count of a source run that had ended, and so accepts no more signals. */
    public static final long SOURCE_ENDED = -1;

    /** A prefix of a branch's journal, as encoded outcomes. */
    public record BranchPrefix(BranchPath branch, List<ByteString> outcomes, List<Long> timesMs) {}
  }

  /**
   * Records the progress of an in-flight side effect.
   *
   * @param epoch the epoch under which the effect runs
   * @param position the position of the current attempt
   * @param first the position of the first attempt. Since format 11, its negative marks that
   *     attempt as unsent, and -1 removes the mark
   * @param json must not be modified
   */
  record Progress(
      long timeMs,
      long run,
      int slot,
      BranchPath branch,
      Epoch epoch,
      long position,
      long first,
      byte[] json)
      implements Command {}

  /**
   * Records a running task, and moves the permit that the record names from {@code holder} to the
   * record. Needs format 5.
   */
  record RecordExecution(long timeMs, Epoch epoch, Holder holder, ExecutionRecord record)
      implements Command {}

  /**
   * Reports the end of a recorded execution. Needs format 5.
   *
   * @param hasResult true if the worker has sent a result: the permit is released, and the record
   *     stays until the attempt's outcome. False if the owner has given up: the record is deleted,
   *     and the permit is retained
   */
  record EndExecution(long timeMs, Epoch epoch, String id, boolean hasResult) implements Command {}

  /**
   * Records that a node's replica of a run diverged from the journal. The run may be open or
   * finished.
   */
  record Diverged(
      long timeMs, String workflowId, long run, RunDivergence divergence, String requestId)
      implements Command {}

  /** Announces the workflow types that a node can execute. */
  record Announce(long timeMs, NodeTypes node, String requestId) implements Command {}

  /**
   * The workflow types that a node has announced.
   *
   * @param node the node's ID in the group
   * @param types sorted by name and version
   * @param announcement the parsed form of {@code types}
   */
  record NodeTypes(long node, String name, List<TypeVersion> types, Announcement announcement) {
    /** Copies and parses the list. */
    public NodeTypes(long node, String name, List<TypeVersion> types) {
      this(node, name, List.copyOf(types), Announcement.parse(types));
    }

    /** Returns the newest {@link Format} that the node supports. */
    public int format() {
      return announcement.format();
    }
  }

  /**
   * Raises the group's {@link Format}, after which the log and the state may use its features.
   * Never lowers it.
   *
   * @param clusterId becomes the cluster's ID, unless it already has one
   */
  record RaiseFormat(long timeMs, int format, String clusterId) implements Command {}

  /**
   * Creates or replaces a schedule.
   *
   * @param replace whether to replace an existing schedule with this ID; false before format 3
   * @param expectedRevision the revision that the schedule must still have; empty for any, and
   *     always before format 3
   */
  record CreateSchedule(
      long timeMs, Schedule schedule, String requestId, boolean replace, String expectedRevision)
      implements Command {
    /** Creates a command that does not replace an existing schedule. */
    public CreateSchedule(long timeMs, Schedule schedule, String requestId) {
      this(timeMs, schedule, requestId, false, "");
    }
  }

  /**
   * Pauses, resumes, deletes or backfills a schedule.
   *
   * @param nextMs the next due time of a resumed schedule, or the time of a trigger; {@link
   *     Schedule#NEVER} if there is none
   * @param timesMs the times to backfill
   * @param version the type version to start; 0 leaves it unchanged
   * @param expectedRevision the revision that the schedule must still have; empty for any, and
   *     always before format 3
   */
  record ChangeSchedule(
      long timeMs,
      String id,
      String requestId,
      ScheduleAction action,
      long nextMs,
      List<Long> timesMs,
      int version,
      String expectedRevision)
      implements Command {
    /** Formats before 8 ignore {@code nextMs} here, and apply a backfill of one time. */
    public boolean isTrigger() {
      return action == ScheduleAction.BACKFILL && nextMs != Schedule.NEVER;
    }
  }

  /** The operation of a {@link ChangeSchedule}. */
  enum ScheduleAction {
    PAUSE,
    RESUME,
    DELETE,
    BACKFILL
  }

  /**
   * Fires a schedule that is due.
   *
   * @param nextMs the next due time; {@link Schedule#NEVER} if there is none
   * @param passedMs the last due time before {@code nextMs}; equals {@code dueMs} unless further
   *     times were missed beyond the catch-up window
   * @param missedCount the number of those further missed times
   * @param coalesces whether all these times share one run instead, which may be buffered already
   */
  record ScheduleDue(
      long timeMs,
      String id,
      long dueMs,
      long nextMs,
      int version,
      long passedMs,
      long missedCount,
      boolean coalesces)
      implements Command {}

  /**
   * Moves a schedule's due time from {@code dueMs} to {@code nextMs}, because the rules of its time
   * zone have changed. It also retries a run that its queue has rejected, for which both times are
   * equal.
   */
  record RetimeSchedule(long timeMs, String id, long dueMs, long nextMs) implements Command {}

  /** Creates a queue or replaces its limits. */
  record PutQueue(long timeMs, Request.PutQueue request) implements Command {}

  /** Applies an operator's action to an existing queue. */
  record ChangeQueue(long timeMs, Request.ChangeQueue request) implements Command {}

  /** Pauses or resumes the side effects of a workflow type. */
  record PauseType(long timeMs, Request.PauseType request) implements Command {}

  /** Accepts a change that would block open runs. Since format 11. */
  record AcceptChange(long timeMs, Request.AcceptChange request) implements Command {}

  /** Advances the clock for queues that may now be able to dispatch. */
  record QueueDue(long timeMs, List<String> names) implements Command {}

  /**
   * Requests a queue permit for a side effect that a process is about to run.
   *
   * @param number the process's sequence number for the request
   * @param released the permits to release first
   */
  record RequestPermit(
      long timeMs,
      Holder holder,
      long number,
      QueueEntry entry,
      RunRef run,
      String effect,
      List<Long> released)
      implements Command {}

  /** Releases the permits of side effects that have returned or will not run. */
  record ReleasePermits(long timeMs, Holder holder, List<Long> numbers) implements Command {}

  /**
   * Records which side effect last used a cached permit that a process passes between its effects.
   * Also applies to a pending permit request.
   *
   * @param transfers how often the permit has been passed on since it was granted
   */
  record TransferPermit(
      long timeMs, Holder holder, long number, RunRef run, String effect, long transfers)
      implements Command {}

  /** The heartbeat of a process that holds permits. */
  record RenewPermits(long timeMs, Holder holder) implements Command {}

  /** Revokes the permits of processes whose heartbeats have timed out. */
  record RevokePermits(long timeMs, List<Holder> holders) implements Command {}

  /** Records that an at-most-once effect is about to run. */
  record Intent(
      long timeMs, long run, int slot, BranchPath branch, Author author, long base, long position)
      implements Command {}
}
