package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.workflow.engine.operation.RunCode;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.replica.RunServices;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which way open runs go at a changed place of their code. The journal tells that of those alone that take the new way: a run
 * that goes on as before has nothing recorded there, no more than one that has yet to come to the place. Only the code knows where that
 * is. So it goes through the run's journal once more, on a thread of its own that never acts, whether the run sleeps or not.
 *
 * <p>Nothing of this is kept, neither in the state nor for runs that nobody asks about. Any thread.
 */
public final class VersionProbe {
  /** How many journals are gone through at once. */
  private static final int MAX_CONCURRENT_REPLAYS = 100;

  /** How many answers are kept until the question is complete that they belong to. */
  private static final int MAX_CACHED_RESULTS = 10_000;

  /** After so long without a question, what is left of the last one is forgotten. */
  private static final long CACHE_IDLE_MS = 10_000;

  /** How long a thread may take to get through a journal, before it is given up. */
  private static final long REPLAY_TIMEOUT_NANOS = 5_000_000_000L;

  /** More ids than this are not remembered: they are computed, and hardly asked for. */
  private static final int MAX_CHANGE_IDS = 10_000;

  /** Hears where workflow code comes to a changed place. */
  @FunctionalInterface
  public interface ChangeListener {
    /** The code goes on in this version, 0 for as it was before. */
    void onChangeReached(String changeId, int version);
  }

  private record Key(String changeId, long run) {}

  private final RunServices services;
  private final SleepingRuns sleeping;

  /** Not the node's: a run that could not go on is not in its way yet. */
  private final Watchdog watchdog;

  // Guarded by this.
  private final Map<Key, ProbeReplay> replays = new LinkedHashMap<>(16, 0.75f, true);
  private int replaysInFlight;
  private long lastRequestNanos;
  private boolean sweeping;

  VersionProbe(RunServices services, SleepingRuns sleeping) {
    this.services = services;
    this.sleeping = sleeping;
    watchdog = new Watchdog(services.withOnlyListener(services.changeListener()), List.of());
    watchdog.setDivergenceReporter(report -> {});
  }

  /** Which changed places any code has come to on this node. */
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

  /** One run's code, and where it has come to. */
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
      host = head == null ? null : new RunHost(probeServices, info, head, new RunCode(probeServices, info), Ownership.PASSIVE, sleeping, watchdog);
    }

    @Override
    public void onChangeReached(String id, int version) {
      services.changeListener().onChangeReached(id, version);
      // Branches have threads of their own.
      if (id.equals(changeId) && version > 0) {
        changed = true;
      } else if (id.equals(changeId)) {
        unchanged = true;
      }
    }

    /** What has come of it, null if that is still to be seen. */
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

  /** Which way a run goes; null if that is not known yet, and to be asked again. */
  synchronized @Nullable ChangePath probe(RunInfo info, String changeId) {
    lastRequestNanos = services.runtime().nanoTime();
    Key key = new Key(changeId, info.run());
    ProbeReplay known = replays.get(key);
    if (known == null) {
      if (replaysInFlight == MAX_CONCURRENT_REPLAYS) {
        replays.values().forEach(ProbeReplay::pollResult);
        if (replaysInFlight == MAX_CONCURRENT_REPLAYS) {
          return null;
        }
      }
      known = new ProbeReplay(info, changeId);
      replaysInFlight++;
      replays.put(key, known);
      if (known.host != null) {
        known.host.startProbe();
      }
      trim();
    }
    return known.pollResult();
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
    sweeping = !replays.isEmpty() && services.runtime().nanoTime() - lastRequestNanos < CACHE_IDLE_MS * 1_000_000;
    if (sweeping) {
      services.runtime().schedulePoll(CACHE_IDLE_MS, this::sweep);
    } else {
      clear();
    }
  }

  /** The question is answered: the next one finds out anew. */
  synchronized void invalidate(long run, String changeId) {
    ProbeReplay over = replays.remove(new Key(changeId, run));
    if (over != null) {
      over.end();
    }
  }

  /** Ends all of them. */
  synchronized void clear() {
    replays.values().forEach(ProbeReplay::end);
    replays.clear();
  }

  /** The node goes down; see {@link RunHost#stop}. */
  synchronized void stop(boolean abandon) {
    replays.values().forEach(each -> each.stop(abandon));
    replays.clear();
  }
}
