package io.raftoral.transactions;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.workflow.HistoryDetails;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.support.HistoryFacts;
import java.util.Map;
import java.util.function.BiConsumer;

/** Reads the side effect attempts in a run's journal. */
final class RecordedAttempts {
  private RecordedAttempts() {}

  /** Passes each attempt whose key is known, and whether it succeeded, to {@code action}. */
  static void forEach(
      RaftoralClient client, String id, long run, BiConsumer<HistoryEntry, Boolean> action) {
    String token = run + ".";
    do {
      HistoryDetails details = client.historyDetails(id, token, HistoryPage.MAX_PAGE_SIZE);
      Map<String, RestartFacts> pageFacts =
          details instanceof HistoryFacts page ? page.restartFacts() : Map.of();
      for (HistoryEntry entry : details.page().entries()) {
        if (!entry.key().isEmpty()) {
          RestartFacts facts =
              HistoryFacts.of(entry.branch() + entry.position(), entry.value(), pageFacts);
          action.accept(entry, HistoryFacts.isSuccess(facts));
        }
      }
      token = details.page().nextPageToken();
    } while (!token.isEmpty());
  }
}
