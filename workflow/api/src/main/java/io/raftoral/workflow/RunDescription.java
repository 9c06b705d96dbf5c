package io.raftoral.workflow;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The details of a run, as stored on one replica. Payloads are JSON. If the values together are too
 * large for one response, they are truncated and marked as such; each can still be queried
 * individually.
 *
 * @param result the run's result; null unless it completed
 * @param failureType the class name of the exception that failed the run; null unless it failed
 * @param failureMessage the message of that exception
 * @param variables the replicated variables, in order of first assignment
 * @param journal the most recent checkpoints, oldest first; at most {@value #MAX_JOURNAL}, or fewer
 *     if they are large
 * @param problem what blocks the run on the responding node; null if it is not blocked
 * @param failureTrace the exception's stack trace, including causes; null unless the run failed
 * @param activities the current activities of up to {@value #MAX_ACTIVITIES} branches, main branch
 *     first; empty if the run has ended or the responding node does not execute its code
 * @param headers the run's headers, sorted by name; see {@link StartOptions#withHeader}
 * @param previous the number of the run with the same ID that this one continues; 0 if there is
 *     none
 * @param divergences the nodes on which the code diverges, or has diverged, from the journal
 * @param signals the names of up to {@value #MAX_SIGNALS} pending signals and updates, oldest first
 * @param parent the parent's workflow ID; empty if there is no parent or it is no longer retained
 * @param owner the name of the node that owns the run and executes its side effects; null if the
 *     run has ended or currently has no owner
 * @param actions the latest {@value #MAX_ACTIONS} operations {@linkplain RaftoralClient#actingFor
 *     attributed to a user}, oldest first
 */
public record RunDescription(
    RunSummary summary,
    String input,
    @Nullable String result,
    @Nullable String failureType,
    @Nullable String failureMessage,
    Map<String, String> variables,
    List<Checkpoint> journal,
    @Nullable String problem,
    @Nullable String failureTrace,
    List<RunActivity> activities,
    Map<String, String> headers,
    long previous,
    List<RunDivergence> divergences,
    List<String> signals,
    String parent,
    @Nullable String owner,
    List<RunAction> actions) {

  /** The maximum number of checkpoints in a description. */
  public static final int MAX_JOURNAL = 200;

  /** The maximum number of pending signals in a description. */
  public static final int MAX_SIGNALS = 100;

  /** The maximum number of branch activities in a description. */
  public static final int MAX_ACTIVITIES = 100;

  /** The maximum number of user actions in a description. */
  public static final int MAX_ACTIONS = 100;

  /** Returns a copy with the given owner. */
  public RunDescription withOwner(@Nullable String node) {
    return new RunDescription(
        summary,
        input,
        result,
        failureType,
        failureMessage,
        variables,
        journal,
        problem,
        failureTrace,
        activities,
        headers,
        previous,
        divergences,
        signals,
        parent,
        node,
        actions);
  }

  /**
   * The operation recorded at one position of the journal.
   *
   * @param kind the kind of operation, such as {@code assign} or {@code effect}
   * @param value the outcome as JSON, or the stack trace of a failure
   * @param term the Raft term of the leader that computed the outcome, or the owner's epoch if
   *     workflows are distributed (see {@link Owners})
   */
  public record Checkpoint(long position, String kind, String name, String value, long term) {}
}
