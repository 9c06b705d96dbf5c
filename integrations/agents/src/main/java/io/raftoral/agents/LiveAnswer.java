package io.raftoral.agents;

import io.raftoral.workflow.EffectProgress;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Publishes a streaming response for {@link AnswerStream}, as the side effect's progress. Progress
 * is replicated several times per second, and discarded when the response is recorded. Each report
 * holds only the tail of a long response.
 */
final class LiveAnswer implements Consumer<String> {
  /** In JSON a character has up to three bytes, and descriptions show 4 KiB of a report. */
  static final int MAX_CHARS = 1_200;

  private final EffectProgress progress;

  /** Unique per execution, so that readers detect a repeated call. */
  private final String call = UUID.randomUUID().toString();

  // Guarded by this.
  private final StringBuilder end = new StringBuilder();
  private long from;

  /**
   * A progress report.
   *
   * @param call the ID of the model call
   * @param from the offset of {@code text} in the response
   */
  record Part(String call, long from, String text) {}

  LiveAnswer(EffectProgress progress) {
    this.progress = progress;
  }

  @Override
  public synchronized void accept(String more) {
    if (more.isEmpty()) {
      return;
    }
    end.append(more);
    int gone = end.length() - MAX_CHARS;
    if (gone > 0) {
      gone += Character.isLowSurrogate(end.charAt(gone)) ? 1 : 0;
      end.delete(0, gone);
      from += gone;
    }
    // Hold back an incomplete surrogate pair.
    int whole = end.length() - (Character.isHighSurrogate(end.charAt(end.length() - 1)) ? 1 : 0);
    progress.report(new Part(call, from, end.substring(0, whole)));
  }
}
