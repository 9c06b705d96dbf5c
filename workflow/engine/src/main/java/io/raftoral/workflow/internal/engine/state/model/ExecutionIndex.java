package io.raftoral.workflow.internal.engine.state.model;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Execution records in memory, by ID and by branch. Not thread-safe. */
public final class ExecutionIndex {
  private final Map<String, ExecutionRecord> byId = new TreeMap<>();
  private final Map<Long, Map<BranchPath, ExecutionRecord>> byRun = new HashMap<>();

  /** Adds or updates a record. Its branch must have no other one. */
  public void put(ExecutionRecord record) {
    byId.put(record.id(), record);
    byRun.computeIfAbsent(record.run().run(), _ -> new TreeMap<>()).put(record.branch(), record);
  }

  /** Removes a record, if it exists. */
  public void remove(String id) {
    ExecutionRecord record = byId.remove(id);
    if (record != null) {
      byRun.computeIfPresent(
          record.run().run(),
          (_, branches) -> {
            branches.remove(record.branch());
            return branches.isEmpty() ? null : branches;
          });
    }
  }

  public void replaceAll(List<ExecutionRecord> records) {
    byId.clear();
    byRun.clear();
    records.forEach(this::put);
  }

  public @Nullable ExecutionRecord find(String id) {
    return byId.get(id);
  }

  public @Nullable ExecutionRecord find(long run, BranchPath branch) {
    return byRun.getOrDefault(run, Map.of()).get(branch);
  }

  /** Returns a copy of a run's records, ordered by branch. */
  public List<ExecutionRecord> ofRun(long run) {
    return List.copyOf(byRun.getOrDefault(run, Map.of()).values());
  }

  /** Returns a copy of all records, ordered by ID. */
  public List<ExecutionRecord> all() {
    return List.copyOf(byId.values());
  }

  public int size() {
    return byId.size();
  }
}
