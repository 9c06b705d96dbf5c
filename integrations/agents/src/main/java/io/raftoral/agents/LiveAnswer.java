package io.raftoral.agents;

import io.raftoral.workflow.EffectProgress;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * What a model has said of an answer that is under way, for those who {@linkplain AnswerStream follow} it on any node. Reported as the
 * progress of the side effect: replicated some times a second, and gone when the whole answer is recorded. Reports have the end of a long
 * answer alone, so that they stay short.
 */
final class LiveAnswer implements Consumer<String> {
  /** In JSON a character has up to three bytes, and descriptions show 4 KiB of a report. */
  static final int MAX_CHARS = 1_200;

  private final EffectProgress progress;

  /** A call that is made again, by whichever node, is another one. */
  private final String call = UUID.randomUUID().toString();

  // Guarded by this.
  private final StringBuilder end = new StringBuilder();
  private long from;

  /**
   * A report.
   *
   * @param call which call of the model it is
   * @param from how many characters came before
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
    // The other half of an emoji may still be to come.
    int whole = end.length() - (Character.isHighSurrogate(end.charAt(end.length() - 1)) ? 1 : 0);
    progress.report(new Part(call, from, end.substring(0, whole)));
  }
}
