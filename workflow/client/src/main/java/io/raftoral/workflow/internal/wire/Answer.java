package io.raftoral.workflow.internal.wire;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.proto.v1.ClientProto.FailingGroups;
import io.raftoral.proto.v1.ClientProto.HealthReport;
import io.raftoral.proto.v1.ClientProto.InboxPage;
import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.workflow.BranchFailedException;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.HistoryDetails;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.TypeDescription;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.HistoryFacts;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A node's response to a {@link Request}. */
public sealed interface Answer {

  /** Returns the refusal for an unknown workflow ID. */
  static Refused unknown(String id) {
    return new Refused(
        Refusal.UNKNOWN_WORKFLOW,
        "no workflow has the id \""
            + id
            + "\": raftoral workflow list shows them. If it has finished and expired, starting it again repeats its side effects");
  }

  /** Converts an update's result to a response. */
  static Answer of(Result result) {
    return switch (result) {
      case Result.Value value -> new Answered(value.json());
      case Result.Failure failure -> Failed.of(null, failure);
      case Result.Unknown ignored ->
          throw new IllegalStateException("an update has no unknown answer");
    };
  }

  /**
   * The request was not carried out, or its outcome is unknown: {@link Refusal#OUTCOME_UNKNOWN}.
   */
  record Refused(Refusal refusal, String message, RefusalDetail detail) implements Answer {
    /** Bounds a message that quotes a request. A shortened ciphertext could not be decrypted. */
    public Refused {
      message = message.endsWith(")") && Envelopes.isEmbeddedIn(message) ? message : elide(message);
    }

    /** Keeps both ends of a long message: what has failed, and what to do. */
    public static String elide(String message) {
      int kept = 2_000;
      return message.length() <= 2 * kept + 1
          ? message
          : Texts.storable(Texts.cut(message, kept) + message.substring(message.length() - kept));
    }

    /** Creates a refusal without a detail. */
    public Refused(Refusal refusal, String message) {
      this(refusal, message, RefusalDetail.NONE);
    }

    /** Returns the exception for the API's caller. */
    public RaftoralException toException() {
      return detail.attachTo(refusal.toException(message));
    }

    /** Converts an exception to a refusal. */
    public static Refused of(RaftoralException failure) {
      String message = failure.getMessage();
      return new Refused(
          Refusal.of(failure), message == null ? failure.getClass().getSimpleName() : message);
    }
  }

  /** The reason for a refusal. Each constant maps to one exception of the public API, and back. */
  enum Refusal {
    NO_LEADER,
    OVERLOADED,
    UNKNOWN_WORKFLOW,
    UNKNOWN_TYPE,
    ID_IN_USE,
    BAD_REQUEST,
    RUN_ENDED,
    UNAVAILABLE,
    /** A {@link LimitExceededException}. */
    LIMIT_EXCEEDED,
    /**
     * A {@link RequestOutcomeUnknownException}: the only case in which the request may have been
     * executed.
     */
    OUTCOME_UNKNOWN;

    /** Whether the same request may succeed a little later, or at another node. */
    public boolean retryable() {
      return switch (this) {
        case NO_LEADER, OVERLOADED, UNAVAILABLE, OUTCOME_UNKNOWN -> true;
        case UNKNOWN_WORKFLOW, UNKNOWN_TYPE, ID_IN_USE, BAD_REQUEST, RUN_ENDED, LIMIT_EXCEEDED ->
            false;
      };
    }

    /** Returns the exception for the API's caller. */
    public RaftoralException toException(String message) {
      return switch (this) {
        case NO_LEADER -> new RefusedException(RefusedException.Code.NO_LEADER, message);
        case OVERLOADED -> new RefusedException(RefusedException.Code.OVERLOADED, message);
        case UNKNOWN_WORKFLOW ->
            new RefusedException(RefusedException.Code.UNKNOWN_WORKFLOW, message);
        case UNKNOWN_TYPE -> new RefusedException(RefusedException.Code.UNKNOWN_TYPE, message);
        case ID_IN_USE -> new RefusedException(RefusedException.Code.ID_IN_USE, message);
        case BAD_REQUEST -> new RefusedException(RefusedException.Code.BAD_REQUEST, message);
        case RUN_ENDED -> new RefusedException(RefusedException.Code.RUN_ENDED, message);
        case UNAVAILABLE -> new RefusedException(RefusedException.Code.UNAVAILABLE, message);
        case LIMIT_EXCEEDED -> new LimitExceededException(message);
        case OUTCOME_UNKNOWN -> new RequestOutcomeUnknownException(message);
      };
    }

    private static Refusal of(RaftoralException failure) {
      return switch (failure) {
        case RefusedException refused -> of(refused.code());
        case LimitExceededException ignored -> LIMIT_EXCEEDED;
        case PayloadException ignored -> BAD_REQUEST;
        case ConfigurationException ignored -> BAD_REQUEST;
        case NodeStoppedException ignored -> UNAVAILABLE;
        case RequestOutcomeUnknownException ignored -> OUTCOME_UNKNOWN;
        // Thrown to workflows, never to clients.
        case OutcomeUnknownException ignored -> OUTCOME_UNKNOWN;
        case SideEffectFailedException ignored -> OUTCOME_UNKNOWN;
        case WorkflowFailedException ignored -> OUTCOME_UNKNOWN;
        case BranchFailedException ignored -> OUTCOME_UNKNOWN;
        case WorkflowCancelledException ignored -> OUTCOME_UNKNOWN;
        case UpdateFailedException ignored -> OUTCOME_UNKNOWN;
      };
    }

    private static Refusal of(RefusedException.Code code) {
      return switch (code) {
        case NO_LEADER -> NO_LEADER;
        case OVERLOADED -> OVERLOADED;
        case UNKNOWN_WORKFLOW -> UNKNOWN_WORKFLOW;
        case UNKNOWN_TYPE -> UNKNOWN_TYPE;
        case ID_IN_USE -> ID_IN_USE;
        case BAD_REQUEST -> BAD_REQUEST;
        case RUN_ENDED -> RUN_ENDED;
        case UNAVAILABLE -> UNAVAILABLE;
      };
    }
  }

  /** The start is committed, now or earlier. */
  record Started(long run) implements Answer {}

  /**
   * The run has completed.
   *
   * @param resultJson not to be changed
   * @param resultType the name of the result type that the node has registered; empty if unknown
   */
  record Completed(byte[] resultJson, boolean rejectsRenames, String resultType)
      implements Answer {}

  /**
   * A run has ended without a result or, if the status is null, an update has failed.
   *
   * @param failure the failure with its causes; null if they are unknown
   */
  record Failed(
      @Nullable RunStatus status,
      String failureType,
      String failureMessage,
      Result.@Nullable Failure failure)
      implements Answer {
    /** Converts a recorded failure. */
    public static Failed of(@Nullable RunStatus status, Result.Failure failure) {
      boolean plain = failure.origin().equals(Result.Origin.UNKNOWN);
      return new Failed(status, failure.type(), failure.message(), plain ? null : failure);
    }

    /** Attaches the recorded failure to a client's exception as its cause. */
    public <X extends Throwable> X explain(X exception) {
      return failure == null ? exception : failure.explain(exception);
    }
  }

  /** The request was applied. */
  record Accepted() implements Answer {}

  /**
   * A query or an update was answered.
   *
   * @param json not to be changed
   */
  record Answered(byte[] json) implements Answer {}

  /** The run was still open at the caller's timeout. */
  record StillRunning() implements Answer {}

  /** Answers {@link Request.Describe}. */
  record Described(
      RunDescription description, boolean cooperative, int edition, List<RunWarning> warnings)
      implements Answer {
    /** Describes a run of edition 1 without warnings or cooperative scheduling. */
    public Described(RunDescription description) {
      this(description, false, 1, List.of());
    }

    public Described withDescription(RunDescription changed) {
      return new Described(changed, cooperative, edition, warnings);
    }
  }

  /** Answers {@link Request.ListRuns}. */
  record Listed(RunPage page) implements Answer {}

  /** Answers {@link Request.Search}. */
  record Matches(RunMatches page) implements Answer {}

  /** Answers {@link Request.AskTypes}. */
  record Types(List<TypeDescription> types) implements Answer {}

  /** Answers {@link Request.AskStatistics}. */
  record Statistics(RunStatistics statistics) implements Answer {}

  /** Answers {@link Request.History}. */
  record History(
      HistoryPage page, Map<String, String> workers, Map<String, RestartFacts> restartFacts)
      implements Answer, HistoryDetails, HistoryFacts {
    /** Returns an entry's key in {@link #workers}. */
    public static String key(HistoryEntry entry) {
      return entry.branch() + entry.position();
    }

    @Override
    public Optional<String> worker(HistoryEntry entry) {
      return Optional.ofNullable(workers.get(key(entry)));
    }
  }

  /**
   * Answers {@link Request.Replicas}: by one node for itself if it was forwarded, otherwise by all.
   */
  record Replicas(List<RunReplica> replicas) implements Answer {}

  /** Answers {@link Request.AskSchedules}. */
  record Schedules(List<Schedule> schedules, long retainedSinceMs) implements Answer {
    /** Creates a response that reports no retention limit. */
    public Schedules(List<Schedule> schedules) {
      this(schedules, 0);
    }
  }

  /** Answers {@link Request.AskQueues}. */
  record Queues(List<QueueDescription> queues) implements Answer {}

  /** Answers {@link Request.AskRecovery}. */
  record RecoveryPage(RecoveryState state, List<String> heldIds) implements Answer {}

  /** Answers {@link Request.AskFailingSteps}. */
  record FailingSteps(FailingGroups page) implements Answer {}

  /** Answers {@link Request.AskInbox}. An empty page is the last one. */
  record Inbox(InboxPage page) implements Answer {}

  /**
   * Answers {@link Request.TakeBackup}.
   *
   * @param view the ID of the backup's view; empty if it no longer exists
   * @param header the backup header, in the first part only
   * @param data a part of the state
   * @param next the next part's cursor; empty after the last part
   */
  record BackupPart(String view, byte[] header, byte[] data, byte[] next) implements Answer {}

  /** Answers {@link Request.AskCluster}. */
  record Cluster(ClusterStatus status) implements Answer {}

  /**
   * Answers {@link Request.AskMembers}.
   *
   * @param founders the IDs of the initial members, by name
   * @param origin the backup that the cluster was restored from, empty if none
   */
  record Members(Roster roster, Map<String, Long> founders, String origin) implements Answer {
    /**
     * Returns the members' addresses by name. An address is empty if the responding node's roster
     * lacks it.
     */
    public SortedMap<String, String> addresses() {
      SortedMap<String, String> addresses = new TreeMap<>();
      roster.members().forEach(member -> addresses.put(member.name(), member.address()));
      if (addresses.isEmpty()) {
        founders.keySet().forEach(name -> addresses.put(name, ""));
      }
      return addresses;
    }
  }

  /**
   * Answers {@link Request.ExchangeTasks}.
   *
   * @param rejections the reports that were not accepted, by execution ID
   * @param more whether further tasks with the worker's names are waiting
   */
  record TaskBatch(
      List<TaskExecution> executions, Map<String, Tasks.Receipt> rejections, boolean more)
      implements Answer {}

  /**
   * Answers {@link Request.AskTasks}.
   *
   * @param abandoned see {@link Request.ReportAbandoned}, by worker
   */
  record OpenTasks(TaskStatus status, Map<String, Integer> abandoned) implements Answer {}

  /**
   * Answers {@link Request.AskPermit} with an owner lease, measured from when the request was sent.
   *
   * @param version the version of the ownership table that the owner must have applied
   * @param give how many slots to hand off to {@code to}
   * @param to null for no handoff
   * @param of the slots eligible for the handoff; empty for all workflow ID slots
   * @param othersBusy whether another process that is shutting down still needs a quorum
   * @param grace the slots in which running side effects may outlast the lease by the grace period;
   *     must not be modified
   * @param extendable whether a majority of the voters may extend this lease
   */
  record Permit(
      long version,
      int give,
      @Nullable Holder to,
      BitSet of,
      boolean othersBusy,
      BitSet grace,
      boolean extendable)
      implements Answer {}

  /** Answers {@link Request.PollWaits}. Each wait is reported once. */
  record EndedWaits(List<Entry> entries) implements Answer {
    /**
     * The response to one wait.
     *
     * @param reply encoded; empty if it is too large, and the client must request it separately
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Entry(long number, byte[] reply) {}
  }

  /**
   * Answers {@link Request.AwaitChanges}.
   *
   * @param ended whether the run has completed, and no entries follow
   * @param unsettled on a page that starts with the last value, whether an earlier message may be
   *     about to replace it
   */
  record Changes(List<Changes.Entry> entries, String cursor, boolean ended, boolean unsettled)
      implements Answer {
    public Changes(List<Changes.Entry> entries, String cursor, boolean ended) {
      this(entries, cursor, ended, false);
    }

    /**
     * One assignment.
     *
     * @param restarted whether it is the first one after a restart
     * @param copied whether a restart has copied it from an earlier run
     * @param causedByMessage whether the page shows that a message since the previous assignment
     *     caused it
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Entry(
        byte[] json, String cursor, boolean restarted, boolean copied, boolean causedByMessage) {}
  }

  /** Answers {@link Request.AskExtensionAge} with a lower bound. */
  record ExtensionAge(long ageMs) implements Answer {}

  /**
   * Answers {@link Request.Bundle}.
   *
   * @param indexes the log indexes of the accepted commands, which are a prefix of the bundle
   * @param refusal the {@code ProposalResult.Reason} for the rest; empty if all were accepted
   */
  record BundleReceipt(List<Long> indexes, String refusal) implements Answer {}

  /** Answers {@link Request.ReplayRuns}. */
  record Replayed(ClientProto.Replayed report) implements Answer {}

  /** Answers {@link Request.Probe}. */
  record Probed(HealthReport report) implements Answer {}

  /**
   * Answers {@link Request.AskNode}.
   *
   * @param accessDigest the digest of the access file, which only members receive
   */
  record Node(NodeStatus status, String accessDigest, List<ImpairedNode> impaired)
      implements Answer {}
}
