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
public final class Rehearsals {
  /** How many journals are gone through at once. */
  private static final int MAX_AT_ONCE = 100;

  /** How many answers are kept until the question is complete that they belong to. */
  private static final int MAX_KEPT = 10_000;

  /** After so long without a question, what is left of the last one is forgotten. */
  private static final long KEEP_MS = 10_000;

  /** How long a thread may take to get through a journal, before it is given up. */
  private static final long PATIENCE_NANOS = 5_000_000_000L;

  /** More ids than this are not remembered: they are computed, and hardly asked for. */
  private static final int MAX_IDS = 10_000;

  /** Hears where workflow code comes to a changed place. */
  @FunctionalInterface
  public interface ChangeListener {
    /** The code goes on in this version, 0 for as it was before. */
    void came(String changeId, int version);
  }

  private record Key(String changeId, long run) {}

  private final RunServices services;
  private final SleepingRuns sleeping;

  /** Not the node's: a run that could not go on is not in its way yet. */
  private final Watchdog watchdog;

  // Guarded by this.
  private final Map<Key, Rehearsal> begun = new LinkedHashMap<>(16, 0.75f, true);
  private int underWay;
  private long askedNanos;
  private boolean sweeping;

  Rehearsals(RunServices services, SleepingRuns sleeping) {
    this.services = services;
    this.sleeping = sleeping;
    watchdog = new Watchdog(services.with(services.changes()), List.of());
    watchdog.reportDivergences(report -> {});
  }

  /** Which changed places any code has come to on this node. */
  static final class KnownChanges implements ChangeListener {
    private final Set<String> ids = ConcurrentHashMap.newKeySet();

    @Override
    public void came(String changeId, int version) {
      if (!ids.contains(changeId) && ids.size() < MAX_IDS) {
        ids.add(changeId);
      }
    }

    boolean has(String changeId) {
      return ids.contains(changeId);
    }
  }

  /** One run's code, and where it has come to. */
  private final class Rehearsal implements ChangeListener {
    private final String changeId;
    private final long sinceNanos = services.runtime().nanoTime();
    private final @Nullable RunHost host;
    private volatile boolean changed;
    private volatile boolean unchanged;
    private @Nullable ChangedWay way;

    Rehearsal(RunInfo info, String changeId) {
      this.changeId = changeId;
      RunServices heard = services.with(this);
      RunHead head = services.reader().headOrNull(info.slot(), info.run());
      host = head == null ? null : new RunHost(heard, info, head, new RunCode(heard, info), Ownership.PASSIVE, sleeping, watchdog);
    }

    @Override
    public void came(String id, int version) {
      services.changes().came(id, version);
      // Branches have threads of their own.
      if (id.equals(changeId) && version > 0) {
        changed = true;
      } else if (id.equals(changeId)) {
        unchanged = true;
      }
    }

    /** What has come of it, null if that is still to be seen. */
    @Nullable ChangedWay look() {
      if (way == null) {
        Boolean through = host == null ? Boolean.FALSE : host.isThroughJournal();
        if (through == null && services.runtime().nanoTime() - sinceNanos > PATIENCE_NANOS) {
          through = false;
        }
        if (through != null) {
          end();
          way = new ChangedWay(changed, unchanged, through);
        }
      }
      return way;
    }

    void stop(boolean abandon) {
      if (way == null && host != null) {
        host.stop(abandon);
      }
    }

    void end() {
      if (way == null) {
        underWay--;
        if (host != null) {
          host.removed();
        }
      }
    }
  }

  /** Which way a run goes; null if that is not known yet, and to be asked again. */
  synchronized @Nullable ChangedWay way(RunInfo info, String changeId) {
    askedNanos = services.runtime().nanoTime();
    Key key = new Key(changeId, info.run());
    Rehearsal known = begun.get(key);
    if (known == null) {
      if (underWay == MAX_AT_ONCE) {
        begun.values().forEach(Rehearsal::look);
        if (underWay == MAX_AT_ONCE) {
          return null;
        }
      }
      known = new Rehearsal(info, changeId);
      underWay++;
      begun.put(key, known);
      if (known.host != null) {
        known.host.rehearse();
      }
      trim();
    }
    return known.look();
  }

  private void trim() {
    if (begun.size() > MAX_KEPT) {
      Iterator<Rehearsal> eldest = begun.values().iterator();
      eldest.next().end();
      eldest.remove();
    }
    if (!sweeping) {
      sweeping = true;
      services.runtime().pulse(KEEP_MS, this::sweep);
    }
  }

  private synchronized void sweep() {
    sweeping = !begun.isEmpty() && services.runtime().nanoTime() - askedNanos < KEEP_MS * 1_000_000;
    if (sweeping) {
      services.runtime().pulse(KEEP_MS, this::sweep);
    } else {
      clear();
    }
  }

  /** The question is answered: the next one finds out anew. */
  synchronized void forget(long run, String changeId) {
    Rehearsal over = begun.remove(new Key(changeId, run));
    if (over != null) {
      over.end();
    }
  }

  /** Ends all of them. */
  synchronized void clear() {
    begun.values().forEach(Rehearsal::end);
    begun.clear();
  }

  /** The node goes down; see {@link RunHost#stop}. */
  synchronized void stop(boolean abandon) {
    begun.values().forEach(each -> each.stop(abandon));
    begun.clear();
  }
}
