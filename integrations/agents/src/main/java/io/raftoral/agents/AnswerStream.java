package io.raftoral.agents;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators.AbstractSpliterator;
import java.util.concurrent.CancellationException;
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
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** The last page of a journal is read again whenever it has grown, so pages are small. */
  private static final int PAGE_SIZE = 100;

  private final RaftoralClient client;
  private final String id;
  private final Deque<AnswerPart> parts = new ArrayDeque<>();

  /** The run being followed, which a later run with the same ID may replace. */
  private long run;

  /** The journal position of the last entry read. */
  private long lastPosition;

  /** The token of the history page at which reading continues. */
  private String pageToken = "";

  /** The branch paths that the handlers of the main branch's messages have, if they exist. */
  private final Set<String> handlerBranches = new HashSet<>();

  /** The ID of the call being streamed; empty if there is none. */
  private String call = "";

  private final StringBuilder emittedText = new StringBuilder();
  private boolean ended;

  private AnswerStream(RaftoralClient client, String id) {
    this.client = client;
    this.id = id;
  }

  /**
   * Returns a stream of a run's model responses, starting with those already recorded. The stream
   * follows the run through continue-as-new, and ends when the last run ends. It covers only the
   * model calls of the main branch and its signal and update handlers, not those in parallel
   * branches.
   *
   * <p>The text parts up to an {@link AnswerPart.Kind#END} form one response. Discard the text of
   * an unfinished response when an {@link AnswerPart.Kind#ANEW} arrives. A response that the model
   * does not stream arrives once it is complete.
   *
   * @return a stream that blocks while it waits for more parts, and must be read by a single thread
   * @throws RefusedException while the stream is read, with code {@code UNKNOWN_WORKFLOW}, if there
   *     is no such run
   * @throws CancellationException while the stream is read, if the thread is interrupted, or the
   *     run ends in the middle of a response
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
        poll();
        if (parts.isEmpty() && !ended) {
          Thread.sleep(POLL_INTERVAL);
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new CancellationException(
          "the answers of \""
              + id
              + "\" are incomplete, because the thread that read them was interrupted");
    }
    AnswerPart part = parts.poll();
    if (part == null) {
      if (!emittedText.isEmpty()) {
        throw new CancellationException(
            "workflow \"" + id + "\" has ended before the model's response was complete");
      }
      return false;
    }
    action.accept(part);
    return true;
  }

  private void poll() {
    RunDescription newest;
    try {
      newest = client.describe(id);
      while (run != newest.summary().run()) {
        long next = newest.summary().run();
        if (run != 0) {
          RunDescription previous = client.describe(id, run);
          if (!emitRecordedResponses(previous)) {
            return;
          }
          long successor = previous.summary().successor();
          if (previous.summary().status() == RunStatus.CONTINUED_AS_NEW && successor > run) {
            next = Math.min(next, successor);
          }
        }
        run = next;
        lastPosition = 0;
        pageToken = run + ".";
        handlerBranches.clear();
      }
      if (!emitRecordedResponses(newest)) {
        return;
      }
    } catch (RefusedException refused) {
      if (refused.retryable()) {
        return;
      }
      throw refused;
    }
    ended = newest.summary().endedAt() != null;
    for (RunActivity activity : newest.activities()) {
      JsonNode part = activity.reported() == null ? null : read(activity.reported());
      if (activity.branch().isEmpty()
          && activity.name().equals(ModelCalls.EFFECT)
          && part != null
          && part.has("call")) {
        onProgress(
            part.path("call").asString(""),
            part.path("from").asInt(0),
            part.path("text").asString(""));
      }
    }
  }

  /**
   * Emits the next responses up to the end of the described journal, and returns whether it has
   * reached that end. It reads the history, because a description does not name an entry's branch.
   */
  private boolean emitRecordedResponses(RunDescription description) {
    List<RunDescription.Checkpoint> journal = description.journal();
    long endPosition = journal.isEmpty() ? 0 : journal.getLast().position();
    while (lastPosition < endPosition && parts.isEmpty()) {
      HistoryPage page = client.history(id, pageToken, PAGE_SIZE);
      for (HistoryEntry entry : page.entries()) {
        if (entry.position() > lastPosition) {
          onEntry(entry);
          lastPosition = entry.position();
        }
        // With the THREADS scheduler, other branches follow, and have their own positions.
        if (lastPosition >= endPosition) {
          return true;
        }
      }
      if (page.nextPageToken().isEmpty()) {
        return true;
      }
      pageToken = page.nextPageToken();
    }
    return lastPosition >= endPosition;
  }

  private void onEntry(HistoryEntry entry) {
    if (!entry.branch().isEmpty() && !handlerBranches.contains(entry.branch())) {
      return;
    }
    if (entry.kind().equals("signal") || entry.kind().equals("update")) {
      handlerBranches.add(entry.branch() + entry.position() + ".0.");
    } else if (entry.kind().equals("effect") && entry.name().equals(ModelCalls.EFFECT)) {
      if (entry.value().startsWith("\"")) {
        emitReferencedResponse(entry.value());
      } else {
        // This skips failures, which are not JSON. They are retried or thrown to the workflow.
        emitCompleteResponse(read(entry.value()));
      }
    }
  }

  /**
   * Emits more of a streaming response. After a gap, the rest is emitted when the response is
   * recorded.
   */
  private void onProgress(String callId, int from, String text) {
    switchToCall(callId);
    int alreadyEmitted = emittedText.length() - from;
    if (alreadyEmitted >= 0 && alreadyEmitted < text.length()) {
      emitText(text.substring(alreadyEmitted));
    }
  }

  private void switchToCall(String callId) {
    if (!callId.equals(call)) {
      if (!emittedText.isEmpty()) {
        parts.add(AnswerPart.ANEW);
        emittedText.setLength(0);
      }
      call = callId;
    }
  }

  private void emitText(String text) {
    emittedText.append(text);
    parts.add(AnswerPart.text(text));
  }

  private void emitCompleteResponse(@Nullable JsonNode answer) {
    if (answer == null || !answer.has("messages")) {
      return;
    }
    String text =
        answer
            .get("messages")
            .valueStream()
            .map(each -> each.path("text").asString(""))
            .collect(Collectors.joining());
    if (!text.startsWith(emittedText.toString())) {
      switchToCall("");
    }
    if (text.length() > emittedText.length()) {
      emitText(text.substring(emittedText.length()));
    }
    if (!text.isEmpty()) {
      parts.add(AnswerPart.END);
    }
    emittedText.setLength(0);
    call = "";
  }

  /**
   * Emits a response that is in the payload store, for which the history contains only a quoted
   * reference.
   */
  private void emitReferencedResponse(String quotedReference) {
    byte[] reference = quotedReference.replace("\"", "").getBytes(StandardCharsets.UTF_8);
    if (ValueReference.is(reference)) {
      Envelopes envelopes =
          client instanceof ProtocolClient protocolClient
              ? protocolClient.envelopes()
              : Envelopes.NONE;
      emitCompleteResponse(JSON.readTree(envelopes.open("a model response of " + id, reference)));
    }
  }

  private static @Nullable JsonNode read(String json) {
    try {
      return json.startsWith("{") ? JSON.readTree(json) : null;
    } catch (JacksonException truncated) {
      return null;
    }
  }
}
