package io.raftoral.workflow.internal.wire;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A request to a node. All requests can be retried: a start is idempotent by its workflow ID. */
public sealed interface Request {

  /** Whether it contains JSON that may be handwritten, and so may have unknown properties. */
  default boolean holdsJson() {
    return this instanceof Start
        || this instanceof StartAgain
        || this instanceof Signal
        || this instanceof Query
        || this instanceof CreateSchedule;
  }

  /**
   * Starts a run, or finds the one that has this id. The start is committed through the leader.
   *
   * @param version 0 for the newest one
   * @param inputJson not to be changed
   * @param timeoutMs how long the run may take
   * @param headers of the run
   * @param delayMs how long the run waits before its code begins; only in a {@link StartAgain}
   */
  record Start(
      String type,
      int version,
      String workflowId,
      byte[] inputJson,
      long timeoutMs,
      Map<String, String> headers,
      long delayMs)
      implements Command {
    /** The timeout value that means no limit. */
    public static final long NO_TIMEOUT = Long.MAX_VALUE;

    /** Creates a start without a timeout. */
    public Start(String type, int version, String workflowId, byte[] inputJson) {
      this(type, version, workflowId, inputJson, NO_TIMEOUT);
    }

    /** Creates a start without headers. */
    public Start(String type, int version, String workflowId, byte[] inputJson, long timeoutMs) {
      this(type, version, workflowId, inputJson, timeoutMs, Map.of());
    }

    /** Creates a start without a delay. */
    public Start(
        String type,
        int version,
        String workflowId,
        byte[] inputJson,
        long timeoutMs,
        Map<String, String> headers) {
      this(type, version, workflowId, inputJson, timeoutMs, headers, 0);
    }

    @Override
    public String requestId() {
      return "";
    }

    @Override
    public String shown() {
      return "the start of \"" + workflowId + "\"";
    }
  }

  /**
   * Like {@link Start}, with ID reuse and an optional signal. Deduplicated by request ID.
   *
   * @param signal the signal's name; empty for none
   * @param signalJson must not be modified
   * @param strict see {@link Signal}
   * @param queue the run's queue; null to start immediately
   * @param update whether the signal is an update
   */
  record StartAgain(
      Start start,
      String requestId,
      IdReuse reuse,
      String signal,
      byte[] signalJson,
      boolean strict,
      @Nullable QueueEntry queue,
      boolean update)
      implements Command {
    /** Creates a start without an update. */
    public StartAgain(
        Start start,
        String requestId,
        IdReuse reuse,
        String signal,
        byte[] signalJson,
        boolean strict,
        @Nullable QueueEntry queue) {
      this(start, requestId, reuse, signal, signalJson, strict, queue, false);
    }

    /** Returns a copy that delivers an update. */
    public StartAgain withUpdate(String name, byte[] json) {
      return new StartAgain(start, requestId, reuse, name, json, strict, queue, true);
    }

    @Override
    public StartAgain strictly() {
      return new StartAgain(start, requestId, reuse, signal, signalJson, true, queue, update);
    }

    @Override
    public String workflowId() {
      return start.workflowId();
    }

    @Override
    public String shown() {
      return start.shown()
          + (signal.isEmpty()
              ? ""
              : (update ? " with update \"" : " with signal \"") + signal + "\"")
          + " (request id "
          + requestId
          + ")";
    }
  }

  /**
   * Wraps a request so that unknown JSON properties are rejected.
   *
   * @param asked a request that contains JSON
   */
  record Strict(Request asked) implements Request {}

  /** Returns the request without any {@link Strict} wrapper. */
  default Request plain() {
    return this instanceof Strict strict ? strict.asked() : this;
  }

  /** A linearizable read, which any node serves from its own state after catching up. */
  sealed interface Read extends Request {}

  /** A wait for an event of a run, which any node can serve. */
  sealed interface Wait extends Request {
    /** Returns the total length of its IDs. */
    default int idChars() {
      return switch (this) {
        case AwaitEnd end -> end.workflowId().length();
        case AwaitUpdate update -> update.workflowId().length() + update.requestId().length();
        case AwaitChanges watch ->
            watch.workflowId().length() + watch.variable().length() + watch.cursor().length();
      };
    }
  }

  /**
   * A request of a wait session, which multiplexes a client's {@link Wait} requests to one node.
   */
  sealed interface OfWaitSession extends Request {}

  /**
   * Adds waits to a session, and removes others by their numbers.
   *
   * @param opens whether this is the session's first request; otherwise an unknown session is
   *     refused
   * @param replaces the client's previous session at this address, which the node ends; 0 if none
   */
  record UpdateWaits(
      long session, boolean opens, long replaces, List<Added> added, List<Long> removed)
      implements OfWaitSession {
    /** The maximum size of each list. */
    public static final int MAX_CHANGES = 500;

    /** A wait, with a number that is unique in the session. */
    public record Added(long number, Wait request, long timeoutMs) {}
  }

  /** A long poll for the responses to those waits of a session that have ended. */
  record PollWaits(long session) implements OfWaitSession {}

  /**
   * A request that changes replicated state through the leader. It is applied once, even if it is
   * retried.
   */
  sealed interface Command extends Request {
    /** The run number that selects a workflow's current run. */
    long ANY_RUN = 0;

    /** Returns the target: a workflow ID, a schedule ID or a node name. */
    String workflowId();

    /** Returns the deduplication ID; empty if the target alone identifies the request. */
    String requestId();

    /** Describes the command for messages. */
    String shown();

    /** Returns the {@link Strict} variant, whose value is checked again when the run decodes it. */
    default Command strictly() {
      return this;
    }
  }

  /** A request of the worker protocol. */
  sealed interface OfWorker extends Request {
    /** The name of the node whose tasks are meant. Any other node forwards the request to it. */
    String node();
  }

  /**
   * A long poll that assigns nothing. The response is {@link Answer.Accepted} as soon as tasks with
   * one of the names are waiting, or {@link Answer.StillRunning} at the timeout.
   */
  record AwaitTasks(String node, String worker, List<String> names) implements OfWorker {}

  /**
   * Delivers heartbeats and results, and takes tasks. The response is an {@link Answer.TaskBatch}.
   *
   * @param worker may be empty if nothing is taken
   * @param takeId empty to take nothing; a repeated ID returns the same executions
   * @param max how many tasks to take at most
   * @param leaseMs the lease of the tasks that are taken
   * @param reattaches whether the sender understands {@link TaskProtocol#RETRY}, and looks for the
   *     new owners of its executions
   * @param embedded whether the worker runs in the node's process, so that its tasks cannot outlive
   *     the node
   */
  record ExchangeTasks(
      String node,
      String worker,
      List<String> names,
      List<TaskReport> reports,
      String takeId,
      int max,
      long leaseMs,
      boolean reattaches,
      boolean embedded)
      implements OfWorker {
    /** Creates the request of a worker in another process. */
    public ExchangeTasks(
        String node,
        String worker,
        List<String> names,
        List<TaskReport> reports,
        String takeId,
        int max,
        long leaseMs) {
      this(node, worker, names, reports, takeId, max, leaseMs, true, false);
    }
  }

  /**
   * Tells a node how many of a worker's handlers still run although their executions have ended. No
   * node has a lease for them, but they occupy the worker's capacity: all of it if {@code hung}.
   */
  record ReportAbandoned(String node, String worker, List<String> names, int handlers, boolean hung)
      implements OfWorker {}

  /** Asks for a node's open tasks and connected workers. */
  record AskTasks(String node) implements OfWorker {}

  /** A request from a process that owns workflows, usually to the leader. */
  sealed interface OfOwner extends Request {
    /** Returns the sender. */
    Holder holder();
  }

  /**
   * Renews an owner lease.
   *
   * @param leaving whether the owner wants to hand off the workflows that other nodes can run
   * @param closing whether it is shutting down, and also gives up workflows that no other node can
   *     run
   * @param busy whether it is shutting down, but still needs a quorum to record side effect results
   * @param urgent whether to respond immediately; otherwise renewals are batched into one heartbeat
   *     round
   * @param appliedIndex the owner's applied index
   * @param longRunning its slots with long-running side effects; must not be modified
   * @param gone the nodes whose processes it believes to have exited
   */
  record AskPermit(
      Holder holder,
      boolean leaving,
      boolean closing,
      boolean busy,
      boolean urgent,
      long appliedIndex,
      BitSet longRunning,
      List<Long> gone)
      implements OfOwner {}

  /**
   * A request to a voter in its role as a witness, which confirms and remembers extensions of owner
   * leases.
   */
  sealed interface ToWitness extends OfOwner {}

  /**
   * Asks a voter to witness an extension of the sender's lease.
   *
   * @param voters the voters of which the sender needs a majority, in ascending order
   */
  record ExtendLease(Holder holder, List<Long> voters) implements ToWitness {}

  /** Asks a voter how long ago it last witnessed an extension for {@code owner}. */
  record AskExtensionAge(Holder holder, Holder owner) implements ToWitness {}

  /**
   * A batch of commands from an owner.
   *
   * @param term the bundle is rejected unless the receiver is the leader of this term
   * @param number the sequence number per process and term, from 1
   * @param commands must not be modified
   */
  record Bundle(Holder holder, long term, long number, List<byte[]> commands) implements OfOwner {}

  /**
   * Asks a peer to replay runs that block on the sender. Unlike other owner requests, it may go to
   * any member.
   */
  record ReplayRuns(Holder holder, List<Run> runs) implements OfOwner {
    /**
     * The location of a run in the state or, if {@code subject} is not empty, a schedule or a type.
     */
    public record Run(int slot, long number, String subject) {}
  }

  /** Asks any member for its measurements. */
  record Probe(Holder holder) implements OfOwner {}

  /** Overrides the replay check of the named node. Any node forwards it there. */
  record AcceptBuild(String node) implements Request {}

  /**
   * Sends a signal or update to a run. Deduplicated by request ID.
   *
   * @param json must not be modified
   * @param update whether this is an update, which returns a result
   * @param run the target run, or {@link #ANY_RUN}; the request is rejected if a restart or a new
   *     start has replaced that run
   * @param strict whether the run ignores a value with unknown properties; sent as {@link Strict}
   * @param by the caller's identity; empty to record none
   */
  record Signal(
      String workflowId,
      String requestId,
      String name,
      byte[] json,
      boolean update,
      long run,
      boolean strict,
      String by)
      implements Command {
    /** Targets the workflow's current run. */
    public Signal(String workflowId, String requestId, String name, byte[] json, boolean update) {
      this(workflowId, requestId, name, json, update, ANY_RUN);
    }

    /** Targets a specific run. */
    public Signal(
        String workflowId, String requestId, String name, byte[] json, boolean update, long run) {
      this(workflowId, requestId, name, json, update, run, false, "");
    }

    @Override
    public Signal strictly() {
      return new Signal(workflowId, requestId, name, json, update, run, true, by);
    }

    @Override
    public String shown() {
      return (update ? "the update \"" : "the signal \"")
          + name
          + "\" for \""
          + workflowId
          + "\" (request id "
          + requestId
          + ")";
    }
  }

  /**
   * Cancels or terminates a run.
   *
   * @param run the target run, as in {@link Signal}
   */
  record Cancel(
      String workflowId, String requestId, String reason, boolean terminate, long run, String by)
      implements Command {
    /** Targets the workflow's current run. */
    public Cancel(String workflowId, String requestId, String reason, boolean terminate) {
      this(workflowId, requestId, reason, terminate, ANY_RUN);
    }

    /** Targets a specific run. */
    public Cancel(String workflowId, String requestId, String reason, boolean terminate, long run) {
      this(workflowId, requestId, reason, terminate, run, "");
    }

    @Override
    public String shown() {
      return (terminate ? "the termination of \"" : "the cancellation of \"")
          + workflowId
          + "\" (request id "
          + requestId
          + ")";
    }
  }

  /**
   * Announces a node's workflow types.
   *
   * @param node its id in the group
   */
  record Announce(long node, String name, List<TypeVersion> types, String requestId)
      implements Command {
    @Override
    public String workflowId() {
      return name;
    }

    @Override
    public String shown() {
      return "what " + name + " can run";
    }
  }

  /**
   * Restarts a workflow from a journal position.
   *
   * @param version the type version; 0 to keep it
   * @param run the target run, as in {@link Signal}; a position other than 0 refers only to that
   *     run's journal, not to a successor's
   * @param dropsSignals whether to drop the signals received after the position, instead of
   *     redelivering them
   * @param expectedSteps the number of successful side effects, started children and sent messages
   *     from which the position was derived, or {@link #ANY_STEPS}
   */
  record Restart(
      String workflowId,
      long position,
      int version,
      String requestId,
      long run,
      String by,
      boolean dropsSignals,
      long expectedSteps)
      implements Command {
    /** Restarts the run whatever steps it has taken. */
    public static final long ANY_STEPS = -1;

    /** The maximum size of the copied entries and signals, which must fit in one log command. */
    public static final int MAX_COPIED_BYTES = 3 << 20;

    /** Creates a restart from a position that the caller has chosen. */
    public Restart(
        String workflowId,
        long position,
        int version,
        String requestId,
        long run,
        String by,
        boolean dropsSignals) {
      this(workflowId, position, version, requestId, run, by, dropsSignals, ANY_STEPS);
    }

    /** Targets the workflow's current run. */
    public Restart(String workflowId, long position, int version, String requestId) {
      this(workflowId, position, version, requestId, ANY_RUN, "", false);
    }

    @Override
    public String shown() {
      return "the restart of \"" + workflowId + "\" (request id " + requestId + ")";
    }
  }

  /**
   * Retries or fails a step.
   *
   * @param step the name of the side effect; empty for all
   * @param run the target run, as in {@link Signal}
   * @param position the restart position in a failed run, or {@link #OPEN_RUN}
   * @param confirmed whether the operator accepts that the step may take effect twice
   */
  record DecideStep(
      String workflowId,
      String requestId,
      String step,
      boolean fail,
      long run,
      String by,
      long position,
      boolean confirmed)
      implements Command {
    /** The position of a request that ends backoffs. */
    public static final long OPEN_RUN = -1;

    @Override
    public String shown() {
      return (fail ? "failing " : "retrying ")
          + (step.isEmpty() ? "the failed steps" : "step " + step)
          + " of \""
          + workflowId
          + "\" (request id "
          + requestId
          + ")";
    }
  }

  /**
   * Gives a step that is in a backoff its result. A request that lacks the run or the attempt only
   * looks them up, so that the retries of the actual request cannot reach another call. The
   * response is a {@link Response} as JSON.
   *
   * @param run exactly this run, because positions belong to one run; or {@link #ANY_RUN}
   * @param at the branch label and position of the call's latest attempt; or empty
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record CompleteStep(
      String workflowId, String requestId, String step, long run, String at, byte[] json, String by)
      implements Command {
    /** The name of this action in audit records and for interceptors. */
    public static final String KIND = "complete-step";

    /**
     * The call that a request has found or completed.
     *
     * @param inDoubt whether an earlier attempt of a completed call may still take effect
     * @param resultType the type against which a preview has checked the value, or {@code void};
     *     null if nothing was checked
     * @param problem why the previewed value does not fit that type; null if it does
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Response(
        boolean completed,
        long run,
        String at,
        boolean inDoubt,
        @Nullable String resultType,
        @Nullable String problem) {
      public Response(boolean completed, long run, String at, boolean inDoubt) {
        this(completed, run, at, inDoubt, null, null);
      }
    }

    /** The request ID of a {@linkplain #isPreview preview}. */
    public static final String PREVIEW_ID = "#raftoral.preview";

    public boolean isLookup() {
      return run == ANY_RUN || at.isEmpty();
    }

    /** Whether this lookup also checks the value. A node of 0.10.0 only looks the call up. */
    public boolean isPreview() {
      return isLookup() && requestId.equals(PREVIEW_ID);
    }

    /** Returns the warning about a step that was completed while in doubt. */
    public static String doubtWarning(String step) {
      return "step "
          + step
          + " was completed by an operator, but an earlier attempt may have taken effect, or still may; check with its service that the work was not done twice";
    }

    @Override
    public String shown() {
      return (isLookup() ? "preparing to complete step " : "completing step ")
          + step
          + (at.isEmpty() ? "" : " at " + at)
          + " of \""
          + workflowId
          + "\" with an operator's result (request id "
          + requestId
          + ")";
    }
  }

  /**
   * Deletes one finished run. It names the run by number, so a repetition cannot delete a later run
   * of the same ID.
   */
  record Delete(String workflowId, long run, String requestId) implements Command {
    @Override
    public String shown() {
      return "the deletion of run " + run + " of \"" + workflowId + "\"";
    }

    /** The refusal for a run that has not finished. */
    public static RefusedException stillOpen(String workflowId) {
      return new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "the run of workflow \""
              + workflowId
              + "\" was not deleted: it is still open; wait for it to finish, or cancel or terminate it first");
    }
  }

  /**
   * Changes an exporter.
   *
   * @param workflowId with {@code run}, the run to skip; empty for the other kinds
   */
  record ChangeExporter(String name, Kind kind, String workflowId, long run, String requestId)
      implements Command {
    /** The change. */
    public enum Kind {
      ATTACH,
      DETACH,
      SKIP
    }

    @Override
    public String shown() {
      return "the change of exporter \"" + name + "\"";
    }
  }

  /** Reports that a node's replica diverged from the journal. */
  record Diverged(String workflowId, long run, RunDivergence divergence, String requestId)
      implements Command {
    @Override
    public String shown() {
      return "the divergence of \"" + workflowId + "\" on " + divergence.node();
    }
  }

  /**
   * Creates a schedule, unless an identical one exists.
   *
   * @param replace whether to replace a different schedule with this ID, instead of failing
   * @param seen the expected {@linkplain Schedule#isAs revision}; empty for any
   */
  record CreateSchedule(Schedule schedule, String requestId, boolean replace, String seen)
      implements Command {
    /**
     * The expected revision of a declaration. No schedule has it, so a cluster refuses the request
     * until it has format 11.
     */
    public static final String DECLARED = "declared";

    /** Creates a request that does not replace an existing schedule. */
    public CreateSchedule(Schedule schedule, String requestId) {
      this(schedule, requestId, false, "");
    }

    @Override
    public String workflowId() {
      return schedule.id();
    }

    @Override
    public String shown() {
      return "schedule \"" + schedule.id() + "\"";
    }
  }

  /**
   * Changes a schedule.
   *
   * @param fromMs the inclusive start of a backfill, in milliseconds since 1970; for a trigger, the
   *     time in the run's ID, which deduplicates retries
   * @param toMs the exclusive end of a backfill
   * @param seen the expected {@linkplain Schedule#isAs revision}; empty for any
   */
  record ChangeSchedule(
      String id, ChangeSchedule.Kind kind, long fromMs, long toMs, String requestId, String seen)
      implements Command {
    public enum Kind {
      PAUSE,
      RESUME,
      DELETE,
      /** Starts runs for the scheduled times in the range. */
      BACKFILL,
      /** Starts an extra run now. */
      TRIGGER
    }

    /** A change that needs no times. */
    public ChangeSchedule(String id, ChangeSchedule.Kind kind, String requestId) {
      this(id, kind, 0, 0, requestId, "");
    }

    @Override
    public String workflowId() {
      return id;
    }

    @Override
    public String shown() {
      return "the change of schedule \"" + id + "\"";
    }
  }

  /** Reads a schedule, or all schedules if the ID is empty. */
  record AskSchedules(String id) implements Read {}

  /**
   * Creates a queue or updates its limits.
   *
   * @param declared whether the application declares this at startup; an unchanged declaration has
   *     no effect
   */
  record PutQueue(String name, QueueLimits limits, boolean declared, String requestId, String seen)
      implements Command {
    /** Creates a request without an expected revision. */
    public PutQueue(String name, QueueLimits limits, boolean declared, String requestId) {
      this(name, limits, declared, requestId, "");
    }

    @Override
    public String workflowId() {
      return name;
    }

    @Override
    public String shown() {
      return "queue \"" + name + "\"";
    }
  }

  /** Changes a queue. */
  record ChangeQueue(String name, ChangeQueue.Kind kind, String requestId, String seen)
      implements Command {
    /** Creates a request without an expected revision. */
    public ChangeQueue(String name, ChangeQueue.Kind kind, String requestId) {
      this(name, kind, requestId, "");
    }

    public enum Kind {
      PAUSE,
      RESUME,
      /** Rejects new runs. */
      DRAIN,
      /** Ends all waiting work. */
      PURGE,
      DELETE
    }

    @Override
    public String workflowId() {
      return name;
    }

    @Override
    public String shown() {
      return "the change of queue \"" + name + "\"";
    }
  }

  /** Lets open runs continue although a deployment has changed a step, field or enum. */
  record AcceptChange(String type, String name, String requestId) implements Command {
    @Override
    public String workflowId() {
      return type;
    }

    @Override
    public String shown() {
      return "accepting the change of " + name + " in workflow type " + type;
    }
  }

  /**
   * Pauses or resumes the side effects of a workflow type.
   *
   * @param rate how many of the held side effects may start per period; 0 for unlimited
   */
  record PauseType(String type, boolean resume, int rate, long periodMs, String requestId)
      implements Command {
    /** Returns the limits of the type's {@linkplain PauseQueues pause queue}. */
    public QueueLimits limits() {
      return QueueLimits.NONE
          .withRate(rate, Duration.ofMillis(periodMs))
          .withWaiting(Long.MAX_VALUE);
    }

    @Override
    public String workflowId() {
      return type;
    }

    @Override
    public String shown() {
      return (resume ? "resuming" : "pausing") + " workflow type " + type;
    }
  }

  /**
   * Reads a queue, all queues if the name is empty, or {@link PauseQueues#ALL}.
   *
   * @param after the cursor of the entry after which its list continues; empty for the start
   */
  record AskQueues(String name, String after) implements Read {
    /** Reads the first entries. */
    public AskQueues(String name) {
      this(name, "");
    }
  }

  /** Reads the state of the recovery, and a page of the held IDs that follow {@code afterId}. */
  record AskRecovery(String afterId) implements Read {
    /** Sorts after every workflow ID, so that nodes of any release respond without IDs. */
    public static final AskRecovery STATE_ONLY =
        new AskRecovery(Character.toString(Character.MAX_CODE_POINT).repeat(65));
  }

  /** Reads the failing steps of a workflow's newest run, or of all runs if the ID is empty. */
  record AskFailingSteps(String workflowId) implements Read {}

  /** Reads a page of the messages that the newest run of a workflow has not received. */
  record AskInbox(String workflowId, long afterSequence) implements Read {
    /** As {@code afterSequence}, asks how much a restart would copy. */
    public static final long SIZES_ONLY = Long.MAX_VALUE;
  }

  /** An operator's change to a restored cluster. Every kind is idempotent. */
  record ChangeRecovery(ChangeRecovery.Kind kind, List<String> ids, String requestId)
      implements Command {
    /** The maximum number of workflow IDs in a request or response. */
    public static final int MAX_IDS = 500;

    /** The change. The ordinals are stored. */
    public enum Kind {
      KEEP_HELD,
      RESUME_OTHERS,
      RESUME,
      CONFIRM_ORIGINAL_GONE,
      /** Proposed only by the leader, with the restore ID as the request ID. */
      ASSIGN_ID,
      /** Removes pending messages. The IDs are a held workflow, and then their request IDs. */
      DISCARD_MESSAGES,
      /** Like {@link #DISCARD_MESSAGES}, but moves them to the end of the inbox, in this order. */
      REQUEUE_MESSAGES
    }

    @Override
    public String workflowId() {
      return "";
    }

    @Override
    public String shown() {
      return "the recovery step "
          + kind
          + (ids.isEmpty() ? "" : " for " + ids.size() + " IDs from \"" + ids.getFirst() + "\"");
    }
  }

  /**
   * Changes who is a member of the cluster.
   *
   * @param address of a node that is added or moved, empty for others
   * @param vote whether a node that is added is to vote once it has caught up
   * @param memberId the latest ID with that name when the request was first made, or 0
   */
  record ChangeMember(
      ChangeMember.Kind kind,
      String node,
      String address,
      boolean vote,
      long memberId,
      long nextRevision)
      implements Command {
    /** Creates a request without a member ID. */
    public ChangeMember(ChangeMember.Kind kind, String node, String address, boolean vote) {
      this(kind, node, address, vote, 0, 0);
    }

    public enum Kind {
      /** Adds the node, which replicates the log once it is started. */
      ADD,
      /** Makes a learner that has caught up a voter. */
      PROMOTE,
      /** Removes the node. */
      REMOVE,
      /** Its address changes. */
      MOVE,
      /** Keeps work away from the node. */
      DRAIN,
      /** Lets it take work again. */
      UNDRAIN
    }

    @Override
    public String workflowId() {
      return node;
    }

    @Override
    public String requestId() {
      return "";
    }

    @Override
    public String shown() {
      return switch (kind) {
        case ADD -> "the addition of node " + node;
        case PROMOTE -> "the promotion of node " + node;
        case REMOVE -> "the removal of node " + node;
        case MOVE -> "the address change of node " + node;
        case DRAIN -> "the draining of node " + node;
        case UNDRAIN -> "the undraining of node " + node;
      };
    }
  }

  /**
   * Reads the receiving node's view of the membership.
   *
   * @param newest whether the read is linearizable, which requires a leader
   */
  record AskMembers(boolean newest) implements Request {}

  /** Waits for the result of an accepted update, until the caller's timeout. */
  record AwaitUpdate(String workflowId, String requestId) implements Wait {}

  /**
   * Reads the assignments of a variable that follow a cursor. After the last assignment of a run
   * that has failed, the response is {@link Answer.Failed}.
   *
   * @param run where an empty cursor starts, or {@link AwaitEnd#ANY} for the newest run
   * @param waits whether to delay the response until there is something to read; that response is
   *     an empty page
   * @param limit how many journal entries to scan at most
   */
  record AwaitChanges(
      String workflowId, long run, String variable, String cursor, boolean waits, int limit)
      implements Wait {
    /** The highest limit. */
    public static final int MAX_ENTRIES = 1_000;

    /** Returns the request that continues at another cursor. */
    public AwaitChanges at(String next, boolean waiting) {
      return new AwaitChanges(workflowId, run, variable, next, waiting, limit);
    }
  }

  /**
   * Queries a run's state.
   *
   * @param argumentJson must not be modified
   */
  record Query(String workflowId, String name, byte[] argumentJson) implements Read {
    /** Not a valid query name. */
    private static final String SETTLE = "\0settle";

    private static final String BARRIER = "\0barrier";

    /**
     * Creates the request with which a node asks a run's owner for the position that a query may
     * see.
     */
    public static Query settle(String workflowId) {
      return new Query(workflowId, SETTLE, new byte[0]);
    }

    /** Whether {@link #settle} created this request. */
    public boolean isSettle() {
      return name.equals(SETTLE);
    }

    /** Creates a query that only waits for the run to process earlier messages. */
    public static Query barrier(String workflowId) {
      return new Query(workflowId, BARRIER, new byte[] {'0'});
    }

    /** Whether the run settles only after the side effects of its current handler. */
    public boolean awaitsHandler() {
      return asksForPosition() && argumentJson.length > 0;
    }

    /** Returns the {@link #settle} request for this query. Older owners ignore its argument. */
    public Query forOwner() {
      return awaitsHandler() ? new Query(workflowId, SETTLE, argumentJson) : settle(workflowId);
    }

    /** Whether the response is only the settled position, for which no query code runs. */
    public boolean asksForPosition() {
      return isSettle() || name.equals(BARRIER);
    }
  }

  /**
   * Waits for a run to finish, until the caller's timeout.
   *
   * @param run the run number; earlier runs with the same ID are ignored
   */
  record AwaitEnd(String workflowId, long run) implements Wait {
    /** Selects the workflow's current run on the receiving node. */
    public static final long ANY = 0;

    /** Waits for the workflow's current run on the receiving node. */
    public AwaitEnd(String workflowId) {
      this(workflowId, ANY);
    }
  }

  /**
   * Describes a run.
   *
   * @param run its number, or {@link #NEWEST}
   */
  record Describe(String workflowId, long run) implements Read {
    /** Selects the workflow's latest run. */
    public static final long NEWEST = 0;

    /** Describes the workflow's latest run. */
    public Describe(String workflowId) {
      this(workflowId, NEWEST);
    }
  }

  /** Lists runs. */
  record ListRuns(RunFilter filter) implements Read {}

  /** Searches the receiving node's run index. */
  record Search(RunSearch search) implements Read {}

  /** Requests the workflow types of the receiving node. */
  record AskTypes() implements Read {}

  /** Requests counts of runs, and of what happened in the last {@code seconds}. */
  record AskStatistics(int seconds) implements Read {}

  /**
   * Reads a page of a run's journal.
   *
   * @param limit the maximum number of entries
   */
  record History(String workflowId, String pageToken, int limit) implements Read {}

  /**
   * Collects the state of a run's replicas from all nodes. It first applies {@code decision} to
   * blocked replicas, which is safe to repeat.
   *
   * @param threads whether to include the active replica's threads
   * @param node the node that the decision applies to; empty for all
   */
  record Replicas(String workflowId, Decision decision, boolean threads, String node)
      implements Request {
    /** The action to apply to blocked replicas. */
    public enum Decision {
      /** Only reports their state. */
      NONE,
      /** Rebuilds them from the journal. */
      RETRY,
      /** Stops shadowing the run on those nodes, until they become its owner. */
      SKIP
    }

    /** Targets all nodes. */
    public Replicas(String workflowId, Decision decision, boolean threads) {
      this(workflowId, decision, threads, "");
    }

    /** Targets all nodes, and omits the threads. */
    public Replicas(String workflowId, Decision decision) {
      this(workflowId, decision, false);
    }

    /** Returns the decision that applies to the named node. */
    public Decision decision(String name) {
      return node.isEmpty() || node.equals(name) ? decision : Decision.NONE;
    }
  }

  /**
   * Requests one part of a backup.
   *
   * @param view the ID of a backup in progress, empty for a new one
   * @param cursor where the part begins, empty for the first
   * @param stale whether a new backup may lack recently acknowledged writes
   */
  record TakeBackup(String view, byte[] cursor, boolean stale) implements Request {}

  /**
   * Requests the status of every node.
   *
   * @param brief whether to omit the state digests, which are slow to compute
   */
  record AskCluster(boolean brief) implements Request {}

  /**
   * Requests the status of the receiving node.
   *
   * @param brief whether to omit the state digest
   */
  record AskNode(boolean brief) implements Request {
    /** Requests the status with a digest of the node's state. */
    public AskNode() {
      this(false);
    }
  }

  /** Uses the payload store through a node. The response is an {@link Answer.Answered}. */
  sealed interface OfStore extends Request {}

  /** Requests the encoded upload policy for the large values of a workflow. */
  record PrepareUpload(String workflowId) implements OfStore {}

  /**
   * Stores the concatenation of some parts as one value, and responds with its reference.
   *
   * @param tag from the upload policy
   * @param earlierParts the references that earlier uploads have returned
   * @param lastPart a space and the value's last bytes, sealed if the sender has keys. The space
   *     keeps those bytes from being mistaken for an envelope
   * @param forState whether the sender is a member that will propose the reference
   */
  record Upload(String tag, List<String> earlierParts, byte[] lastPart, boolean forState)
      implements OfStore {}

  /** Reads one part of an object, without decrypting it. A short part is the last one. */
  record Download(String reference, int offset) implements OfStore {
    /** Whether the object is a temporary one, such as the input of a task. */
    public boolean isTemporary() {
      ValueReference parsed = ValueReference.of(reference.getBytes(StandardCharsets.UTF_8));
      return parsed != null && parsed.name().startsWith(LargeValues.TRANSFERS);
    }
  }

  /**
   * Erases the large values of a workflow ID that has no runs. The response is the next request's
   * cursor. The first and the last cursor are empty.
   */
  record EraseValues(String workflowId, String cursor) implements OfStore {}

  /**
   * Serves a read from the exported copy of a run.
   *
   * @param run the run number, or {@link Describe#NEWEST}
   */
  record ReadExport(String workflowId, long run, Request read) implements Request {}
}
