package io.raftoral.workflow.engine;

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
import io.raftoral.workflow.base.Texts;
import io.raftoral.workflow.engine.index.EncryptedFields;
import io.raftoral.workflow.engine.index.RunIndex;
import io.raftoral.workflow.engine.index.Searchable;
import io.raftoral.workflow.engine.run.GroupClock;
import io.raftoral.workflow.engine.run.Runs;
import io.raftoral.workflow.engine.state.DueIndex;
import io.raftoral.workflow.engine.state.KeyLayout;
import io.raftoral.workflow.engine.state.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.RunHead;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.engine.state.StateReader;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.payload.JsonMatch;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.SearchConditions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Finds runs, and says of each in brief how it is. Any thread. */
final class RunFinder {
  /** How many runs one page may look at, whether they pass the filter or not. */
  static final int MAX_EXAMINED = 10_000;

  /** How much of an error a list shows. */
  private static final int MAX_FAILURE_CHARS = 500;

  private final StateReader reader;
  private final RunIndex index;
  private final Searchable searchable;
  private final GroupClock clock;

  /** Gives null before the engine has its group. */
  private final Supplier<@Nullable Runs> runs;

  RunFinder(StateReader reader, RunIndex index, Searchable searchable, GroupClock clock, Supplier<@Nullable Runs> runs) {
    this.reader = reader;
    this.index = index;
    this.searchable = searchable;
    this.clock = clock;
    this.runs = runs;
  }

  /**
   * A page of runs in the order in which they are stored. Looks at a bounded number of them, so it may be short, or
   * empty.
   */
  RunPage list(RunFilter filter) {
    String id = filter.workflowId();
    // All runs of an id are in one slot.
    Cursor from =
        id != null && filter.pageToken().isEmpty() ? new Cursor(KeyLayout.slot(id), 0) : Cursor.parse(filter.pageToken());
    List<Wanted> wanted = filter.variables().stream().map(Wanted::of).toList();
    List<RunSummary> found = new ArrayList<>();
    ChangeQuestion change = new ChangeQuestion(filter, runs.get());
    Instant now = Instant.ofEpochMilli(clock.nowMs());
    QueueDiagnosis diagnosis = diagnosis();
    int[] examined = {0};
    String[] next = {""};
    StateReader.RunVisitor visitor =
        (info, head) -> {
          if (id != null && info.slot() != from.slot()) {
            return false;
          }
          if (found.size() == filter.pageSize() || examined[0] == MAX_EXAMINED || change.isFull()) {
            next[0] = new Cursor(info.slot(), info.run()).token();
            return false;
          }
          examined[0]++;
          if (passes(filter, wanted, info, head) && change.passes(info)) {
            RunSummary run = summary(info, head, activities(info, head, diagnosis));
            if (filter.stuckFor() == null || run.activity() != null && run.activity().isStuckFor(filter.stuckFor(), now)) {
              found.add(run);
            }
          }
          return true;
        };
    if (id == null && (filter.status() == RunStatus.RUNNING || SearchConditions.onlyOpen(filter))) {
      reader.openRuns(from.slot(), from.run(), visitor);
    } else {
      reader.runs(from.slot(), from.run(), visitor);
    }
    change.conclude();
    return new RunPage(found, next[0]);
  }

  /** A page of runs that an index finds, each as it is now. */
  RunMatches search(RunSearch search) {
    RunFilter filter = search.filter();
    List<Wanted> wanted = filter.variables().stream().map(Wanted::of).toList();
    ChangeQuestion change = new ChangeQuestion(filter, runs.get());
    Instant now = Instant.ofEpochMilli(clock.nowMs());
    Instant dueBefore = search.dueBefore();
    if (dueBefore != null) {
      List<RunMatches.Match> due = due(dueBefore, filter, wanted, change);
      change.conclude();
      return new RunMatches(due, "", RunMatches.UNKNOWN, due.size(), index.state());
    }
    QueueDiagnosis diagnosis = diagnosis();
    RunMatches found = index.search(
        search,
        (slot, number) -> {
          if (filter.stuckFor() != null && !isStuck(slot, number, filter.stuckFor(), now, diagnosis)) {
            return null;
          }
          RunInfo info = reader.info(slot, number);
          RunHead head = info == null ? null : reader.headOrNull(slot, number);
          if (info == null || head == null || !passes(filter, wanted, info, head) || !change.passes(info)) {
            return null;
          }
          return new RunMatches.Match(summary(info, head, activities(info, head, diagnosis)), parent(info), failure(info, head), searchable.of(info));
        },
        !wanted.stream().allMatch(want -> searchable.has(want.variable())) || filter.stuckFor() != null || filter.diverged() || filter.workflowId() != null
            || SearchConditions.asksForChange(filter),
        change::isFull);
    change.conclude();
    if (SearchConditions.asksForChange(filter) && !found.index().complete()) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE, "the index lacks runs that may go this way, as long as it is being built; try again, or list the runs");
    }
    return found;
  }

  /** Open runs that wait for a time, the next one first. The state has those that sleep in that order, slot by slot. */
  private List<RunMatches.Match> due(Instant before, RunFilter filter, List<Wanted> wanted, ChangeQuestion change) {
    List<RunInfo> waiting = new ArrayList<>();
    for (DueIndex.Sleeping sleeping : reader.dueIndex().asleep(before.toEpochMilli(), MAX_EXAMINED)) {
      RunInfo info = reader.info(sleeping.slot(), sleeping.run());
      if (info != null) {
        waiting.add(info.withoutLargeInput());
      }
    }
    reader.awake().keySet().stream().limit(MAX_EXAMINED).forEach(waiting::add);
    List<RunMatches.Match> due = new ArrayList<>();
    for (RunInfo info : waiting) {
      RunHead head = reader.headOrNull(info.slot(), info.run());
      if (head == null || head.status().ended() || !passes(filter, wanted, info, head) || !change.passes(info)) {
        continue;
      }
      undiagnosed(info, head).stream()
          .filter(activity -> activity.until() != null && !activity.kind().equals("effect") && activity.until().isBefore(before))
          .min(Comparator.comparing(activity -> Objects.requireNonNull(activity.until())))
          .ifPresent(
              activity ->
                  due.add(new RunMatches.Match(summary(info, head, List.of(activity)), parent(info), "", searchable.of(info))));
    }
    due.sort(Comparator.comparing(match -> Objects.requireNonNull(Objects.requireNonNull(match.run().activity()).until())));
    return due.subList(0, Math.min(filter.pageSize(), due.size()));
  }

  private boolean passes(RunFilter filter, List<Wanted> wanted, RunInfo info, RunHead head) {
    return (!filter.newest() || reader.isNewest(info))
        && (filter.workflowId() == null || filter.workflowId().equals(info.workflowId()))
        && (filter.type() == null || filter.type().equals(info.type()))
        && (filter.status() == null || filter.status() == head.status())
        && (!SearchConditions.onlyOpen(filter) || !head.status().ended())
        && (filter.startedFrom() == null || info.startedMs() >= filter.startedFrom().toEpochMilli())
        && (filter.startedBefore() == null || info.startedMs() < filter.startedBefore().toEpochMilli())
        && (wanted.isEmpty() || hold(wanted, info))
        && (!filter.diverged() || !reader.divergences(info).isEmpty());
  }

  /** Whether a run meets all conditions. Throws if only an encrypted value could decide that. */
  private boolean hold(List<Wanted> wanted, RunInfo info) {
    String encryptedName = null;
    for (Wanted want : wanted) {
      String name = want.variable();
      boolean indexed = searchable.has(name);
      byte[] json = indexed ? searchableValue(info, name) : reader.variable(info, name);
      if (json == null ? indexed && searchable.isEncrypted(info, name) : Envelopes.isSealed(json)) {
        encryptedName = name;
      } else if (json == null || !want.match().matches(json)) {
        return false;
      }
    }
    if (encryptedName != null) {
      throw EncryptedFields.condition(encryptedName);
    }
    return true;
  }

  private byte @Nullable [] searchableValue(RunInfo info, String name) {
    String value = searchable.of(info, name);
    return value == null ? null : value.getBytes(StandardCharsets.UTF_8);
  }

  /** Few of very many open runs are stuck: of those that are awake nothing is read to find out, of others their head. */
  private boolean isStuck(int slot, long run, Duration time, Instant now, QueueDiagnosis diagnosis) {
    Runs open = runs.get();
    RunReplica.State state = open == null ? null : open.state(run);
    // A replica that is blocked here says nothing about a run that sleeps everywhere else.
    RunHead head = state == null || state == RunReplica.State.BLOCKED ? reader.headOrNull(slot, run) : null;
    List<RunActivity> activities =
        open != null && state != null && (head == null || !head.asleep())
            ? open.activities(run, RunDescription.MAX_ACTIVITIES)
            : head == null ? List.of() : head.activities();
    if (QueueDiagnosis.applies(head, activities)) {
      RunInfo info = reader.info(slot, run);
      RunHead current = head != null ? head : reader.headOrNull(slot, run);
      activities = info == null || current == null ? List.of() : diagnosis.annotate(info, current, activities);
    }
    return RunActivity.foremost(activities).filter(activity -> activity.isStuckFor(time, now)).isPresent();
  }

  /** A run in brief. */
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
        head.status().ended() ? reader.successor(info) : RunInfo.Origin.NOBODY);
  }

  /** What a run does, branch by branch; nothing if it has ended, or if this node does not run its code. */
  List<RunActivity> activities(RunInfo info, RunHead head) {
    return activities(info, head, diagnosis());
  }

  private List<RunActivity> activities(RunInfo info, RunHead head, QueueDiagnosis diagnosis) {
    return diagnosis.annotate(info, head, undiagnosed(info, head));
  }

  private QueueDiagnosis diagnosis() {
    return new QueueDiagnosis(reader, this::undiagnosed);
  }

  private List<RunActivity> undiagnosed(RunInfo info, RunHead head) {
    if (head.status().ended()) {
      return List.of();
    }
    if (!head.asleep()) {
      Runs open = runs.get();
      return open == null ? List.of() : open.activities(info.run(), RunDescription.MAX_ACTIVITIES);
    }
    if (!head.activities().isEmpty()) {
      return head.activities();
    }
    // It was laid to sleep in the first format, which does not say what it waits for.
    long next = head.main().next();
    List<JournalEntry> last = reader.newestEntries(info, next, 1);
    Instant since = Instant.ofEpochMilli(last.isEmpty() ? info.startedMs() : last.getFirst().timeMs());
    Instant until = head.wakeMs() == RunHead.NEVER ? null : Instant.ofEpochMilli(head.wakeMs());
    return List.of(new RunActivity("", until == null ? "wait" : "timer", "", 0, since, until, "", null, "", null));
  }

  /** Why a run ended without a result, in brief; empty if it has not. */
  private String failure(RunInfo info, RunHead head) {
    boolean failed = head.status().ended() && head.status() != RunStatus.COMPLETED && head.status() != RunStatus.CONTINUED_AS_NEW;
    if (!failed || !(reader.result(info, head) instanceof Result.Failure failure)) {
      return "";
    }
    String text = failure.message().isEmpty() ? failure.type() : failure.type() + ": " + failure.message();
    // Nobody could open a part of an envelope.
    return Envelopes.isSealed(failure.message()) ? text : Texts.start(text, MAX_FAILURE_CHARS);
  }

  /** The id of the run that has started this one, empty if none has. */
  String parent(RunInfo info) {
    RunInfo parent =
        info.origin().parent() == RunInfo.Origin.NOBODY ? null : reader.info(info.origin().parentSlot(), info.origin().parent());
    return parent == null ? "" : parent.workflowId();
  }

  /** What a variable has to hold. */
  private record Wanted(String variable, JsonMatch match) {
    static Wanted of(VariableCondition condition) {
      try {
        return new Wanted(condition.variable(), JsonMatch.of(condition.comparison(), condition.json()));
      } catch (IllegalArgumentException malformed) {
        throw new RefusedException(
            RefusedException.Code.BAD_REQUEST,
            "the value for variable " + condition.variable() + ": " + malformed.getMessage());
      }
    }
  }

  /** Where a page begins. */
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
        // Answered below, as every other token that no page has given out.
      }
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST, "\"" + token + "\" is not a page token that a list has given out");
    }
  }
}
