package io.raftoral.workflow.internal.engine.request;

import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Request;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Refuses responses to the completions of earlier runs. A completion is a result that a run awaits
 * from an external system, which sends it as a signal identified by a {@link CompletionToken}. A
 * later run of the same workflow ID would never receive that response. Run numbers only grow, so a
 * node whose state lags refuses no valid response.
 */
final class StaleCompletions {
  private StaleCompletions() {}

  static void check(StateReader reader, RunInfo current, Request.Signal signal) {
    UUID id = CompletionToken.idOf(signal.name());
    if (id != null
        && isOfEarlierRun(id, current)
        && !reader.request(current, signal.requestId()).known()
        && !isKeptByRestart(reader, current, id)) {
      throw new RefusedException(
          RefusedException.Code.RUN_ENDED,
          "the response was not delivered: the run that created the completion has ended, and workflow \""
              + current.workflowId()
              + "\" has since continued as new, been restarted or been started again");
    }
  }

  /**
   * Binds a response to the run that {@link #check} saw, because another run may replace that one
   * before the command is applied. The response must then be checked again.
   */
  static long targetRun(@Nullable RunInfo checked, Request.Signal signal) {
    if (!isBoundToCheckedRun(signal)) {
      return signal.run();
    }
    return checked == null ? Long.MAX_VALUE : checked.run();
  }

  static boolean isBoundToCheckedRun(Request.Command request) {
    return request instanceof Request.Signal signal
        && signal.run() == Request.Command.ANY_RUN
        && CompletionToken.isResponse(signal.name());
  }

  private static boolean isOfEarlierRun(UUID id, RunInfo current) {
    long run = CompletionToken.runOf(id);
    return run == 0 ? RecordedRule.RUN_IN_TOKENS.isIn(current.format()) : run < current.run();
  }

  /** Whether the run was restarted with a copy of the journal entry that created the completion. */
  private static boolean isKeptByRestart(StateReader reader, RunInfo current, UUID id) {
    if (!current.lineage().isRestart()) {
      return false;
    }
    Outcome created = new Outcome.UuidDrawn(id);
    byte[] cursor = {};
    do {
      StateReader.JournalPage page = reader.journalPage(current, cursor, HistoryPage.MAX_PAGE_SIZE);
      if (page.entries().stream().anyMatch(each -> created.equals(each.entry().outcome()))) {
        return true;
      }
      cursor = page.next();
    } while (cursor.length > 0);
    return false;
  }
}
