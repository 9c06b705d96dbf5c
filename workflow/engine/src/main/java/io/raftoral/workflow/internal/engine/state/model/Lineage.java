package io.raftoral.workflow.internal.engine.state.model;

import static io.raftoral.workflow.internal.engine.state.model.RunInfo.Origin.NO_RUN;

import io.raftoral.workflow.internal.base.RecordedRule;
import java.util.ArrayList;
import java.util.List;

/**
 * How a run relates to the earlier runs of its workflow ID. A start begins a <i>lineage</i>,
 * continue-as-new and restarts extend it, and a start that reuses the ID begins another one. A run
 * number is {@code NO_RUN} if there is no such run.
 *
 * @param previous the run that this one directly continues or restarts
 * @param restartOf the source of the lineage's latest restart; continuations inherit it
 * @param family the earlier run whose children this run has inherited, and under whose number its
 *     own are stored
 * @param first the earlier run that began the lineage; unknown if it was extended before format 8
 * @param original the run that this one repeats, through one or more restarts; since format 8
 * @param remembered the runs whose request IDs were known at a restart or an ID reuse, and are not
 *     forgotten yet, newest first
 */
public record Lineage(
    long previous, long restartOf, long family, long first, long original, List<Long> remembered) {
  /** The lineage of a run whose workflow ID was free. */
  public static final Lineage NONE = new Lineage(NO_RUN, NO_RUN, NO_RUN, NO_RUN, NO_RUN, List.of());

  /** Each remembered run costs a new request one read. Must be the same on every node. */
  private static final int MAX_REMEMBERED = 32;

  /** Returns the lineage of a run that reuses the ID of {@code replaced}. */
  public static Lineage reusing(RunInfo replaced, int format) {
    return new Lineage(NO_RUN, NO_RUN, NO_RUN, NO_RUN, NO_RUN, rememberedAfter(replaced, format));
  }

  /** Returns the lineage of the run as which {@code run} continues. */
  public static Lineage continuing(RunInfo run, boolean withChildren, int format) {
    return new Lineage(
        run.run(),
        run.lineage().restartOf,
        withChildren ? run.family() : NO_RUN,
        firstAfter(run, format),
        NO_RUN,
        OldLogRule.FORGETFUL_CONTINUATIONS.isIn(format)
            ? rememberedByContinuation(run)
            : run.lineage().remembered);
  }

  /**
   * A continuation knows the request IDs of the run that it continues, which include those of the
   * runs that this one repeats. The IDs from before an ID reuse count as those of the first run.
   */
  private static List<Long> rememberedByContinuation(RunInfo run) {
    Lineage lineage = run.lineage();
    long original = originalOf(run);
    boolean keepsEarlierLineages =
        lineage.isStart() || original == lineage.first || !run.has(RecordedRule.FORGOTTEN_ID_REUSE);
    return lineage.remembered.stream()
        .filter(each -> each >= original || (keepsEarlierLineages && lineage.excludes(each)))
        .toList();
  }

  /** Returns the lineage of a restart. Its family retains the run that started the children. */
  public static Lineage restarting(RunInfo source, int format) {
    return new Lineage(
        source.run(),
        source.run(),
        OldLogRule.RUN_CHAINS.isIn(format) ? source.family() : NO_RUN,
        firstAfter(source, format),
        OldLogRule.LINEAGES.isIn(format) ? originalOf(source) : NO_RUN,
        rememberedAfter(source, format));
  }

  /** Returns the run that {@code run} repeats, even if it is deleted, or else its own number. */
  public static long originalOf(RunInfo run) {
    return run.lineage().original == NO_RUN ? run.run() : run.lineage().original;
  }

  private static long firstAfter(RunInfo run, int format) {
    return OldLogRule.LINEAGES.isIn(format) && run.lineage().isStart()
        ? run.run()
        : run.lineage().first;
  }

  private static List<Long> rememberedAfter(RunInfo run, int format) {
    return OldLogRule.LINEAGES.isIn(format)
        ? requestWindow(run).stream().limit(MAX_REMEMBERED).toList()
        : List.of();
  }

  /** Returns the runs whose request IDs {@code run} recognizes, newest first. */
  public static List<Long> requestWindow(RunInfo run) {
    Lineage lineage = run.lineage();
    List<Long> window = new ArrayList<>(lineage.remembered.size() + 2);
    window.add(run.run());
    if (!lineage.isStart() && !lineage.remembered.contains(lineage.previous)) {
      window.add(lineage.previous);
    }
    window.addAll(lineage.remembered);
    return window;
  }

  /** Whether the run began its lineage. */
  public boolean isStart() {
    return previous == NO_RUN;
  }

  /** Whether a restart created the run. */
  public boolean isRestart() {
    return !isStart() && previous == restartOf;
  }

  /** Whether continue-as-new created the run. */
  public boolean isContinuation() {
    return !isStart() && !isRestart();
  }

  /** Whether a restart created the run, or an earlier one of its lineage. */
  public boolean wasRestarted() {
    return restartOf != NO_RUN;
  }

  /** Whether the run may be responsible for children that it did not start. */
  public boolean inheritsChildren() {
    return wasRestarted() || family != NO_RUN;
  }

  /** Whether an earlier run of the same ID certainly belongs to this lineage. */
  public boolean includes(long earlier) {
    return first != NO_RUN && first <= earlier;
  }

  /** Whether an earlier run of the same ID certainly belongs to another lineage. */
  public boolean excludes(long earlier) {
    return isStart() || earlier < first;
  }
}
