package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.JournalRoutes.JournalView.EntryView;
import io.raftoral.console.Values.Payload;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.HistoryDetails;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes for a run's journal and the views derived from it. Journals are read in pages to bound
 * memory use.
 */
final class JournalRoutes {
  /** How many restarts are followed to find the original start time. */
  private static final int MAX_RESTARTS = 10;

  private final RaftoralClient client;

  /** Whether the client reads an exported run. */
  private final boolean exported;

  JournalRoutes(RaftoralClient client, boolean exported) {
    this.exported = exported;
    this.client = client;
  }

  List<Route> routes() {
    return List.of(
        Route.get(
                "/runs/{id}/journal",
                this::journal,
                "run",
                "limit",
                "pageToken",
                "values",
                "valueChars")
            .asBulkRead(),
        Route.get("/runs/{id}/timeline", this::timeline, "run", "limit", "find").asBulkRead(),
        Route.get(
                "/runs/{id}/conversation",
                this::conversation,
                "run",
                "limit",
                "before",
                "textChars")
            .asBulkRead(),
        Route.get(
                "/runs/{id}/variables/{name}",
                this::variable,
                "run",
                "limit",
                "values",
                "valueChars")
            .asBulkRead());
  }

  private HttpAnswer journal(Call call) {
    String id = call.path("id");
    Values values = Values.of(call);
    String firstToken = firstPageToken(call);
    if (!call.wantsLines()) {
      String token = Objects.requireNonNullElse(call.text("pageToken"), firstToken);
      return Json.ok(
          page(
              id,
              token,
              call.number("limit", 1, HistoryPage.MAX_PAGE_SIZE, HistoryPage.MAX_PAGE_SIZE),
              values));
    }
    // Fetched eagerly, so that an unknown run causes an error instead of an empty stream.
    HistoryDetails first = fullPage(id, firstToken);
    return new HttpAnswer(
        200,
        Map.of(
            "Content-Type", "application/x-ndjson",
            "Content-Disposition", "attachment; filename=\"journal.ndjson\""),
        new HttpAnswer.Streamed(sink -> {
          for (HistoryDetails details = first;
              ;
              details = fullPage(id, details.page().nextPageToken())) {
            HistoryPage page = details.page();
            for (HistoryEntry entry : page.entries()) {
              sink.write(Json.line(EntryView.of(entry, details, values)));
            }
            if (page.nextPageToken().isEmpty()) {
              return;
            }
          }
        }));
  }

  private JournalView page(String id, String token, int limit, Values values) {
    HistoryDetails details = client.historyDetails(id, token, limit);
    return JournalView.of(details.page(), details, values);
  }

  private HistoryDetails fullPage(String id, String token) {
    return client.historyDetails(id, token, HistoryPage.MAX_PAGE_SIZE);
  }

  /** The token of a journal's first page. */
  private static String firstPageToken(Call call) {
    long run = call.number("run", 1L, Long.MAX_VALUE, 0);
    return run == 0 ? "" : run + ".";
  }

  /** Returns the full journal of the requested run. */
  private Stream<HistoryEntry> entries(Call call) {
    long run = call.number("run", 1L, Long.MAX_VALUE, 0);
    return run == 0 ? client.history(call.path("id")) : client.history(call.path("id"), run);
  }

  private HttpAnswer timeline(Call call) {
    RunDescription run = RunRoutes.description(client, call);
    int limit = call.number("limit", 1, 5000, 1000);
    try (Stream<HistoryEntry> journal = entries(call)) {
      Iterator<HistoryEntry> entries = journal.iterator();
      HistoryEntry first = entries.hasNext() ? entries.next() : null;
      Timeline timeline =
          new Timeline(
              run.summary(),
              originalStartTime(run, first),
              Instant.now(),
              limit,
              Objects.requireNonNullElse(call.text("find"), ""));
      timeline.setActions(run.actions());
      if (first != null) {
        timeline.add(first);
      }
      entries.forEachRemaining(timeline::add);
      return Json.ok(timeline.view(run.activities()));
    }
  }

  /**
   * Returns when the journal's first step started, which is in an earlier run if a restart has kept
   * that step.
   */
  private Instant originalStartTime(RunDescription run, @Nullable HistoryEntry first) {
    RunDescription ancestor = run;
    for (int i = 0; first != null && first.time().isBefore(ancestor.summary().startedAt()); i++) {
      if (ancestor.previous() == 0 || i == MAX_RESTARTS) {
        return first.time();
      }
      try {
        ancestor = client.describe(run.summary().workflowId(), ancestor.previous());
      } catch (RefusedException forgotten) {
        return first.time();
      }
    }
    return ancestor.summary().startedAt();
  }

  private HttpAnswer conversation(Call call) {
    RunDescription run = RunRoutes.description(client, call);
    int limit = call.number("limit", 1, 1000, 200);
    int before = call.number("before", 1, Integer.MAX_VALUE, Integer.MAX_VALUE);
    int chars = call.number("textChars", 1, 1_000_000, 20_000);
    try (Stream<HistoryEntry> journal = entries(call)) {
      return Json.ok(Conversation.of(run, journal.iterator(), limit, before, chars));
    }
  }

  private String value(Call call, String id, String name) {
    if (call.text("run") == null && !exported) {
      return client.query(id, name, "null");
    }
    RunDescription run = RunRoutes.description(client, call);
    String found = run.variables().get(name);
    if (found == null) {
      throw ProblemException.notFound(
          "run " + run.summary().run() + " of \"" + id + "\" has no variable \"" + name + "\"");
    }
    return found;
  }

  private HttpAnswer variable(Call call) {
    String id = call.path("id");
    String name = call.path("name");
    int limit = call.number("limit", 1, 1000, 100);
    Values values = Values.of(call);
    String currentValue = value(call, id, name);
    Deque<HistoryEntry> newest = new ArrayDeque<>();
    boolean more = false;
    try (Stream<HistoryEntry> journal = entries(call)) {
      Iterator<HistoryEntry> changes =
          journal
              .filter(entry -> entry.kind().equals("assign") && entry.name().equals(name))
              .iterator();
      while (changes.hasNext()) {
        newest.addFirst(changes.next());
        if (newest.size() > limit) {
          newest.removeLast();
          more = true;
        }
      }
    }
    return Json.ok(
        new VariableView(
            name,
            values.show(currentValue),
            newest.stream().map(entry -> VariableView.Change.of(entry, values)).toList(),
            more));
  }

  /** Part of a run's journal. */
  record JournalView(List<EntryView> entries, @Nullable String nextPageToken) {

    /** A journal entry. */
    record EntryView(
        String branch,
        long position,
        Instant time,
        long term,
        String kind,
        String name,
        Payload value,
        @Nullable String key,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Payload input,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String worker) {
      static EntryView of(HistoryEntry entry, HistoryDetails details, Values values) {
        return new EntryView(
            entry.branch(),
            entry.position(),
            entry.time(),
            entry.term(),
            entry.kind(),
            entry.name(),
            values.show(entry.value()),
            entry.key().isEmpty() ? null : entry.key(),
            entry.input().isEmpty() ? null : values.show(entry.input()),
            details.worker(entry).orElse(null));
      }
    }

    static JournalView of(HistoryPage page, HistoryDetails details, Values values) {
      return new JournalView(
          page.entries().stream().map(entry -> EntryView.of(entry, details, values)).toList(),
          page.nextPageToken().isEmpty() ? null : page.nextPageToken());
    }
  }

  /** A replicated variable and its history. */
  record VariableView(String name, Payload value, List<Change> changes, boolean more) {

    /** One assignment. */
    record Change(long position, String branch, Instant time, String kind, Payload value) {
      static Change of(HistoryEntry entry, Values values) {
        return new Change(
            entry.position(),
            entry.branch(),
            entry.time(),
            entry.kind(),
            values.show(entry.value()));
      }
    }
  }
}
