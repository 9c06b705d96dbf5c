package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import io.raftoral.console.web.Json;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RunAction;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunSummary;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts a journal to timeline bars. Entries record only end times, but a branch is sequential,
 * so each operation started at the previous entry.
 *
 * <p>The number of bars is bounded. Failed, open and long operations are kept in preference to
 * others.
 */
public final class Timeline {
  private static final int DETAIL_CHARS = 200;
  private static final int INPUT_CHARS = 1_000;
  private static final int MAX_OWNER_CHANGES = 20;
  private static final String BACKOFF = "backoff";
  private static final String OPERATOR_WAIT = "waiting for an operator";

  /** How the history shows the deadline of a timer that has none. */
  private static final Instant NO_DEADLINE = Instant.parse("9999-12-31T23:59:59Z");

  /** The kind of a run's last entry is its final status. */
  private static final Set<String> END_KINDS =
      Set.of("completed", "failed", "cancelled", "terminated", "timed-out", "continued-as-new");

  /** The order in which bars are dropped at the limit: successful and short ones first. */
  private static final Comparator<Bar> EVICTION_ORDER =
      Comparator.<Bar, Integer>comparing(bar ->
              switch (bar.state()) {
                case DONE -> 0;
                case OPEN -> 1;
                case FAILED -> 2;
              })
          .thenComparing(Timeline::length);

  private final RunSummary run;
  private final Instant startTime;
  private final String nameFilter;
  private final Instant to;
  private final int limit;
  private final PriorityQueue<Bar> bars = new PriorityQueue<>(EVICTION_ORDER);
  private int total;

  /** The state of each open branch. */
  private final Map<String, BranchState> branches = new HashMap<>();

  /** The start time of each open forked branch. */
  private final Map<String, Instant> branchStartTimes = new LinkedHashMap<>();

  /** The start entry of each open child. */
  private final Map<String, HistoryEntry> children = new LinkedHashMap<>();

  /**
   * The time of the first entry in each of the latest owner epochs. A new epoch starts when the
   * run's owner changes.
   */
  private final NavigableMap<Long, Instant> epochStarts = new TreeMap<>();

  private List<RunAction> actions = List.of();

  /** The parsing state of one branch. */
  private static final class BranchState {
    /** The time of the branch's last entry. */
    Instant last;

    /** The pending timer. */
    @Nullable HistoryEntry timer;

    /**
     * Whether other entries have followed a timer that was set after a failed attempt. They belong
     * to handlers if that timer is a backoff. Otherwise they have ended its wait.
     */
    boolean isTimerInDoubt;

    /** Whether an operator has supplied the outcome of the next effect entry. */
    boolean isSupplied;

    /** Whether an operator has failed the last of the attempts while a pause held it. */
    boolean isFailedUnstarted;

    /** Attempts of one effect, of which all have failed so far. */
    final List<Bar> attempts = new ArrayList<>();

    /** The waits since the last attempt, which count as backoff if another attempt follows. */
    final List<Bar> pauses = new ArrayList<>();

    /** The branches of its latest fork. */
    final List<String> forks = new ArrayList<>();

    BranchState(Instant last) {
      this.last = last;
    }
  }

  /**
   * Creates an empty timeline.
   *
   * @param startTime the start of the run, or of the run that it was restarted from
   * @param now the end of the timeline if the run is open
   * @param limit the maximum number of bars
   * @param nameFilter a case-insensitive substring of bar names; empty for all
   */
  public Timeline(RunSummary run, Instant startTime, Instant now, int limit, String nameFilter) {
    this.run = run;
    this.startTime = startTime;
    this.nameFilter = nameFilter.toLowerCase(Locale.ROOT);
    this.limit = limit;
    Instant end = run.endedAt() == null ? now : run.endedAt();
    // Cluster time may be slightly ahead of the local clock.
    to = end.isBefore(run.startedAt()) ? run.startedAt() : end;
  }

  /** Sets the operators' actions, which show how the steps ended that a pause held. */
  void setActions(List<RunAction> ofRun) {
    actions = ofRun;
  }

  /** Adds the next entry, in journal order. */
  public void add(HistoryEntry entry) {
    BranchState branch = branches.computeIfAbsent(entry.branch(), this::newBranch);
    switch (entry.kind()) {
      case "effect" -> effect(branch, entry);
      case "timer-set" -> {
        dropDoubtfulTimer(branch);
        branch.timer = entry;
      }
      case "timer-fired" -> timer(branch, entry);
      // Side effects with a timeout read the clock between attempts.
      case "now", "intent" -> {}
      default -> {
        branch.isTimerInDoubt =
            branch.timer != null && !branch.attempts.isEmpty() && !endsBranch(entry);
        if (!branch.isTimerInDoubt) {
          endEffect(branch);
          branch.timer = null;
        }
        addOtherEntry(branch, entry);
      }
    }
    branch.last = entry.time();
    recordEpoch(entry);
  }

  /** The main branch has no {@code branch-end}, but that of a handler may name it. */
  private static boolean endsBranch(HistoryEntry entry) {
    return entry.kind().equals("branch-end") && !entry.branch().isEmpty();
  }

  private void dropDoubtfulTimer(BranchState branch) {
    if (branch.isTimerInDoubt) {
      endEffect(branch);
      branch.timer = null;
      branch.isTimerInDoubt = false;
    }
  }

  /**
   * Ignores entries that may carry a Raft term instead of an owner's epoch: those that a restart
   * has copied, and the end, which the state machine writes for a terminated run.
   */
  private void recordEpoch(HistoryEntry entry) {
    if (entry.time().isAfter(run.startedAt()) && !END_KINDS.contains(entry.kind())) {
      // A journal that is ordered by branch is not in time order.
      epochStarts.merge(entry.term(), entry.time(), (a, b) -> a.isBefore(b) ? a : b);
      if (epochStarts.size() > MAX_OWNER_CHANGES + 1) {
        epochStarts.pollFirstEntry();
      }
    }
  }

  /**
   * Creates the state of a branch that no fork has announced. Except for the main branch, it runs a
   * message handler, and starts at its parent's latest entry, which is the message.
   */
  private BranchState newBranch(String label) {
    BranchState parent = branches.get(parentOf(label));
    return new BranchState(parent == null ? startTime : parent.last);
  }

  private static String parentOf(String label) {
    return label.replaceFirst("[0-9]+[.][0-9]+[.]$", "");
  }

  /**
   * Drops the forked branches that never started. With cooperative scheduling, a join follows the
   * ends of all branches that have started.
   */
  private void dropUnstarted(HistoryEntry join) {
    BranchState parent = branches.get(join.branch());
    if (parent != null
        && !parent.forks.isEmpty()
        && !branchStartTimes.containsKey(parent.forks.getFirst())) {
      parent.forks.forEach(branchStartTimes::remove);
    }
  }

  /**
   * Returns when an entry's operation started. The gap between entries kept by a restart and the
   * new run belongs to no operation.
   */
  private Instant operationStart(BranchState branch, HistoryEntry entry) {
    boolean isFirst =
        branch.last.isBefore(run.startedAt()) && !entry.time().isBefore(run.startedAt());
    return isFirst ? run.startedAt() : branch.last;
  }

  private void addOtherEntry(BranchState branch, HistoryEntry entry) {
    switch (entry.kind()) {
      case "signal", "update", "no-signal" ->
          add(bar(Kind.SIGNAL, entry, operationStart(branch, entry), State.DONE));
      case "compute" -> add(bar(Kind.OTHER, entry, operationStart(branch, entry), state(entry)));
      case "child-start" -> children.put(entry.name(), entry);
      case "child-end" -> child(entry);
      case "fork-all", "fork-any", "fork-race" -> fork(branch, entry);
      case "branch-end" -> {
        if (endsBranch(entry)) {
          endBranch(entry);
        }
      }
      case "join" -> dropUnstarted(entry);
      default -> {}
    }
  }

  /**
   * Records an attempt of a side effect. Attempts of one effect follow one another, with pauses
   * between them; only the last one may have succeeded.
   */
  private void effect(BranchState branch, HistoryEntry entry) {
    dropDoubtfulTimer(branch);
    if (!branch.attempts.isEmpty() && !branch.attempts.getLast().name().equals(entry.name())) {
      endEffect(branch);
    }
    branch.pauses.clear();
    branch.timer = null;
    branch.isSupplied |=
        actions.stream()
            .anyMatch(action ->
                action.kind().equals("complete-step")
                    && action.about().equals(entry.name())
                    && action.at().equals(entry.time()));
    // After a backoff, the timer's entry would lie between the action and this entry.
    branch.isFailedUnstarted =
        state(entry) == State.FAILED
            && actions.stream()
                .anyMatch(action ->
                    action.kind().equals("fail-step")
                        && action.about().equals(entry.name())
                        && action.at().isAfter(branch.last)
                        && !action.at().isAfter(entry.time()));
    branch.attempts.add(bar(Kind.EFFECT, entry, operationStart(branch, entry), state(entry)));
    if (state(entry) == State.DONE) {
      endEffect(branch);
    }
  }

  private void endEffect(BranchState branch) {
    boolean isSupplied =
        branch.isSupplied
            && !branch.attempts.isEmpty()
            && branch.attempts.getLast().state() == State.DONE;
    // An operator's decision is recorded like an attempt, but nothing was executed.
    int count = branch.attempts.size() - (isSupplied || branch.isFailedUnstarted ? 1 : 0);
    if (!branch.attempts.isEmpty()) {
      Bar first = branch.attempts.getFirst();
      Bar last = branch.attempts.getLast();
      add(
          new Bar(
              Kind.EFFECT,
              last.name(),
              last.branch(),
              last.position(),
              first.from(),
              last.to(),
              last.state(),
              count,
              null,
              last.detail(),
              first.key(),
              first.input(),
              isSupplied));
    }
    for (int i = 0; branch.attempts.size() > 1 && i < count; i++) {
      Bar one = branch.attempts.get(i);
      add(
          new Bar(
              Kind.ATTEMPT,
              one.name(),
              one.branch(),
              one.position(),
              one.from(),
              one.to(),
              one.state(),
              i + 1,
              null,
              one.detail(),
              one.key(),
              null,
              false));
    }
    branch.attempts.clear();
    branch.isSupplied &= !isSupplied;
    branch.isFailedUnstarted = false;
    branch.pauses.forEach(this::add);
    branch.pauses.clear();
  }

  private void timer(BranchState branch, HistoryEntry fired) {
    branch.isSupplied = fired.value().contains(" supplied the result of ");
    HistoryEntry set = branch.timer;
    branch.timer = null;
    branch.isTimerInDoubt = false;
    Bar bar =
        bar(
            Kind.TIMER,
            set == null ? "" : nameOfWait(set, fired),
            fired,
            set == null ? operationStart(branch, fired) : set.time(),
            State.DONE);
    if (branch.attempts.isEmpty()) {
      add(bar);
    } else {
      branch.pauses.add(bar);
    }
  }

  /**
   * Names a wait that has ended. Only an operator's decision about a step fires a timer before its
   * deadline, so such a wait was no sleep.
   */
  private static String nameOfWait(HistoryEntry set, HistoryEntry fired) {
    try {
      Instant deadline = Instant.parse(set.value());
      if (!Instant.parse(fired.value()).isBefore(deadline)) {
        return "";
      }
      return deadline.isBefore(NO_DEADLINE) ? BACKOFF : OPERATOR_WAIT;
    } catch (DateTimeParseException suppliedResult) {
      return "";
    }
  }

  private void child(HistoryEntry ended) {
    HistoryEntry started = children.remove(ended.name());
    Instant from = started == null ? ended.time() : started.time();
    add(
        new Bar(
            Kind.CHILD,
            ended.name(),
            ended.branch(),
            ended.position(),
            from,
            ended.time(),
            state(ended),
            null,
            ended.name(),
            detail(ended),
            null,
            null,
            false));
  }

  /**
   * Registers the branches of a fork, which start at its time. Their entries come later in the
   * journal.
   */
  private void fork(BranchState parent, HistoryEntry fork) {
    parent.forks.clear();
    int count;
    try {
      count = Integer.parseInt(fork.value().split(" ", 2)[0]);
    } catch (NumberFormatException unknown) {
      return;
    }
    for (int child = 0; child < count; child++) {
      String label = fork.branch() + fork.position() + "." + child + ".";
      branches.put(label, new BranchState(fork.time()));
      branchStartTimes.put(label, fork.time());
      parent.forks.add(label);
    }
  }

  private void endBranch(HistoryEntry ended) {
    Instant from = branchStartTimes.remove(ended.branch());
    branches.remove(ended.branch());
    add(bar(Kind.BRANCH, ended, from == null ? run.startedAt() : from, state(ended)));
  }

  private static Bar bar(Kind kind, HistoryEntry entry, Instant from, State state) {
    return bar(kind, entry.name(), entry, from, state);
  }

  private static Bar bar(Kind kind, String name, HistoryEntry entry, Instant from, State state) {
    return new Bar(
        kind,
        name,
        entry.branch(),
        entry.position(),
        from,
        entry.time(),
        state,
        null,
        null,
        detail(entry),
        entry.key().isEmpty() ? null : entry.key(),
        entry.input().isEmpty() ? null : Values.cut(entry.input(), INPUT_CHARS),
        false);
  }

  /** Distinguishes a value, which is JSON, from a failure, which is a stack trace. */
  private static State state(HistoryEntry entry) {
    return Json.isJson(entry.value()) ? State.DONE : State.FAILED;
  }

  private static @Nullable String detail(HistoryEntry entry) {
    String first = entry.value().lines().findFirst().orElse("");
    return first.isEmpty() ? null : Values.cut(first, DETAIL_CHARS);
  }

  private void add(Bar bar) {
    if (!nameFilter.isEmpty()
        && !(bar.kind().word() + " " + bar.name()).toLowerCase(Locale.ROOT).contains(nameFilter)) {
      return;
    }
    total++;
    bars.add(bar);
    if (bars.size() > limit) {
      bars.poll();
    }
  }

  private static Duration length(Bar bar) {
    return bar.to() == null ? Duration.ZERO : Duration.between(bar.from(), bar.to());
  }

  /**
   * Returns the timeline after all entries were added. Unfinished operations are open unless the
   * run has ended.
   *
   * @param activities tell a backoff from a sleep that follows a caught failure
   */
  public TimelineView view(List<RunActivity> activities) {
    boolean runEnded = run.endedAt() != null;
    branches.forEach((label, branch) -> {
      RunActivity retry =
          activities.stream()
              .filter(each -> each.branch().equals(label) && each.failingSince() != null)
              .findFirst()
              .orElse(null);
      if (retry != null) {
        branch.pauses.clear();
      } else {
        dropDoubtfulTimer(branch);
      }
      endEffect(branch);
      HistoryEntry timer = branch.timer;
      if (timer != null) {
        String name = retry == null ? "" : retry.until() == null ? OPERATOR_WAIT : BACKOFF;
        addUnfinishedBar(Kind.TIMER, name, timer, label, runEnded, null);
      }
    });
    children.forEach(
        (id, started) -> addUnfinishedBar(Kind.CHILD, id, started, started.branch(), runEnded, id));
    branchStartTimes.forEach((label, from) ->
        add(
            new Bar(
                Kind.BRANCH,
                "",
                label,
                null,
                from,
                runEnded ? to : null,
                runEnded ? State.DONE : State.OPEN,
                null,
                null,
                null,
                null,
                null,
                false)));
    List<Bar> shown = new ArrayList<>(bars);
    shown.sort(Comparator.comparing(Bar::from).thenComparing(Bar::branch));
    return new TimelineView(
        startTime, to, shown, total, epochStarts.values().stream().skip(1).toList());
  }

  private void addUnfinishedBar(
      Kind kind,
      String name,
      HistoryEntry entry,
      String branch,
      boolean runEnded,
      @Nullable String child) {
    add(
        new Bar(
            kind,
            name,
            branch,
            null,
            entry.time(),
            runEnded ? to : null,
            runEnded ? State.DONE : State.OPEN,
            null,
            child,
            detail(entry),
            null,
            null,
            false));
  }

  /**
   * A run's timeline.
   *
   * @param total how many bars there are, of which some may have been left out
   * @param ownerChanges when each new owner recorded its first checkpoint
   */
  record TimelineView(
      Instant from, Instant to, List<Bar> bars, int total, List<Instant> ownerChanges) {}

  /** The operation that a bar represents. */
  enum Kind {
    /** A side effect with all its attempts. */
    EFFECT,
    /** One of several attempts. */
    ATTEMPT,
    /** A sleep or, if it has a name, the wait for the next attempt of a side effect. */
    TIMER,
    /** Waiting for a signal, or handling an update. */
    SIGNAL,
    /** A parallel branch. */
    BRANCH,
    /** A child workflow. */
    CHILD,
    /** Something else that took time. */
    OTHER;

    /** Returns the name in the API. */
    @JsonValue
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The outcome of a bar's operation. */
  enum State {
    DONE,
    FAILED,
    OPEN;

    /** Returns the name in the API. */
    @JsonValue
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  record Bar(
      Kind kind,
      String name,
      String branch,
      @Nullable Long position,
      Instant from,
      @Nullable Instant to,
      State state,
      @Nullable Integer attempt,
      @Nullable String child,
      @Nullable String detail,
      @Nullable String key,
      @Nullable String input,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean supplied) {}
}
