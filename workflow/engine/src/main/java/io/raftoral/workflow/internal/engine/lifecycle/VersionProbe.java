package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.workflow.internal.engine.oldruns.OldRuns;
import io.raftoral.workflow.internal.engine.operation.RunCode;
import io.raftoral.workflow.internal.engine.replica.ChangeListener;
import io.raftoral.workflow.internal.engine.replica.RunHost;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.replica.Watchdog;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Determines which path open runs take at a {@code changed} call by replaying their journals.
 *
 * <p>The journal records only the new path. A run on the old path has no entry for the call, just
 * like a run that has not reached it, and only the code knows where the call is. A probe therefore
 * replays the run, sleeping or not, in a separate replica that never becomes active.
 *
 * <p>Results are cached briefly and only for requested runs; they are not part of the replicated
 * state. Thread-safe.
 */
public final class VersionProbe {
  /** The maximum number of concurrent replays. */
  private static final int MAX_CONCURRENT_REPLAYS = 100;

  /** The maximum number of results cached for searches that are still in progress. */
  private static final int MAX_CACHED_RESULTS = 10_000;

  /** Cached results are discarded after this long without a request. */
  private static final long CACHE_IDLE_MS = 10_000;

  /** A replay that takes longer than this is abandoned. */
  private static final long REPLAY_TIMEOUT_NANOS = 5_000_000_000L;

  /**
   * The maximum number of change IDs remembered. Only code that computes its IDs exceeds this
   * limit, and such IDs are rarely searched for.
   */
  private static final int MAX_CHANGE_IDS = 10_000;

  private record Key(String changeId, long run) {}

  private final RunServices services;
  private final SleepingRuns sleeping;

  /** Separate from the node's watchdog, so that a blocked probe does not count as a blocked run. */
  private final Watchdog watchdog;

  // Guarded by this.
  private final Map<Key, ProbeReplay> replays = new LinkedHashMap<>(16, 0.75f, true);
  private int replaysInFlight;
  private long lastRequestNanos;
  private boolean sweeping;

  VersionProbe(RunServices services, SleepingRuns sleeping) {
    this.services = services;
    this.sleeping = sleeping;
    watchdog = Watchdog.silent(services);
  }

  /** The change IDs that any workflow code has reached on this node. */
  static final class KnownChanges implements ChangeListener {
    private final Set<String> ids = ConcurrentHashMap.newKeySet();

    @Override
    public void onChangeReached(String changeId, int version) {
      if (!ids.contains(changeId) && ids.size() < MAX_CHANGE_IDS) {
        ids.add(changeId);
      }
    }

    boolean has(String changeId) {
      return ids.contains(changeId);
    }
  }

  /** One replay of a run, and the paths it has taken at one change ID. */
  private final class ProbeReplay implements ChangeListener {
    private final String changeId;
    private final long sinceNanos = services.runtime().nanoTime();
    private final @Nullable RunHost host;
    private volatile boolean changed;
    private volatile boolean unchanged;
    private @Nullable ChangePath result;

    ProbeReplay(RunInfo info, String changeId) {
      this.changeId = changeId;
      RunServices probeServices = services.withOnlyListener(this);
      RunHead head = services.reader().headOrNull(info.slot(), info.run());
      host =
          head == null
              ? null
              : new RunHost(
                  probeServices,
                  info,
                  head,
                  new RunCode(probeServices, OldRuns.SUPPORT, info),
                  Epoch.NONE,
                  sleeping,
                  watchdog);
    }

    @Override
    public void onChangeReached(String id, int version) {
      services.changeListener().onChangeReached(id, version);
      // Branches call this concurrently, so each flag is only ever set.
      if (id.equals(changeId) && version > 0) {
        changed = true;
      } else if (id.equals(changeId)) {
        unchanged = true;
      }
    }

    /**
     * Returns the result, or null while the replay is in progress. Ends the replay once it
     * completes or times out.
     */
    @Nullable ChangePath pollResult() {
      if (result == null) {
        Boolean replayed = host == null ? Boolean.FALSE : host.isReplayComplete();
        if (replayed == null && services.runtime().nanoTime() - sinceNanos > REPLAY_TIMEOUT_NANOS) {
          replayed = false;
        }
        if (replayed != null) {
          end();
          result = new ChangePath(changed, unchanged, replayed);
        }
      }
      return result;
    }

    void stop(boolean abandon) {
      if (result == null && host != null) {
        host.stop(abandon);
      }
    }

    void end() {
      if (result == null) {
        replaysInFlight--;
        if (host != null) {
          host.closeAndDiscard();
        }
      }
    }
  }

  /**
   * Returns which path a run takes, starting a replay if necessary. Returns null if the caller must
   * retry.
   */
  synchronized @Nullable ChangePath probe(RunInfo info, String changeId) {
    lastRequestNanos = services.runtime().nanoTime();
    Key key = new Key(changeId, info.run());
    ProbeReplay replay = replays.get(key);
    if (replay == null) {
      if (replaysInFlight == MAX_CONCURRENT_REPLAYS) {
        replays.values().forEach(ProbeReplay::pollResult);
        if (replaysInFlight == MAX_CONCURRENT_REPLAYS) {
          return null;
        }
      }
      replay = new ProbeReplay(info, changeId);
      replaysInFlight++;
      replays.put(key, replay);
      if (replay.host != null) {
        replay.host.startProbe();
      }
      trim();
    }
    return replay.pollResult();
  }

  private void trim() {
    if (replays.size() > MAX_CACHED_RESULTS) {
      Iterator<ProbeReplay> eldest = replays.values().iterator();
      eldest.next().end();
      eldest.remove();
    }
    if (!sweeping) {
      sweeping = true;
      services.runtime().schedulePoll(CACHE_IDLE_MS, this::sweep);
    }
  }

  private synchronized void sweep() {
    sweeping =
        !replays.isEmpty()
            && services.runtime().nanoTime() - lastRequestNanos < CACHE_IDLE_MS * 1_000_000;
    if (sweeping) {
      services.runtime().schedulePoll(CACHE_IDLE_MS, this::sweep);
    } else {
      clear();
    }
  }

  /**
   * Discards a result after its search has completed, so that the next search replays the run
   * again.
   */
  synchronized void invalidate(long run, String changeId) {
    ProbeReplay removedReplay = replays.remove(new Key(changeId, run));
    if (removedReplay != null) {
      removedReplay.end();
    }
  }

  /** Ends all replays and discards their results. */
  synchronized void clear() {
    replays.values().forEach(ProbeReplay::end);
    replays.clear();
  }

  /** Stops all replays because the node is shutting down; see {@link RunHost#stop}. */
  synchronized void stop(boolean abandon) {
    replays.values().forEach(each -> each.stop(abandon));
    replays.clear();
  }
}
