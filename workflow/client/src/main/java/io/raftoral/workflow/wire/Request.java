package io.raftoral.workflow.wire;

import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What can be asked of a node. All of it may be asked again: a start is idempotent by its workflow
 * id.
 */
public sealed interface Request {

  /** Whether it holds JSON that may be written by hand, with fields that its type does not have. */
  default boolean holdsJson() {
    return this instanceof Start
        || this instanceof StartAgain
        || this instanceof Signal
        || this instanceof Query
        || this instanceof CreateSchedule;
  }

  /**
   * Starts a run, or finds the one that has this id. Only the leader can.
   *
   * @param version 0 for the newest one
   * @param inputJson not to be changed
   * @param timeoutMs how long the run may take
   * @param headers of the run; nodes of release 0.1.0 ignore them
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
    /** Of a run that may take as long as it does. */
    public static final long NO_TIMEOUT = Long.MAX_VALUE;

    /** A run that may take as long as it does. */
    public Start(String type, int version, String workflowId, byte[] inputJson) {
      this(type, version, workflowId, inputJson, NO_TIMEOUT);
    }

    /** A run without headers. */
    public Start(String type, int version, String workflowId, byte[] inputJson, long timeoutMs) {
      this(type, version, workflowId, inputJson, timeoutMs, Map.of());
    }

    /** A run that begins at once. */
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
   * Starts a run, also where one of its id has ended, and hands it a signal; once a request id.
   *
   * @param signal its name; empty for none
   * @param signalJson not to be changed
   * @param strict as of a {@link Signal}
   * @param queue where the run waits for its turn; null if it begins at once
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

    /** With a signal whose fields nobody checks, for a run that begins at once. */
    public StartAgain(
        Start start, String requestId, IdReuse reuse, String signal, byte[] signalJson) {
      this(start, requestId, reuse, signal, signalJson, false, null);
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
   * The same, but a field is refused that the type does not have which reads the JSON.
   *
   * @param asked holds JSON that may be written by hand
   */
  record Strict(Request asked) implements Request {}

  /** The request itself, whether it is {@link Strict} or not. */
  default Request plain() {
    return this instanceof Strict strict ? strict.asked() : this;
  }

  /**
   * What every node answers from what it has applied, once that is as new as everything that was
   * acknowledged before.
   */
  sealed interface Read extends Request {}

  /** What is answered when something has happened to a run; any node can wait for it. */
  sealed interface Wait extends Request {
    /** Returns the total length of its IDs. */
    default int idChars() {
      return switch (this) {
        case AwaitEnd end -> end.workflowId().length();
        case AwaitUpdate update -> update.workflowId().length() + update.requestId().length();
      };
    }
  }

  /** A request of a session, in which a client has many waits on one node. */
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

  /** Waits until waits of a session have ended. */
  record PollWaits(long session) implements OfWaitSession {}

  /** What only the leader can do. All of it may be repeated: it is applied once. */
  sealed interface Command extends Request {
    /** In place of a run's number: whichever the id stands for. */
    long ANY_RUN = 0;

    /** What it is about: the id of a workflow or a schedule, or a node's name. */
    String workflowId();

    /**
     * Whoever repeats a request gives it the same id again; empty for one that is known by what it
     * is about.
     */
    String requestId();

    /** What to call it in messages. */
    String shown();

    /**
     * The same, if it is {@link Strict}: what it holds is held against its type once more where
     * that reads it.
     */
    default Command strictly() {
      return this;
    }

    /**
     * Whether it is for the process that acts for the workflow, where workflows have owners: that
     * one must have heard of a termination before it is acknowledged. All others are for the
     * leader.
     */
    default boolean isForOwner() {
      return this instanceof Start
          || this instanceof StartAgain
          || this instanceof Signal
          || this instanceof Cancel
          || this instanceof Restart;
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
   * node has a lease for them, but they occupy the worker's capacity.
   */
  record ReportAbandoned(String node, String worker, List<String> names, int handlers)
      implements OfWorker {}

  /** Asks for a node's open tasks and connected workers. */
  record AskTasks(String node) implements OfWorker {}

  /** What a process that acts for workflows wants of the leader. */
  sealed interface OfOwner extends Request {
    /** Who asks. */
    Holder holder();
  }

  /**
   * Asks to go on acting.
   *
   * @param leaving whether others are to have the process's workflows, if any can
   * @param closing whether it is about to end, and gives up also what nobody else can run
   * @param busy whether it closes, and still needs the others for the outcomes of its effects
   * @param urgent whether it has to know at once: otherwise the answer waits for those of others,
   *     to share a round of heartbeats
   * @param appliedIndex how far it has applied the log
   * @param longRunning its slots with long-running effects; not to be changed
   * @param gone the nodes whose processes appear to it to have ended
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
      implements OfOwner {
    /** A request as release 0.3.0 sends it. */
    public AskPermit(
        Holder holder,
        boolean leaving,
        boolean closing,
        boolean busy,
        boolean urgent,
        long appliedIndex) {
      this(holder, leaving, closing, busy, urgent, appliedIndex, new BitSet(), List.of());
    }
  }

  /** A request to a voter as a witness of lease extensions. */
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
   * Commands of its workflows.
   *
   * @param term of the leader that they are for; in any other they are refused
   * @param number counts the bundles of a process in a term, from 1 on
   * @param commands not to be changed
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

  /** Overrides the replay check of the named node. Any node forwards it there. */
  record AcceptBuild(String node) implements Request {}

  /**
   * Hands a value to a run, once a request id.
   *
   * @param json not to be changed
   * @param update whether the run is to answer
   * @param run the one that is meant: refused if a restart or a new start has taken its place;
   *     {@link #ANY_RUN} for any
   * @param strict whether the run ignores a value that has a field which its type does not have;
   *     travels as {@link Strict}
   * @param by who asks; empty if that is not to be kept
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
    /** For whichever run the id stands for. */
    public Signal(String workflowId, String requestId, String name, byte[] json, boolean update) {
      this(workflowId, requestId, name, json, update, ANY_RUN);
    }

    /** For one run. */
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
   * Asks a run to end, or ends it at once.
   *
   * @param run the one that is meant, as for a {@link Signal}
   */
  record Cancel(
      String workflowId, String requestId, String reason, boolean terminate, long run, String by)
      implements Command {
    /** Of whichever run the id stands for. */
    public Cancel(String workflowId, String requestId, String reason, boolean terminate) {
      this(workflowId, requestId, reason, terminate, ANY_RUN);
    }

    /** Of one run. */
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
   * A node says what it can run.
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
   * Lets a workflow go on from a position of its journal.
   *
   * @param version of the type; 0 for the same
   * @param run the one that is meant, as for a {@link Signal}; positions but 0 are of its journal
   *     alone, and not of one that it has continued as
   * @param dropsSignals whether what was received after the position is not delivered again
   */
  record Restart(
      String workflowId,
      long position,
      int version,
      String requestId,
      long run,
      String by,
      boolean dropsSignals)
      implements Command {
    /** Of whichever run the id stands for. */
    public Restart(String workflowId, long position, int version, String requestId) {
      this(workflowId, position, version, requestId, ANY_RUN);
    }

    /** Of one run. */
    public Restart(String workflowId, long position, int version, String requestId, long run) {
      this(workflowId, position, version, requestId, run, "", false);
    }

    @Override
    public String shown() {
      return "the restart of \"" + workflowId + "\" (request id " + requestId + ")";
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

  /** A node says that its replica of a run did something else than was recorded. */
  record Diverged(String workflowId, long run, RunDivergence divergence, String requestId)
      implements Command {
    @Override
    public String shown() {
      return "the divergence of \"" + workflowId + "\" on " + divergence.node();
    }
  }

  /**
   * Creates a schedule, unless there is an equal one of its id.
   *
   * @param replace whether another one of its id is changed, and not a reason to refuse
   * @param seen only if that one still has this {@linkplain Schedule#isAs revision}; empty for any
   */
  record CreateSchedule(Schedule schedule, String requestId, boolean replace, String seen)
      implements Command {
    /** Changes no other schedule. */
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
   * @param fromMs of a backfill: the first time that counts, in milliseconds since 1970; of a
   *     trigger: the time after which the run is named, so that a trigger that is sent twice starts
   *     one
   * @param toMs of a backfill: the first time that does not count
   * @param seen only if it still has this {@linkplain Schedule#isAs revision}; empty for any
   */
  record ChangeSchedule(
      String id, ChangeSchedule.Kind kind, long fromMs, long toMs, String requestId, String seen)
      implements Command {
    /** What is to happen. */
    public enum Kind {
      PAUSE,
      RESUME,
      DELETE,
      /** Runs are started for the times in between. */
      BACKFILL,
      /** A run is started now, beside the schedule's times. */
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

  /**
   * Asks for a schedule, or for all if the id is empty; at least as new as everything acknowledged
   * before.
   */
  record AskSchedules(String id) implements Read {}

  /**
   * Creates a queue, or gives the one of this name other limits.
   *
   * @param declared whether that is what a program says whenever it starts: then it changes nothing
   *     unless it says something new
   */
  record PutQueue(String name, QueueLimits limits, boolean declared, String requestId, String seen)
      implements Command {
    /** Whatever the queue is by now. */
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
    /** Whatever the queue is by now. */
    public ChangeQueue(String name, ChangeQueue.Kind kind, String requestId) {
      this(name, kind, requestId, "");
    }

    /** What is to happen. */
    public enum Kind {
      PAUSE,
      RESUME,
      /** No more runs are taken. */
      DRAIN,
      /** What waits is ended. */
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

  /**
   * Asks for a queue, or for all if the name is empty; at least as new as everything acknowledged
   * before.
   */
  record AskQueues(String name) implements Read {}

  /**
   * Changes who is a member of the cluster.
   *
   * @param address of a node that is added or moved, empty for others
   * @param vote whether a node that is added is to vote once it has caught up
   * @param memberId the latest ID with that name when the request was first made, or 0
   */
  record ChangeMember(
      ChangeMember.Kind kind, String node, String address, boolean vote, long memberId)
      implements Command {
    /** Creates a request without a member ID. */
    public ChangeMember(ChangeMember.Kind kind, String node, String address, boolean vote) {
      this(kind, node, address, vote, 0);
    }

    /** What becomes of the node. */
    public enum Kind {
      /** It is known from now on, and follows as soon as it is started. */
      ADD,
      /** It votes, if it has caught up. */
      PROMOTE,
      /** It is no member any more. */
      REMOVE,
      /** Its address changes. */
      MOVE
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
      };
    }
  }

  /**
   * Who is a member, as the asked node knows it.
   *
   * @param newest whether a leader has to confirm first that the node is up to date; without that
   *     none is needed
   */
  record AskMembers(boolean newest) implements Request {}

  /** Waits for the answer of an update that was accepted, as long as the caller does. */
  record AwaitUpdate(String workflowId, String requestId) implements Wait {}

  /**
   * Asks a run something, of its state which is at least as new as everything acknowledged before.
   *
   * @param argumentJson not to be changed
   */
  record Query(String workflowId, String name, byte[] argumentJson) implements Read {
    /** Not a valid query name. */
    private static final String SETTLE = "\0settle";

    /**
     * Creates the request with which a node asks a run's owner for the position that a query may
     * see. It has the form of a query so that nodes of release 0.4.0 refuse it with a response.
     */
    public static Query settle(String workflowId) {
      return new Query(workflowId, SETTLE, new byte[0]);
    }

    /** Whether {@link #settle} created this request. */
    public boolean isSettle() {
      return name.equals(SETTLE);
    }
  }

  /**
   * Waits for the end of a run, as long as the caller does.
   *
   * @param run its number: the end of one before it, which had the same id, is none
   */
  record AwaitEnd(String workflowId, long run) implements Wait {
    /** Of whichever run the id stands for where that is asked. */
    public static final long ANY = 0;

    /** Waits for the end of whichever run the id stands for where that is asked. */
    public AwaitEnd(String workflowId) {
      this(workflowId, ANY);
    }
  }

  /**
   * Describes a run, at least as new as everything acknowledged before.
   *
   * @param run its number, {@link #NEWEST} for the one that the id stands for
   */
  record Describe(String workflowId, long run) implements Read {
    /** No run has this number. */
    public static final long NEWEST = 0;

    /** Describes the run that the id stands for. */
    public Describe(String workflowId) {
      this(workflowId, NEWEST);
    }
  }

  /** Lists runs, at least as new as everything acknowledged before. */
  record ListRuns(RunFilter filter) implements Read {}

  /** Finds runs by the asked node's index, at least as new as everything acknowledged before. */
  record Search(RunSearch search) implements Read {}

  /** The workflow types of the asked node. */
  record AskTypes() implements Read {}

  /** Counts of runs, and of what happened in the last {@code seconds}. */
  record AskStatistics(int seconds) implements Read {}

  /**
   * A page of a run's journal, at least as new as everything acknowledged before.
   *
   * @param limit the most entries
   */
  record History(String workflowId, String pageToken, int limit) implements Read {
    /** As many entries as a page holds. */
    public History(String workflowId, String pageToken) {
      this(workflowId, pageToken, HistoryPage.MAX_PAGE_SIZE);
    }
  }

  /**
   * What nodes do about a run: the asked one asks the others. First {@code decision} is carried
   * out, wherever the run cannot go on; that may be done twice.
   *
   * @param threads whether to show those of the active one
   * @param node that the decision is about; empty for all
   */
  record Replicas(String workflowId, Decision decision, boolean threads, String node)
      implements Request {
    /** What is to be done about replicas that cannot go on. */
    public enum Decision {
      /** Nothing: they are looked at. */
      NONE,
      /** They are built again from the journal. */
      RETRY,
      /** Their nodes stop following the run, until they are active. */
      SKIP
    }

    /** About all nodes. */
    public Replicas(String workflowId, Decision decision, boolean threads) {
      this(workflowId, decision, threads, "");
    }

    /** About all nodes, without the threads. */
    public Replicas(String workflowId, Decision decision) {
      this(workflowId, decision, false);
    }

    /** What a node of this name is to do first. */
    public Decision decision(String name) {
      return node.isEmpty() || node.equals(name) ? decision : Decision.NONE;
    }
  }

  /**
   * A part of a backup.
   *
   * @param view the backup, empty for a new one
   * @param cursor where the part begins, empty for the first
   * @param stale whether a new one may lack what was acknowledged lately
   */
  record TakeBackup(String view, byte[] cursor, boolean stale) implements Request {}

  /**
   * Every node's view of itself.
   *
   * @param brief whether it does without digests of the state, which take time
   */
  record AskCluster(boolean brief) implements Request {
    /** Every node's view with a digest of its state. */
    public AskCluster() {
      this(false);
    }
  }

  /**
   * The asked node's view of itself.
   *
   * @param brief whether it does without a digest of its state
   */
  record AskNode(boolean brief) implements Request {
    /** The node's view with a digest of its state. */
    public AskNode() {
      this(false);
    }
  }
}
