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
  /**
   * The maximum length of the reported text. A character takes up to three bytes in JSON, and
   * {@code RaftoralClient.describe} returns only 4 KiB of a progress report.
   */
  static final int MAX_CHARS = 1_200;

  private final EffectProgress progress;

  /**
   * The ID of this model call. It is unique per execution, so that readers detect a repeated call.
   */
  private final String call = UUID.randomUUID().toString();

  // Guarded by this.
  private final StringBuilder tail = new StringBuilder();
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
  public synchronized void accept(String chunk) {
    if (chunk.isEmpty()) {
      return;
    }
    tail.append(chunk);
    int excessChars = tail.length() - MAX_CHARS;
    if (excessChars > 0) {
      excessChars += Character.isLowSurrogate(tail.charAt(excessChars)) ? 1 : 0;
      tail.delete(0, excessChars);
      from += excessChars;
    }
    // Hold back an incomplete surrogate pair.
    int completeLength =
        tail.length() - (Character.isHighSurrogate(tail.charAt(tail.length() - 1)) ? 1 : 0);
    progress.report(new Part(call, from, tail.substring(0, completeLength)));
  }
}
