package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.index.EncryptedFields;
import io.raftoral.workflow.internal.engine.index.Mismatches;
import io.raftoral.workflow.internal.engine.index.RunIndex;
import io.raftoral.workflow.internal.engine.index.SearchableFields;
import io.raftoral.workflow.internal.engine.index.TextQuery;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DueIndex;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.JsonMatch;
import io.raftoral.workflow.internal.payload.SearchValues;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SearchConditions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists and searches runs, and builds their summaries. May be called on any thread. */
public final class RunFinder {
  /**
   * The maximum number of runs examined for one page, including those that do not match the filter.
   */
  static final int MAX_EXAMINED = 10_000;

  /** The maximum length of a failure message in a search result. */
  private static final int MAX_FAILURE_CHARS = 500;

  /** How long a cancelled run may clean up before it counts as stuck. */
  private static final long CLEANUP_MS = 3_600_000;

  private static final List<String> STEP_KINDS = List.of("effect", "retry", "worker", "paused");

  private final StateReader reader;
  private final RunIndex index;
  private final SearchableFields searchable;
  private final GroupClock clock;

  /** Returns null until the engine is bound to its group. */
  private final Supplier<@Nullable Runs> runs;

  public RunFinder(
      StateReader reader,
      RunIndex index,
      SearchableFields searchable,
      GroupClock clock,
      Supplier<@Nullable Runs> runs) {
    this.reader = reader;
    this.index = index;
    this.searchable = searchable;
    this.clock = clock;
    this.runs = runs;
  }

  /**
   * Returns a page of runs in storage order. The scan is bounded, so a page may be short or empty
   * without being the last.
   */
  RunPage list(RunFilter filter) {
    String id = filter.workflowId();
    // All runs of a workflow ID are in the same slot.
    Cursor from =
        id != null && filter.pageToken().isEmpty()
            ? new Cursor(KeyLayout.slot(id), 0)
            : Cursor.parse(filter.pageToken());
    Conditions conditions = conditions(filter);
    List<RunSummary> found = new ArrayList<>();
    ChangeIdFilter changeFilter = new ChangeIdFilter(filter, runs.get());
    Instant now = Instant.ofEpochMilli(clock.nowMs());
    QueueDiagnosis diagnosis = newDiagnosis();
    int[] examined = {0};
    String[] next = {""};
    StateReader.RunVisitor visitor =
        (info, head) -> {
          if (id != null && info.slot() != from.slot()) {
            return false;
          }
          if (found.size() == filter.pageSize()
              || examined[0] == MAX_EXAMINED
              || changeFilter.isFull()) {
            next[0] = new Cursor(info.slot(), info.run()).token();
            return false;
          }
          examined[0]++;
          if (matchesFilter(filter, conditions, info, head) && changeFilter.evaluate(info)) {
            RunSummary run = summary(info, head, activities(info, head, diagnosis));
            if (filter.stuckFor() == null
                || run.activity() != null && run.activity().isStuckFor(filter.stuckFor(), now)) {
              found.add(run);
            }
          }
          return true;
        };
    if (id == null && (filter.status() == RunStatus.RUNNING || SearchConditions.onlyOpen(filter))) {
      reader.scanOpenRuns(from.slot(), from.run(), visitor);
    } else {
      reader.scanRuns(from.slot(), from.run(), visitor);
    }
    changeFilter.finishPage();
    conditions.finishPage(filter, found, next[0]);
    return new RunPage(found, next[0]);
  }

  /** Returns a page of runs from the search index, each with its current state. */
  RunMatches search(RunSearch search) {
    RunFilter filter = search.filter();
    Conditions conditions = conditions(filter);
    ChangeIdFilter changeFilter = new ChangeIdFilter(filter, runs.get());
    Instant now = Instant.ofEpochMilli(clock.nowMs());
    Instant dueBefore = search.dueBefore();
    if (dueBefore != null) {
      RunMatches due = findDueBefore(dueBefore, now, search, conditions, changeFilter);
      changeFilter.finishPage();
      conditions.finishPage(filter, due.matches(), due.nextPageToken());
      return due;
    }
    QueueDiagnosis diagnosis = newDiagnosis();
    RunMatches found =
        index.search(
            search,
            (slot, number) -> {
              if (filter.stuckFor() != null
                  && !isStuck(slot, number, filter.stuckFor(), now, diagnosis)) {
                return null;
              }
              RunInfo info = reader.info(slot, number);
              RunHead head = info == null ? null : reader.headOrNull(slot, number);
              if (info == null
                  || head == null
                  || !matchesFilter(filter, conditions, info, head)
                  || !changeFilter.evaluate(info)) {
                return null;
              }
              return new RunMatches.Match(
                  summary(info, head, activities(info, head, diagnosis)),
                  parentWorkflowId(info),
                  failureSummary(info, head),
                  searchable.values(info));
            },
            !filter.variables().stream().allMatch(each -> searchable.isSearchable(each.variable()))
                || filter.stuckFor() != null
                || filter.diverged()
                || filter.workflowId() != null
                || SearchConditions.asksForChange(filter),
            changeFilter::isFull);
    changeFilter.finishPage();
    if (SearchConditions.asksForChange(filter) && !found.index().complete()) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "the search index is still being built and may miss matching runs; try again, or list the runs");
    }
    conditions.finishPage(filter, found.matches(), found.nextPageToken());
    return found;
  }

  /**
   * Returns the open runs that wait for a deadline, earliest first. The state indexes sleeping runs
   * by deadline within each slot.
   */
  private RunMatches findDueBefore(
      Instant before,
      Instant now,
      RunSearch search,
      Conditions conditions,
      ChangeIdFilter changeFilter) {
    RunFilter filter = search.filter();
    DueCursor after = DueCursor.parse(filter.pageToken());
    List<RunInfo> candidates = new ArrayList<>();
    List<DueIndex.SleepingRun> sleepingRuns =
        reader.dueIndex().runsToWake(before.toEpochMilli(), MAX_EXAMINED);
    for (DueIndex.SleepingRun sleeping : sleepingRuns) {
      RunInfo info = reader.info(sleeping.slot(), sleeping.run());
      if (info != null) {
        candidates.add(info.withoutLargeInput());
      }
    }
    Set<RunInfo> awake = reader.awakeRuns().keySet();
    awake.stream().limit(MAX_EXAMINED).forEach(candidates::add);
    List<RunMatches.Match> due = new ArrayList<>();
    QueueDiagnosis diagnosis = newDiagnosis();
    for (RunInfo info : candidates) {
      RunHead head = reader.headOrNull(info.slot(), info.run());
      if (head == null
          || head.status().ended()
          || !matchesOpenRun(search, info, head)
          || (filter.stuckFor() != null
              && !isStuck(info.slot(), info.run(), filter.stuckFor(), now, diagnosis))
          || !matchesFilter(filter, conditions, info, head)
          || !changeFilter.evaluate(info)) {
        continue;
      }
      rawActivities(info, head).stream()
          .filter(activity ->
              activity.until() != null
                  && !activity.kind().equals("effect")
                  && activity.until().isBefore(before))
          .min(Comparator.comparing(activity -> Objects.requireNonNull(activity.until())))
          .ifPresent(activity ->
              due.add(
                  new RunMatches.Match(
                      summary(info, head, List.of(activity)),
                      parentWorkflowId(info),
                      "",
                      searchable.values(info))));
    }
    List<RunMatches.Match> remaining =
        due.stream()
            .filter(match -> DueCursor.of(match).compareTo(after) > 0)
            .sorted(Comparator.comparing(DueCursor::of))
            .toList();
    List<RunMatches.Match> page =
        remaining.subList(0, Math.min(filter.pageSize(), remaining.size()));
    boolean hasExactTotal =
        sleepingRuns.size() < MAX_EXAMINED
            && awake.size() <= MAX_EXAMINED
            && search.groupBy().isEmpty();
    return new RunMatches(
        page,
        page.size() < remaining.size() ? DueCursor.of(page.getLast()).token() : "",
        hasExactTotal ? due.size() : RunMatches.UNKNOWN,
        candidates.size(),
        index.state(),
        List.of(),
        List.of());
  }

  /** Evaluates the conditions that are otherwise left to the index. */
  private boolean matchesOpenRun(RunSearch search, RunInfo info, RunHead head) {
    return search.failure().isEmpty()
        && search.endedFrom() == null
        && search.endedBefore() == null
        && (search.statuses().isEmpty() || search.statuses().contains(head.status()))
        && info.workflowId().startsWith(search.idPrefix())
        && (search.parent().isEmpty() || search.parent().equals(parentWorkflowId(info)))
        && (search.text().isEmpty()
            || Stream.concat(
                    Stream.of(info.workflowId()),
                    searchable.values(info).values().stream().map(SearchValues::plainText))
                .anyMatch(new TextQuery(search.text())::matches));
  }

  private boolean matchesFilter(
      RunFilter filter, Conditions conditions, RunInfo info, RunHead head) {
    return (!filter.newest() || reader.isNewest(info))
        && (filter.workflowId() == null || filter.workflowId().equals(info.workflowId()))
        && (filter.type() == null || filter.type().equals(info.type()))
        && (filter.status() == null || filter.status() == head.status())
        && (!SearchConditions.onlyOpen(filter) || !head.status().ended())
        && (filter.startedFrom() == null || info.startedMs() >= filter.startedFrom().toEpochMilli())
        && (filter.startedBefore() == null
            || info.startedMs() < filter.startedBefore().toEpochMilli())
        && (!filter.diverged() || !reader.divergences(info).isEmpty())
        && matchesVariables(conditions, info);
  }

  /**
   * Whether a run meets all conditions. Throws if only a value that is encrypted, or cannot be
   * compared, could decide that.
   */
  private boolean matchesVariables(Conditions conditions, RunInfo info) {
    String encryptedName = null;
    Runnable reportMismatch = null;
    for (VariableMatcher matcher : conditions.matchers()) {
      String name = matcher.variable();
      boolean indexed = searchable.isSearchable(name);
      byte[] json =
          name.equals(RunSearch.FAILING_MESSAGE)
              ? FailureMessages.searchValue(reader, info)
              : indexed ? searchableValue(info, name) : reader.variable(info, name);
      if (json == null ? indexed && searchable.isEncrypted(info, name) : Envelopes.isSealed(json)) {
        encryptedName = name;
        continue;
      }
      JsonMatch match = matcher.match();
      JsonMatch.Decision decision = json == null ? JsonMatch.Decision.NO : match.decide(json);
      if (decision.mismatch() == null && !decision.holds()) {
        return false;
      }
      if (decision.mismatch() != null && (reportMismatch == null || match.isEquality())) {
        reportMismatch = () -> conditions.mismatches().add(name, match, decision, info::workflowId);
      }
    }
    if (reportMismatch != null) {
      reportMismatch.run();
      return false;
    }
    if (encryptedName != null) {
      throw EncryptedFields.condition(encryptedName);
    }
    return true;
  }

  private byte @Nullable [] searchableValue(RunInfo info, String name) {
    String value = searchable.value(info, name);
    if (value == null && searchable.isEncrypted(info, name)) {
      try {
        var _ = searchable.download(info);
      } catch (PayloadException failure) {
        throw EncryptedFields.unreadable(failure);
      }
      value = searchable.value(info, name);
    }
    return value == null ? null : value.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Whether a run has been stuck for {@code time}. Few open runs are, so the common case is cheap:
   * it reads nothing for an awake run, and only the head for any other.
   */
  private boolean isStuck(
      int slot, long run, Duration time, Instant now, QueueDiagnosis diagnosis) {
    Runs localRuns = runs.get();
    RunReplica.State state = localRuns == null ? null : localRuns.state(run);
    // A replica can be blocked on this node while the run is sleeping on all others.
    RunHead head =
        state == null || state == RunReplica.State.BLOCKED ? reader.headOrNull(slot, run) : null;
    List<RunActivity> activities =
        localRuns != null && state != null && (head == null || !head.isAsleep())
            ? localRuns.activities(run, RunDescription.MAX_ACTIVITIES)
            : head == null ? List.of() : head.activities();
    if (QueueDiagnosis.applies(head, activities)) {
      RunInfo info = reader.info(slot, run);
      RunHead current = head != null ? head : reader.headOrNull(slot, run);
      activities =
          info == null || current == null
              ? List.of()
              : diagnosis.annotate(info, current, activities);
    }
    long cancelledMs =
        head != null ? cancelledMs(head) : localRuns == null ? 0 : localRuns.cancelledMs(run);
    return RunActivity.foremost(withOverdueCancel(activities, cancelledMs))
        .filter(activity -> activity.isStuckFor(time, now))
        .isPresent();
  }

  RunSummary summary(RunInfo info, RunHead head, List<RunActivity> activities) {
    return new RunSummary(
        info.workflowId(),
        info.run(),
        info.type(),
        info.version(),
        head.status(),
        Instant.ofEpochMilli(info.startedMs()),
        head.status().ended() ? Instant.ofEpochMilli(head.endedMs()) : null,
        head.checkpoints(),
        RunActivity.foremost(activities).orElse(null),
        head.status().ended() ? reader.successor(info) : RunInfo.Origin.NO_RUN);
  }

  /**
   * Returns the activity of each branch; empty if the run has finished or this node does not
   * execute its code.
   */
  List<RunActivity> activities(RunInfo info, RunHead head) {
    return activities(info, head, newDiagnosis());
  }

  private List<RunActivity> activities(RunInfo info, RunHead head, QueueDiagnosis diagnosis) {
    Runs local = runs.get();
    if (!head.status().ended() && local != null && local.hold().covers(info.workflowId())) {
      Instant since =
          Instant.ofEpochMilli(Math.max(info.startedMs(), local.hold().state().getStateTimeMs()));
      long deadlineMs = info.origin().deadlineMs();
      Instant until =
          deadlineMs == RunInfo.Origin.NO_DEADLINE ? null : Instant.ofEpochMilli(deadlineMs);
      return List.of(new RunActivity("", "held", "", 0, since, until, "", null, "", null, null));
    }
    return withOverdueCancel(
        diagnosis.annotate(info, head, rawActivities(info, head)), cancelledMs(head));
  }

  private static long cancelledMs(RunHead head) {
    return head.status().ended() ? 0 : head.requests().cancelledMs();
  }

  /** Adds an activity that names the step for which a run's cancellation waits, if there is one. */
  static List<RunActivity> withWaitingCancel(List<RunActivity> activities, RunHead head) {
    long cancelledMs = cancelledMs(head);
    Instant since = Instant.ofEpochMilli(cancelledMs);
    Stream<RunActivity> waiting =
        activities.stream()
            .filter(each -> cancelledMs != 0 && STEP_KINDS.contains(each.kind()))
            .limit(1)
            .map(step ->
                new RunActivity(
                    "", "cancelling", step.name(), 0, since, null, "", null, "", null, null));
    return Stream.concat(activities.stream(), waiting)
        .limit(RunDescription.MAX_ACTIVITIES)
        .toList();
  }

  /** Marks a run as stuck if it ignores its cancellation. Terminating it could lose a refund. */
  private List<RunActivity> withOverdueCancel(List<RunActivity> activities, long cancelledMs) {
    if (cancelledMs == 0 || clock.nowMs() - cancelledMs < CLEANUP_MS) {
      return activities;
    }
    if (activities.stream().anyMatch(each -> each.kind().equals("retry"))) {
      // A step in doubt or a compensation is failing, which termination would leave undone.
      return activities;
    }
    String advice =
        "the run is still open an hour after its cancellation; if its code swallows that, terminate it, and rethrow the cancellation or, for a child, use ParentClosePolicy.TERMINATE";
    RunActivity overdue =
        new RunActivity(
            "",
            "cancelled",
            "",
            0,
            Instant.ofEpochMilli(cancelledMs),
            null,
            "",
            null,
            advice,
            null,
            null);
    return Stream.concat(
            activities.stream().limit(RunDescription.MAX_ACTIVITIES - 1), Stream.of(overdue))
        .toList();
  }

  private QueueDiagnosis newDiagnosis() {
    return new QueueDiagnosis(reader, this::rawActivities);
  }

  private List<RunActivity> rawActivities(RunInfo info, RunHead head) {
    if (head.status().ended()) {
      return List.of();
    }
    if (!head.isAsleep()) {
      Runs localRuns = runs.get();
      return localRuns == null
          ? List.of()
          : localRuns.activities(info.run(), RunDescription.MAX_ACTIVITIES);
    }
    if (!head.activities().isEmpty()) {
      return head.activities();
    }
    // The run was suspended in format 1, which does not record what it waits for.
    long next = head.main().next();
    List<JournalEntry> last = reader.newestEntries(info, next, 1);
    Instant since =
        Instant.ofEpochMilli(last.isEmpty() ? info.startedMs() : last.getFirst().timeMs());
    Instant until = head.wakeMs() == RunHead.NEVER ? null : Instant.ofEpochMilli(head.wakeMs());
    return List.of(
        new RunActivity(
            "", until == null ? "wait" : "timer", "", 0, since, until, "", null, "", null, null));
  }

  /**
   * Returns a short description of why a run ended without a result; empty if it is open or did not
   * fail.
   */
  private String failureSummary(RunInfo info, RunHead head) {
    boolean failed =
        head.status().ended()
            && head.status() != RunStatus.COMPLETED
            && head.status() != RunStatus.CONTINUED_AS_NEW;
    if (!failed || !(reader.result(info, head) instanceof Result.Failure failure)) {
      return "";
    }
    String text =
        failure.message().isEmpty() ? failure.type() : failure.type() + ": " + failure.message();
    // A truncated envelope could not be decrypted.
    return Envelopes.isSealed(failure.message()) ? text : Texts.start(text, MAX_FAILURE_CHARS);
  }

  /** Returns the workflow ID of the parent run; empty if there is none. */
  String parentWorkflowId(RunInfo info) {
    RunInfo parent =
        info.origin().parent() == RunInfo.Origin.NO_RUN
            ? null
            : reader.info(info.origin().parentSlot(), info.origin().parent());
    return parent == null ? "" : parent.workflowId();
  }

  private Conditions conditions(RunFilter filter) {
    return new Conditions(
        filter.variables().stream().map(each -> VariableMatcher.of(each, searchable)).toList(),
        new Mismatches());
  }

  /** The conditions on values, for one page. */
  private record Conditions(List<VariableMatcher> matchers, Mismatches mismatches) {
    void finishPage(RunFilter filter, List<?> found, String nextPageToken) {
      mismatches.explainEmptyResult(
          found.isEmpty() && filter.pageToken().isEmpty() && nextPageToken.isEmpty());
    }
  }

  /** A parsed condition on a variable's value. */
  private record VariableMatcher(String variable, JsonMatch match) {
    static VariableMatcher of(VariableCondition condition, SearchableFields searchable) {
      try {
        return new VariableMatcher(
            condition.variable(),
            searchable.isSearchable(condition.variable())
                    || condition.variable().equals(RunSearch.FAILING_MESSAGE)
                ? SearchValues.matching(condition)
                : JsonMatch.of(condition.comparison(), condition.json()));
      } catch (IllegalArgumentException malformed) {
        throw new RefusedException(
            RefusedException.Code.BAD_REQUEST,
            "the value for variable " + condition.variable() + ": " + malformed.getMessage());
      }
    }
  }

  /** The position at which a page starts. */
  private record Cursor(int slot, long run) {
    String token() {
      return slot + "." + run;
    }

    static Cursor parse(String token) {
      if (token.isEmpty()) {
        return new Cursor(0, 0);
      }
      int dot = token.indexOf('.');
      try {
        int slot = Integer.parseInt(token.substring(0, Math.max(0, dot)));
        Cursor cursor = new Cursor(slot, Long.parseLong(token.substring(dot + 1)));
        if (cursor.slot >= 0 && cursor.run >= 0) {
          return cursor;
        }
      } catch (NumberFormatException malformed) {
        // Rejected below, like any other invalid token.
      }
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "\"" + token + "\" is not a page token from a list response");
    }
  }
}
