package io.raftoral.workflow.internal.engine.owners;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.v1.ClientProto.EffectReport;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds side effects that fail on this node while they succeed on its peers.
 *
 * <p>A <em>streak</em> consists of the first attempts that have started since one last succeeded in
 * time. It is compared with the peers' attempts during the same period, so an outage that affects
 * every node blames none. A run counts once, so neither does a poison run. Thread-safe.
 */
public final class EffectStats {
  static final int MAX_EFFECTS = 128;
  private static final int MAX_NAME_LENGTH = 200;
  private static final int STREAK_RUNS = 5;
  private static final long STREAK_MS = 5_000;
  private static final int MIN_PEER_ATTEMPTS = 10;
  private static final double MIN_PEER_SUCCESS = 0.9;
  private static final int OVERDUE_FACTOR = 10;
  private static final long MIN_OVERDUE_MS = 2_000;
  private static final int MEAN_WEIGHT = 8;
  private static final int SLOWEST_WEIGHT = 32;

  /** An effect without attempts is forgotten after this time. */
  private static final long IDLE_MS = 25_000;

  private final ShortLock lock = ShortLock.inner();
  private final long self;
  private final LongSupplier nanoTime;

  @GuardedBy("lock")
  private final Map<String, Effect> effects = new LinkedHashMap<>();

  @GuardedBy("lock")
  private final Map<Long, Map<String, EffectReport>> peers = new HashMap<>();

  /** The state of one effect. Guarded by the lock. */
  private static final class Effect {
    final EffectReport.Builder report = EffectReport.newBuilder();

    /** The streak's oldest attempts, by run. */
    final Map<Long, Attempt> streak = new HashMap<>();

    long streakStartMs;
    long lastActiveMs;
    long peersStarted;
    long peersSucceeded;
    long overdueMs = MIN_OVERDUE_MS;

    /** The longest duration of an attempt, which decays with each later one; -1 before any. */
    long slowestMs = -1;

    /** Whether the peers were succeeding when the streak's latest attempt started. */
    boolean peersSucceed;

    boolean isFailing(long nowMs) {
      return streak.size() == STREAK_RUNS
          && streak.values().stream()
              .allMatch(each -> each.ended || nowMs - each.startMs > overdueMs);
    }

    void extendStreak(Attempt attempt) {
      boolean comparable =
          attempt.startMs - streakStartMs >= STREAK_MS && peersStarted >= MIN_PEER_ATTEMPTS;
      peersSucceed =
          !streak.isEmpty() && comparable && peersSucceeded >= MIN_PEER_SUCCESS * peersStarted;
      // Starting over finds a node that stays broken after a general outage.
      if (streak.isEmpty() || comparable && !peersSucceed) {
        streakStartMs = attempt.startMs;
        peersStarted = 0;
        peersSucceeded = 0;
      }
      if (streak.size() < STREAK_RUNS) {
        streak.putIfAbsent(attempt.run, attempt);
      }
    }
  }

  private enum Ending {
    SUCCEEDED,
    FAILED,
    IGNORED
  }

  /** An attempt in flight. Only the first outcome that is recorded counts. */
  public final class Attempt {
    private final Effect effect;
    private final long run;
    private final boolean first;
    private final long startMs = nowMs();
    private boolean ended;

    private Attempt(Effect effect, long run, boolean first) {
      this.effect = effect;
      this.run = run;
      this.first = first;
    }

    public void succeeded() {
      end(Ending.SUCCEEDED);
    }

    public void failed() {
      end(Ending.FAILED);
    }

    /** Ends an attempt that says nothing about this node, such as a cancelled one. */
    public void ignore() {
      end(Ending.IGNORED);
    }

    private void end(Ending ending) {
      lock.lock();
      try {
        if (ended) {
          return;
        }
        ended = true;
        effect.lastActiveMs = nowMs();
        EffectReport.Builder report = effect.report;
        if (ending != Ending.IGNORED) {
          report.setLastFailed(ending == Ending.FAILED);
          effect.slowestMs =
              Math.max(
                  effect.lastActiveMs - startMs,
                  effect.slowestMs - Math.ceilDiv(effect.slowestMs, SLOWEST_WEIGHT));
        }
        if (first && ending == Ending.IGNORED) {
          report.setStarted(report.getStarted() - 1);
          effect.streak.remove(run, this);
        } else if (first && ending == Ending.SUCCEEDED) {
          long tookMs = effect.lastActiveMs - startMs;
          report.setSucceeded(report.getSucceeded() + 1);
          long weight = Math.min(MEAN_WEIGHT, report.getSucceeded());
          report.setMeanMs(report.getMeanMs() + (tookMs - report.getMeanMs()) / weight);
          if (tookMs <= effect.overdueMs) {
            effect.streak.clear();
          }
        }
      } finally {
        lock.unlock();
      }
    }
  }

  EffectStats(long self, LongSupplier nanoTime) {
    this.self = self;
    this.nanoTime = nanoTime;
  }

  /**
   * Records that this node starts an attempt. Effects beyond {@link #MAX_EFFECTS} are not tracked.
   *
   * @param name the effect's name, as shown to operators
   * @param first whether this is the call's first attempt
   */
  public Attempt begin(String name, long run, boolean first) {
    lock.lock();
    try {
      Effect effect = effects.get(name);
      if (effect == null) {
        effect = new Effect();
        effect.report.setEffect(name);
        if (effects.size() == MAX_EFFECTS) {
          // Names that are computed for one call must not keep the others out.
          effects.values().stream()
              .filter(each -> each.report.getStarted() <= 1)
              .findFirst()
              .ifPresent(effects.values()::remove);
        }
        if (effects.size() < MAX_EFFECTS && name.length() <= MAX_NAME_LENGTH) {
          effects.put(name, effect);
        }
      }
      Attempt attempt = new Attempt(effect, run, first);
      effect.lastActiveMs = attempt.startMs;
      if (first) {
        effect.report.setStarted(effect.report.getStarted() + 1);
        effect.extendStreak(attempt);
      }
      return attempt;
    } finally {
      lock.unlock();
    }
  }

  /** Whether the latest attempt of an effect failed, on this node or as reported by a peer. */
  public boolean lastAttemptFailed(long node, String name) {
    lock.lock();
    try {
      Effect local = node == self ? effects.get(name) : null;
      return (local == null ? reportOf(node, name) : local.report).getLastFailed();
    } finally {
      lock.unlock();
    }
  }

  /** Returns how long the slowest recent attempts of an effect took here; -1 if it is unknown. */
  public long slowestRecentMs(String name) {
    lock.lock();
    try {
      Effect effect = effects.get(name);
      return effect == null ? -1 : effect.slowestMs;
    } finally {
      lock.unlock();
    }
  }

  /** Whether this node has statistics for an effect. It forgets those of idle effects. */
  public boolean isTracked(String name) {
    lock.lock();
    try {
      return effects.containsKey(name);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the reports for the peers, and forgets idle effects. */
  List<EffectReport> reports() {
    lock.lock();
    try {
      long nowMs = nowMs();
      effects.values().removeIf(effect -> nowMs - effect.lastActiveMs > IDLE_MS);
      return effects.values().stream()
          .map(effect -> effect.report.setFailing(effect.isFailing(nowMs)).build())
          .toList();
    } finally {
      lock.unlock();
    }
  }

  /** Replaces the reports of a peer. */
  void onPeerReports(long node, List<EffectReport> reports) {
    Map<String, EffectReport> byName = new HashMap<>();
    reports.forEach(report -> byName.put(report.getEffect(), report));
    lock.lock();
    try {
      Map<String, EffectReport> previous = peers.put(node, byName);
      for (EffectReport report : reports) {
        Effect effect = effects.get(report.getEffect());
        EffectReport before = previous == null ? null : previous.get(report.getEffect());
        if (effect != null && before != null && report.getSucceeded() >= before.getSucceeded()) {
          effect.peersStarted += report.getStarted() - before.getStarted();
          effect.peersSucceeded += report.getSucceeded() - before.getSucceeded();
          effect.overdueMs = MIN_OVERDUE_MS;
          for (long peer : peers.keySet()) {
            effect.overdueMs =
                Math.max(
                    effect.overdueMs,
                    OVERDUE_FACTOR * reportOf(peer, report.getEffect()).getMeanMs());
          }
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Returns the name of an effect that fails only on this node; null if there is none. */
  @Nullable String failingOnlyHere() {
    lock.lock();
    try {
      for (Effect effect : effects.values()) {
        boolean onlyHere = effect.peersSucceed && effect.isFailing(nowMs());
        for (long peer : peers.keySet()) {
          onlyHere &= !reportOf(peer, effect.report.getEffect()).getFailing();
        }
        if (onlyHere) {
          return effect.report.getEffect();
        }
      }
      return null;
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private EffectReport reportOf(long node, String name) {
    return peers.getOrDefault(node, Map.of()).getOrDefault(name, EffectReport.getDefaultInstance());
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
  }
}
