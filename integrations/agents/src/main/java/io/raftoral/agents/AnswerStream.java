package io.raftoral.agents;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.client.ProtocolClient;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.payload.ValueReference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Spliterator;
import java.util.Spliterators.AbstractSpliterator;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Streams a run's model responses to any node or client while they are generated. See {@link #of}.
 */
public final class AnswerStream {
  private static final JsonMapper JSON = JsonMapper.shared();

  /** The polling interval, which is about how often a node replicates streamed text. */
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final RaftoralClient client;
  private final String id;
  private final Deque<AnswerPart> parts = new ArrayDeque<>();

  /** The run being followed, which a later run with the same ID may replace. */
  private long run;

  /** The journal position of the last response emitted. */
  private long lastPosition;

  /** The ID of the call being streamed; empty if there is none. */
  private String call = "";

  private final StringBuilder heard = new StringBuilder();
  private boolean ended;

  private AnswerStream(RaftoralClient client, String id) {
    this.client = client;
    this.id = id;
  }

  /**
   * Returns a stream of a run's model responses, starting with those already recorded. The stream
   * follows the run through continue-as-new, and ends when the last run ends. It covers only the
   * model calls of the main branch.
   *
   * <p>The text parts up to an {@link AnswerPart.Kind#END} form one response. Discard the text of
   * an unfinished response when an {@link AnswerPart.Kind#ANEW} arrives, or when the stream ends
   * because the run failed. A response that the model does not stream arrives once it is complete.
   *
   * @return a stream that blocks while it waits for more parts, and must be read by a single thread
   * @throws RefusedException while the stream is read, with code {@code UNKNOWN_WORKFLOW}, if there
   *     is no such run
   */
  public static Stream<AnswerPart> of(RaftoralClient client, String id) {
    AnswerStream stream = new AnswerStream(client, id);
    return StreamSupport.stream(
        new AbstractSpliterator<AnswerPart>(
            Long.MAX_VALUE, Spliterator.ORDERED | Spliterator.NONNULL) {
          @Override
          public boolean tryAdvance(Consumer<? super AnswerPart> action) {
            return stream.next(action);
          }
        },
        false);
  }

  private boolean next(Consumer<? super AnswerPart> action) {
    try {
      while (parts.isEmpty() && !ended) {
        look();
        if (parts.isEmpty() && !ended) {
          Thread.sleep(PAUSE);
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      return false;
    }
    AnswerPart part = parts.poll();
    if (part == null) {
      return false;
    }
    action.accept(part);
    return true;
  }

  private void look() {
    RunDescription newest;
    try {
      newest = client.describe(id);
      if (run != 0 && run != newest.summary().run()) {
        recorded(client.describe(id, run));
        lastPosition = 0;
      }
    } catch (RefusedException refused) {
      if (refused.retryable()) {
        return;
      }
      throw refused;
    }
    run = newest.summary().run();
    recorded(newest);
    ended = newest.summary().endedAt() != null;
    for (RunActivity doing : newest.activities()) {
      JsonNode part = doing.reported() == null ? null : read(doing.reported());
      if (doing.branch().isEmpty()
          && doing.name().equals(ModelCalls.EFFECT)
          && part != null
          && part.has("call")) {
        onProgress(
            part.path("call").asString(""),
            part.path("from").asInt(0),
            part.path("text").asString(""));
      }
    }
  }

  private void recorded(RunDescription of) {
    for (RunDescription.Checkpoint each : of.journal()) {
      if (each.position() > lastPosition
          && each.kind().equals("effect")
          && each.name().equals(ModelCalls.EFFECT)) {
        // Skip failures, which are not JSON. They are retried or thrown to the workflow.
        if (each.value().startsWith("{")) {
          JsonNode answer = read(each.value());
          answered(answer == null ? whole(of.summary().run(), each.position()) : answer);
        } else if (each.value().startsWith("\"")) {
          answeredByReference(each.value());
        }
        lastPosition = each.position();
      }
    }
  }

  /**
   * Emits more of a streaming response. After a gap, the rest is emitted when the response is
   * recorded.
   */
  private void onProgress(String now, int from, String text) {
    begin(now);
    int known = heard.length() - from;
    if (known >= 0 && known < text.length()) {
      say(text.substring(known));
    }
  }

  private void begin(String now) {
    if (!now.equals(call)) {
      if (!heard.isEmpty()) {
        parts.add(AnswerPart.ANEW);
        heard.setLength(0);
      }
      call = now;
    }
  }

  private void say(String text) {
    heard.append(text);
    parts.add(AnswerPart.text(text));
  }

  private void answered(@Nullable JsonNode answer) {
    if (answer == null || !answer.has("messages")) {
      return;
    }
    String text =
        answer
            .get("messages")
            .valueStream()
            .map(each -> each.path("text").asString(""))
            .collect(Collectors.joining());
    if (!text.startsWith(heard.toString())) {
      begin("");
    }
    if (text.length() > heard.length()) {
      say(text.substring(heard.length()));
    }
    if (!text.isEmpty()) {
      parts.add(AnswerPart.END);
    }
    heard.setLength(0);
    call = "";
  }

  /** Fetches a response that is too long for a run description. */
  private @Nullable JsonNode whole(long of, long position) {
    try (Stream<HistoryEntry> journal = client.history(id, of)) {
      return journal
          .filter(each -> each.branch().isEmpty() && each.position() == position)
          .findFirst()
          .map(each -> read(each.value()))
          .orElse(null);
    }
  }

  /** A description shows an answer in the payload store as its quoted reference. */
  private void answeredByReference(String shown) {
    byte[] reference = shown.replace("\"", "").getBytes(StandardCharsets.UTF_8);
    if (ValueReference.is(reference)) {
      Envelopes envelopes = client instanceof ProtocolClient own ? own.envelopes() : Envelopes.NONE;
      answered(JSON.readTree(envelopes.open("a model response of " + id, reference)));
    }
  }

  private static @Nullable JsonNode read(String json) {
    try {
      return json.startsWith("{") ? JSON.readTree(json) : null;
    } catch (JacksonException cut) {
      return null;
    }
  }
}
