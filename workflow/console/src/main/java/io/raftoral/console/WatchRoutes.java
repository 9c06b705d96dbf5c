package io.raftoral.console;

import io.raftoral.console.RunRoutes.FailureView;
import io.raftoral.console.Values.Payload;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.Change;
import io.raftoral.workflow.ChangePage;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The long poll for a variable's assignments. One assignment wakes all its watchers, so pages
 * larger than a chunk count against a budget from before their download until they are sent.
 */
final class WatchRoutes {
  private static final int BUDGET_BYTES = 32 << 20;
  private static final int CHUNK_BYTES = 32 << 10;

  private final RaftoralClient client;
  private final AtomicLong usedBytes = new AtomicLong();

  WatchRoutes(RaftoralClient client) {
    this.client = client;
  }

  List<Route> routes() {
    Route.Action poll =
        new WaitLimit(WaitLimit.MAX_WATCHES, "watches").around(call -> new Poll().answer(call));
    return List.of(
        Route.get("/runs/{id}/variables/{name}/changes", poll, "after", "waitSeconds", "values")
            .asBulkRead());
  }

  private final class Poll {
    private final Set<String> copiedCursors = new HashSet<>();
    private long reservedBytes;

    HttpAnswer answer(Call call) {
      boolean streams = false;
      try {
        PageView page = read(call);
        if (reservedBytes == 0 || call.isHead()) {
          return Json.ok(page);
        }
        byte[] body = Json.bytes(page);
        HttpAnswer.Writer writer =
            sink -> {
              try {
                for (int at = 0; at < body.length; at += CHUNK_BYTES) {
                  sink.write(Arrays.copyOfRange(body, at, Math.min(body.length, at + CHUNK_BYTES)));
                }
              } finally {
                usedBytes.addAndGet(-reservedBytes);
              }
            };
        streams = true;
        return new HttpAnswer(
            200, Map.of("Content-Type", "application/json"), new HttpAnswer.Streamed(writer));
      } finally {
        usedBytes.addAndGet(streams ? 0 : -reservedBytes);
      }
    }

    private PageView read(Call call) {
      String name = call.path("name");
      String after = Objects.requireNonNullElse(call.text("after"), "");
      Duration wait = Duration.ofSeconds(call.number("waitSeconds", 0, 60, 30));
      Values values = Values.whole(call);
      RaftoralClient reader =
          client instanceof ProtocolClient cluster ? cluster.inspecting(this::admit) : client;
      ChangePage page;
      try {
        page = reader.changes(call.path("id"), name, after, wait);
      } catch (WorkflowFailedException failed) {
        return new PageView(
            List.of(), after, new EndView(failed.status(), FailureView.of(failed, values)));
      }
      List<ChangeView> changes = new ArrayList<>();
      for (Change<String> change : page.changes()) {
        // Refuses an encrypted value: a caller would wait forever for its placeholder to match.
        Payload value = values.verbatim(Envelopes.NONE.open("variable " + name, change.value()));
        String cursor = change.cursor();
        changes.add(
            new ChangeView(value, cursor, change.restarted(), copiedCursors.contains(cursor)));
      }
      return new PageView(
          changes, page.cursor(), page.ended() ? new EndView(RunStatus.COMPLETED, null) : null);
    }

    private void admit(Answer answer) {
      if (!(answer instanceof Answer.Changes page)) {
        return;
      }
      page.entries().stream()
          .filter(Answer.Changes.Entry::copied)
          .forEach(entry -> copiedCursors.add(entry.cursor()));
      long bytes =
          page.entries().stream().mapToLong(entry -> ValueReference.sizeOf(entry.json())).sum();
      if (bytes > CHUNK_BYTES) {
        // One page may exceed the budget, so that smaller pages cannot starve it.
        if (usedBytes.getAndUpdate(used -> used < BUDGET_BYTES ? used + bytes : used)
            >= BUDGET_BYTES) {
          throw new ProblemException(
              429, "OVERLOADED", "this console is sending too many large values: retry");
        }
        reservedBytes += bytes;
      }
    }
  }

  record PageView(List<ChangeView> changes, String cursor, @Nullable EndView end) {}

  record ChangeView(Payload value, String cursor, boolean restarted, boolean copied) {}

  record EndView(RunStatus status, @Nullable FailureView failure) {}
}
