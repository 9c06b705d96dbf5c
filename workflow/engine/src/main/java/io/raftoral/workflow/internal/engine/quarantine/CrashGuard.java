package io.raftoral.workflow.internal.engine.quarantine;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.quarantine.ExecutionTable.Location;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.support.ShellWords;
import java.nio.LongBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Decides whether a run's code may execute on this node, so that code which kills the JVM does not
 * cause a crash loop. All of its state is local to the node; see decision 0045.
 *
 * <ul>
 *   <li>In <em>safe mode</em> no run executes.
 *   <li>During <em>recovery</em> no shadow executes, because the rest of the log may show that its
 *       run has finished.
 *   <li>A run that was executing at a crash, according to the {@link ExecutionTable}, is a {@link
 *       Suspect} until each branch that was executing gets further.
 *   <li>After a second crash it is on {@link Probation}: it has no shadow here, and its owner
 *       starts it apart from other suspects.
 *   <li>If the process dies again, it is <em>quarantined</em>: its replica is blocked until an
 *       operator releases it.
 * </ul>
 */
public final class CrashGuard {
  private static final Logger LOG = QueuedLog.of(CrashGuard.class);
  private static final int TRIAL_ELECTION_TIMEOUTS = 2;

  private final String node;
  private final EngineRuntime runtime;
  private final @Nullable CrashStore store;
  private final boolean safeMode;
  private final ExecutionTable table;
  private final Probation probation;

  /** By run number, the most suspect branch first. Runs are added only when the process starts. */
  private final Map<Long, List<Suspect>> suspects = new ConcurrentHashMap<>();

  /** The order of their trials. Not changed after construction. */
  private final Map<Long, Integer> ranks = new HashMap<>();

  private final AtomicBoolean unsaved = new AtomicBoolean();
  private final Object saving = new Object();
  private volatile boolean recovering;
  private volatile boolean stopped;

  /**
   * Evaluates what the previous process has left.
   *
   * @param store null for a guard that neither records crashes nor waits for recovery
   */
  public CrashGuard(
      EngineConfig config, EngineRuntime runtime, @Nullable CrashStore store, boolean safeMode) {
    node = config.node();
    this.runtime = runtime;
    this.store = store;
    this.safeMode = safeMode;
    recovering = store != null;
    List<Location> executing =
        store == null ? List.of() : ExecutionTable.read(store.previousTable());
    // Cleared before the suspects are saved, so that no crash is counted twice.
    table = new ExecutionTable(store == null ? LongBuffer.allocate(0) : store.newTable());
    probation =
        new Probation(runtime, table, TRIAL_ELECTION_TIMEOUTS * config.sharing().electionMs());
    for (var run : Suspect.afterCrash(load(), executing).entrySet()) {
      ranks.put(run.getKey(), ranks.size());
      suspects.put(run.getKey(), run.getValue());
    }
    unsaved.set(!executing.isEmpty());
    save();
    long onProbation =
        suspects.values().stream()
            .map(List::getFirst)
            .filter(suspect -> suspect.isOnProbation() && !suspect.isQuarantined())
            .count();
    if (onProbation > 0) {
      LOG.warn(
          "Node {} died repeatedly while {} runs were executing. They have no shadows here, and resume after a delay",
          node,
          onProbation);
    }
    if (safeMode && !config.sharing().labels().contains(NodeSettings.STANDBY_LABEL)) {
      LOG.warn("Node {} is in safe mode and executes no workflow code", node);
    }
  }

  private List<Suspect> load() {
    try {
      return store == null ? List.of() : Suspect.parse(store.loadSuspects());
    } catch (IllegalArgumentException damaged) {
      LOG.warn("Node {} ignores its damaged list of suspected and quarantined runs", node, damaged);
      return List.of();
    }
  }

  /**
   * Whether a run may get threads now. If not, it is blocked, or is loaded when it may. Needs the
   * run's lock.
   */
  public boolean tryAdmit(GuardedRun host) {
    Suspect suspect = mostSuspect(host.info().run());
    if (suspect != null && suspect.isQuarantined()) {
      host.block(quarantineProblem(host.info(), suspect));
      return false;
    }
    if (safeMode) {
      return false;
    }
    if (suspect == null || !suspect.isOnProbation()) {
      return !recovering || host.isActive();
    }
    if (host.isActive()) {
      return probation.tryAdmit(suspect, rank(suspect), host);
    }
    probation.withdraw(suspect.run(), rank(suspect));
    return false;
  }

  /** Whether a run's code may be replayed by a version probe. */
  public boolean allowsVersionProbe(long run) {
    Suspect suspect = mostSuspect(run);
    return !safeMode && (suspect == null || !suspect.isOnProbation());
  }

  /**
   * Whether a run without threads lacks them because of this guard, and another node or a later
   * request may find some.
   */
  public boolean withholds(long run) {
    Suspect suspect = mostSuspect(run);
    return safeMode
        || recovering
        || suspect != null && suspect.isOnProbation() && !suspect.isQuarantined();
  }

  private @Nullable Suspect mostSuspect(long run) {
    List<Suspect> branches = suspects.get(run);
    return branches == null ? null : branches.getFirst();
  }

  private int rank(Suspect suspect) {
    return ranks.getOrDefault(suspect.run(), 0);
  }

  private RunProblem quarantineProblem(RunInfo info, Suspect suspect) {
    return RunProblem.of(
        RunProblem.Kind.ENGINE_FAILURE,
        "quarantined on node "
            + node
            + ": the process died "
            + suspect.crashes()
            + " times while this run's workflow code or side effect"
            + " was executing. Terminate the run, or fix the cause and release it with: raftoral workflow retry "
            + ShellWords.operand(info.workflowId()));
  }

  /** Ends recovery. The caller loads the shadows afterwards. */
  public void recovered() {
    recovering = false;
  }

  /** Forgets suspects that are no longer open. Reads the store in the background. */
  public void forgetFinished(StateReader reader) {
    if (!suspects.isEmpty() && !stopped) {
      runtime.runInBackground(() -> sorted().forEach(suspect -> forgetIfFinished(suspect, reader)));
    }
  }

  private void forgetIfFinished(Suspect suspect, StateReader reader) {
    try {
      RunHead head = reader.headOrNull(suspect.location().slot(), suspect.run());
      if (head == null || head.status().ended()) {
        forget(suspect.run());
      }
    } catch (RuntimeException failed) {
      // The store is closed, or its next write stops the node.
      LOG.debug("Node {} could not look up run {}", node, suspect.run(), failed);
    }
  }

  /** The run has finished. */
  public void forget(long run) {
    update(run, _ -> Stream.empty());
  }

  /** Puts a quarantined run back on probation. */
  public void release(long run) {
    update(run, branches -> branches.map(Suspect::released));
  }

  private void update(long run, UnaryOperator<Stream<Suspect>> change) {
    Suspect suspect = mostSuspect(run);
    if (suspect == null) {
      return;
    }
    List<Suspect> remaining =
        suspects.computeIfPresent(
            run,
            (_, branches) -> {
              List<Suspect> changed = change.apply(branches.stream()).toList();
              return changed.isEmpty() ? null : changed;
            });
    if (remaining == null) {
      probation.withdraw(run, rank(suspect));
    }
    saveLater();
  }

  /**
   * The node stops.
   *
   * @param crashed whether to leave everything as the death of the process would
   */
  public void stop(boolean crashed) {
    if (stopped) {
      return;
    }
    if (crashed) {
      table.freeze();
    } else {
      table.close();
      save();
    }
    synchronized (saving) {
      stopped = true;
    }
  }

  private void saveLater() {
    if (unsaved.compareAndSet(false, true) && !stopped) {
      runtime.runInBackground(this::save);
    }
  }

  private void save() {
    synchronized (saving) {
      if (store != null && !stopped && unsaved.getAndSet(false)) {
        store.saveSuspects(Suspect.format(sorted()));
      }
    }
  }

  private List<Suspect> sorted() {
    return suspects.values().stream()
        .flatMap(List::stream)
        .sorted(Comparator.comparingInt(this::rank))
        .toList();
  }

  /** Whether this node executes no workflow code. */
  public boolean isSafeMode() {
    return safeMode;
  }

  /** Whether shadows wait until this node has caught up with the log. */
  public boolean isRecovering() {
    return recovering && !stopped;
  }

  /** How many runs are quarantined on this node. */
  public int quarantinedRuns() {
    return (int) suspects.values().stream().filter(run -> run.getFirst().isQuarantined()).count();
  }

  /** The message of the health check for quarantined runs; null if there are none. */
  public @Nullable String healthProblem() {
    int runs = quarantinedRuns();
    return runs == 0
        ? null
        : runs
            + " runs are quarantined because the process died repeatedly while they were executing: the node's log names them."
            + " Release them with raftoral workflow retry, or terminate them";
  }

  /** Records when one thread of a run executes. Confined to that thread. */
  public final class Tracker {
    private final RunInfo info;
    private final int branch;
    private int row = ExecutionTable.NO_ROW;

    /** Where the process died, while the branch is a suspect. */
    private @Nullable Location crashedAt;

    public Tracker(RunInfo info, BranchPath path) {
      this.info = info;
      branch = path.equals(BranchPath.MAIN) ? 0 : path.label().hashCode();
      for (Suspect suspect : suspects.getOrDefault(info.run(), List.of())) {
        if (suspect.location().branch() == branch) {
          crashedAt = suspect.location();
        }
      }
    }

    /** The thread starts or resumes, having passed {@code position}. */
    public void enter(long position) {
      if (store != null) {
        row = table.enter(info.run(), info.slot(), branch, position, runtime.nanoTime());
      }
    }

    /** The thread has passed {@code position}. */
    public void advance(long position) {
      table.advance(row, position);
      if (crashedAt != null
          && new Location(info.run(), info.slot(), branch, position).isBeyond(crashedAt)) {
        crashedAt = null;
        update(info.run(), all -> all.filter(each -> each.location().branch() != branch));
      }
    }

    /** The thread parks or ends. */
    public void leave() {
      table.leave(row);
      row = ExecutionTable.NO_ROW;
    }
  }
}
