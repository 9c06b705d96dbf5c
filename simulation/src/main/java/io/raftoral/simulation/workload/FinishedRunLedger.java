package io.raftoral.simulation.workload;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.simulation.workload.ProgramCheck.Finished;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records how each run ended, as seen by the first node to apply its end, because retention may
 * delete a run before its client reads the result. Also checks that no run is deleted early.
 *
 * <p>It observes the writes to the nodes' state stores.
 */
final class FinishedRunLedger {
  /** The end of a workflow. */
  record Ending(RunEnd end, Finished run) {}

  private final Report report;
  private final long retentionMs;
  private final Map<Long, Long> endedMs = new HashMap<>();
  private final Map<Long, Long> createdMs = new HashMap<>();
  private final Map<Long, Integer> journalFormats = new HashMap<>();
  private final Map<Long, Boolean> removed = new HashMap<>();
  private final Map<Long, String> ids = new HashMap<>();
  private final Map<String, Long> newestRunById = new HashMap<>();
  private final TreeMap<String, List<Ending>> endings = new TreeMap<>();
  private final Set<Long> successorRuns = new HashSet<>();
  private final List<Long> newlyEndedRuns = new ArrayList<>();
  private long clockMs;
  private long appliedIndex;

  /** Creates an empty ledger. A retention of 0 keeps finished runs forever. */
  FinishedRunLedger(Report report, long retentionMs) {
    this.report = report;
    this.retentionMs = retentionMs;
  }

  /** Whether runs are removed some time after their end. */
  boolean hasRetention() {
    return retentionMs > 0;
  }

  /** Whether a run's retention period had passed when a later run was created. */
  boolean expiredBefore(long run, long laterRun) {
    return hasRetention()
        && endedMs.getOrDefault(run, Long.MAX_VALUE)
            <= createdMs.getOrDefault(laterRun, 0L) - retentionMs;
  }

  /** A node is about to apply entries. */
  void applying(List<Committed> entries) {
    for (Committed entry : entries) {
      if (entry.index() > appliedIndex && entry instanceof Committed.Commands commands) {
        for (byte[] command : commands.commands()) {
          clockMs = Math.max(clockMs, RandomWorkflows.command(command).getTimeMs());
        }
      }
    }
  }

  /** A node has written or removed a record. */
  void written(int node, StateKey key, byte @Nullable [] before, byte @Nullable [] value) {
    if (key.isId()) {
      if (value != null) {
        ids.put(run(value), key.workflowId());
        createdMs.putIfAbsent(run(value), clockMs);
        newestRunById.merge(key.workflowId(), run(value), Math::max);
      } else if (before != null
          && endedMs.getOrDefault(run(before), Long.MAX_VALUE) > clockMs - retentionMs) {
        reportEarlyDeletion(node, "the id " + key.workflowId() + " of run " + run(before));
      }
    } else if (key.isRunInfo() && value != null) {
      // A restart keeps the rules of the journal that it copies.
      journalFormats.put(
          key.run(), RecordCodec.decodeInfo(key.run(), value).rules().journalFormat());
    } else if (key.isRunHead()) {
      if (value != null) {
        RunHead head = RecordCodec.head(value);
        if (head.status().ended() && endedMs.putIfAbsent(key.run(), head.endedMs()) == null) {
          newlyEndedRuns.add(key.run());
        }
      } else if (removed.putIfAbsent(key.run(), true) == null
          && endedMs.getOrDefault(key.run(), Long.MAX_VALUE) > clockMs - retentionMs) {
        reportEarlyDeletion(
            node, "run " + key.run() + ", which ended at " + endedMs.get(key.run()));
      }
    }
  }

  private static long run(byte[] value) {
    return ByteBuffer.wrap(value).getLong();
  }

  private void reportEarlyDeletion(int node, String what) {
    report.violated(
        Invariant.I9_JOURNAL,
        node,
        "runs to be kept until " + retentionMs + " ms after their end",
        "removed at " + clockMs + ": " + what);
  }

  /** Records the runs that these entries have ended, if no other node has applied them yet. */
  void applied(List<Committed> entries, WorkflowEngine engine) {
    appliedIndex = Math.max(appliedIndex, entries.getLast().index());
    for (long run : newlyEndedRuns) {
      String id = Objects.requireNonNull(ids.get(run));
      RunEnd end = engine.waits().awaitEnd(id).getNow(null);
      if (end != null && end.run() == run) {
        endings
            .computeIfAbsent(id, any -> new ArrayList<>())
            .add(new Ending(end, finished(engine, end)));
        if (Objects.requireNonNull(engine.views().describe(id)).previous() != 0) {
          successorRuns.add(run);
        }
      }
    }
    newlyEndedRuns.clear();
  }

  /** Reads the newest run of an ID, whose end this node has applied. */
  Finished finished(WorkflowEngine engine, RunEnd end) {
    String id = end.workflowId();
    RunDescription run = Objects.requireNonNull(engine.views().describe(id));
    List<HistoryEntry> journal = new ArrayList<>();
    String token = "";
    do {
      HistoryPage page = Objects.requireNonNull(engine.views().history(id, token));
      journal.addAll(page.entries());
      token = page.nextPageToken();
    } while (!token.isEmpty());
    String input = run.input().substring(1, run.input().length() - 1);
    return new Finished(run.summary(), input, journal, journalFormats.getOrDefault(end.run(), 0));
  }

  /** Returns the latest end of a workflow with this ID, or null. */
  @Nullable Ending newest(String id) {
    List<Ending> endingsOfId = endings.get(id);
    return endingsOfId == null ? null : endingsOfId.getLast();
  }

  /** The newest run of an id that has begun on any node, 0 if none has. */
  long newestBegun(String id) {
    return newestRunById.getOrDefault(id, 0L);
  }

  /**
   * Whether a finished run was created by a start request, and not by a restart or continue-as-new.
   */
  boolean wasStarted(String id, long run) {
    return !successorRuns.contains(run)
        && endings.getOrDefault(id, List.of()).stream()
            .anyMatch(ending -> ending.end().run() == run);
  }

  /** Whether a run was removed from any node. */
  boolean isRemoved(long run) {
    return removed.containsKey(run);
  }

  /** Returns the ends of all workflows with this ID prefix. */
  List<Ending> beginningWith(String prefix) {
    return endings.subMap(prefix, prefix + Character.MAX_VALUE).values().stream()
        .flatMap(List::stream)
        .toList();
  }
}
