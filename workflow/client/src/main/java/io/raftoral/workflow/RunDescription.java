package io.raftoral.workflow;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A run in full, as one replica has it. Payloads are JSON. Values that are too long together for one answer are cut, and say so;
 * each can be queried by itself.
 *
 * @param result null unless it completed
 * @param failureType class name of the exception it failed with, null unless it failed
 * @param failureMessage that exception's message
 * @param variables the replicated variables, in the order of their first assignment
 * @param journal the newest checkpoints, oldest first; at most {@value #MAX_JOURNAL}, fewer if they are large
 * @param problem what blocks the run at the replica that answered, null if nothing does
 * @param failureTrace that exception's stack trace, with its causes; null unless it failed
 * @param activities what its branches do now, the main one first, at most {@value #MAX_ACTIVITIES}; empty if it has ended,
 *     or if the node that answered does not run its code
 * @param headers in the order of their names; see {@link StartOptions#withHeader}
 * @param previous number of the run of the same id that it continues; 0 if it continues none
 * @param divergences nodes on which its code did something else than was recorded, now or earlier
 * @param signals names of signals and updates that it was sent and has not received yet, the eldest first, at most {@value
 *     #MAX_SIGNALS}
 * @param parent id of the workflow that has started it as a child; empty if none has, or if that one is no longer kept
 * @param owner name of the node that acts for it, and runs its side effects; null if it has ended, if no node does at present, or if
 *     the one that answered is of release 0.2.0 or older
 * @param actions what people have done to it, the eldest first, as far as their clients {@linkplain RaftoralClient#actingFor have named
 *     them}; the newest {@value #MAX_ACTIONS}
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

  /** The most checkpoints that are listed. */
  public static final int MAX_JOURNAL = 200;

  /** The most signals that are listed. */
  public static final int MAX_SIGNALS = 100;

  /** The most branches that are listed. */
  public static final int MAX_ACTIVITIES = 100;

  /** The most actions that are listed. */
  public static final int MAX_ACTIONS = 100;

  /** A run of which is not known who acts for it. */
  public RunDescription(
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
      String parent) {
    this(
        summary, input, result, failureType, failureMessage, variables, journal, problem, failureTrace, activities, headers, previous,
        divergences, signals, parent, null, List.of());
  }

  /** A run without headers, of which is not known what it does. */
  public RunDescription(
      RunSummary summary,
      String input,
      @Nullable String result,
      @Nullable String failureType,
      @Nullable String failureMessage,
      Map<String, String> variables,
      List<Checkpoint> journal,
      @Nullable String problem,
      @Nullable String failureTrace) {
    this(
        summary, input, result, failureType, failureMessage, variables, journal, problem, failureTrace, List.of(), Map.of(), 0,
        List.of(), List.of(), "");
  }

  /** A run without headers and without the trace of a failure. */
  public RunDescription(
      RunSummary summary,
      String input,
      @Nullable String result,
      @Nullable String failureType,
      @Nullable String failureMessage,
      Map<String, String> variables,
      List<Checkpoint> journal,
      @Nullable String problem) {
    this(summary, input, result, failureType, failureMessage, variables, journal, problem, null);
  }

  /** The same run, for which this node acts. */
  public RunDescription withOwner(@Nullable String node) {
    return new RunDescription(
        summary, input, result, failureType, failureMessage, variables, journal, problem, failureTrace, activities, headers, previous,
        divergences, signals, parent, node, actions);
  }

  /**
   * One position of the journal.
   *
   * @param kind the operation, such as {@code assign} or {@code effect}
   * @param value JSON, or the failure's trace
   * @param term of the leader that computed it; where workflows have {@link Owners}, the epoch of its owner
   */
  public record Checkpoint(long position, String kind, String name, String value, long term) {}
}
