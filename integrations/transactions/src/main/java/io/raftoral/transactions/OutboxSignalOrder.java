package io.raftoral.transactions;

import io.raftoral.workflow.internal.client.ProtocolRecovery;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The order in which the outbox has sent one workflow's signals. Dispatchers keep sending after a
 * restore, so later signals can reach the held run before the lost ones are resent.
 */
final class OutboxSignalOrder {
  /** By request ID, whether the signal may be moved. */
  private final Map<String, Boolean> signals = new LinkedHashMap<>();

  /** Appends a signal. One that was sent before the backup keeps its position in the inbox. */
  void add(List<String> requestIds, boolean sentAfterBackup) {
    requestIds.forEach(id -> signals.putIfAbsent(id, sentAfterBackup));
  }

  /** Returns the first pending signal that has overtaken another, and all later ones. */
  List<String> findMisplaced(ProtocolRecovery recovery, String workflowId) {
    Map<String, Long> sequences =
        signals.size() > 1 ? recovery.pendingSequences(workflowId) : Map.of();
    List<String> misplaced = new ArrayList<>();
    long highest = 0;
    for (var signal : signals.entrySet()) {
      Long sequence = sequences.get(signal.getKey());
      if (sequence != null) {
        if (!misplaced.isEmpty() || (sequence < highest && signal.getValue())) {
          misplaced.add(signal.getKey());
        }
        highest = Math.max(highest, sequence);
      }
    }
    return misplaced;
  }
}
