package io.raftoral.console;

import io.raftoral.console.Conversation.ConversationView.Cost;
import io.raftoral.console.Conversation.ConversationView.Tokens;
import io.raftoral.console.Conversation.ConversationView.Told;
import io.raftoral.console.Conversation.ConversationView.ToolView;
import io.raftoral.console.Conversation.ConversationView.TurnView;
import io.raftoral.console.Timeline.State;
import io.raftoral.console.web.Json;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Reconstructs an agent's conversation from its journal. {@code raftoral-agents} records each model
 * call as a side effect named {@value #MODEL}, with the new messages as its input and the response
 * as its value. Tools that are not workflow code are also side effects.
 *
 * <p>Only the latest calls are kept in memory, but the totals cover all calls.
 */
final class Conversation {
  private static final String MODEL = "model";
  private static final String TOOL = "tool ";

  private final Instant runStart;
  private final int limit;
  private final int before;
  private final int maxChars;
  private final Deque<Turn> turns = new ArrayDeque<>();
  private final Map<String, Branch> branches = new HashMap<>();

  private int total;
  private Tokens tokens = Tokens.NONE;
  private final Map<String, Cost> costByCurrency = new HashMap<>();

  /** The parsing state of one branch. */
  private static final class Branch {
    /** The time of the branch's last entry. */
    Instant last;

    /**
     * The branch's last model call. The next call is either a retry, or carries this one's tool
     * results.
     */
    @Nullable Turn turn;

    Branch(Instant last) {
      this.last = last;
    }
  }

  /** A call of a model, with all its attempts. */
  private static final class Turn {
    final int number;
    final String branch;
    final Instant from;

    /** The new messages that were sent to the model. */
    final List<Told> told;

    final List<Tool> tools = new ArrayList<>();
    State state = State.OPEN;
    int attempts;
    @Nullable Long position;
    @Nullable Instant to;
    @Nullable String model;

    /** The text of the model's response. */
    @Nullable String said;

    @Nullable String error;
    Tokens tokens = Tokens.NONE;
    @Nullable Cost cost;

    Turn(int number, String branch, Instant from, List<Told> told) {
      this.number = number;
      this.branch = branch;
      this.from = from;
      this.told = told;
    }

    /**
     * Assigns a result to its tool call, by ID or else by name. Returns whether the call was found.
     */
    boolean setToolResult(@Nullable String id, String name, String result) {
      for (Tool tool : tools) {
        if (id == null ? tool.result == null && tool.name.equals(name) : tool.id.equals(id)) {
          tool.result = result;
          return true;
        }
      }
      return false;
    }

    TurnView view() {
      return new TurnView(
          number,
          branch,
          position,
          from,
          to,
          state,
          attempts,
          model,
          told,
          said,
          tools.stream()
              .map(each -> new ToolView(each.id, each.name, each.arguments, each.result))
              .toList(),
          tokens,
          cost,
          error);
    }
  }

  /** A tool that a model has asked for. */
  private static final class Tool {
    final String id;
    final String name;
    final String arguments;
    @Nullable String result;

    Tool(String id, String name, String arguments) {
      this.id = id;
      this.name = name;
      this.arguments = arguments;
    }
  }

  /**
   * Creates an empty conversation.
   *
   * @param runStart the run's start time
   * @param limit the maximum number of calls
   * @param before includes only calls with smaller numbers
   * @param maxChars the maximum length of each string
   */
  Conversation(Instant runStart, int limit, int before, int maxChars) {
    this.runStart = runStart;
    this.limit = limit;
    this.before = before;
    this.maxChars = maxChars;
  }

  /** Builds the view from a run's journal and current activities. */
  static ConversationView of(
      RunDescription run, Iterator<HistoryEntry> journal, int limit, int before, int maxChars) {
    Conversation conversation =
        new Conversation(run.summary().startedAt(), limit, before, maxChars);
    journal.forEachRemaining(conversation::add);
    run.activities().forEach(conversation::add);
    return new ConversationView(
        conversation.turns.stream().map(Turn::view).toList(),
        conversation.total,
        conversation.tokens,
        conversation.totalCost());
  }

  private @Nullable Cost totalCost() {
    return costByCurrency.size() == 1 ? costByCurrency.values().iterator().next() : null;
  }

  private Branch branch(String label) {
    return branches.computeIfAbsent(label, _ -> new Branch(runStart));
  }

  private void add(HistoryEntry entry) {
    Branch branch = branch(entry.branch());
    if (entry.kind().equals("effect")) {
      if (entry.name().equals(MODEL)) {
        addModelCall(branch, entry);
      } else if (entry.name().startsWith(TOOL)
          && branch.turn != null
          && Json.isJson(entry.value())) {
        branch.turn.setToolResult(
            null, entry.name().substring(TOOL.length()), displayText(entry.value()));
      }
    }
    branch.last = entry.time();
  }

  private void addModelCall(Branch branch, HistoryEntry entry) {
    // Only the first attempt records its input.
    Turn turn = branch.turn;
    if (turn == null || turn.state != State.FAILED || !entry.input().isEmpty()) {
      turn = begin(branch, entry.branch(), branch.last, newMessages(branch.turn, entry.input()));
    }
    turn.attempts++;
    turn.position = entry.position();
    turn.to = entry.time();
    if (Json.isJson(entry.value()) || Envelopes.isSealed(entry.value())) {
      turn.state = State.DONE;
      turn.error = null;
      readResponse(turn, entry.value());
    } else {
      turn.state = State.FAILED;
      turn.error = Values.cut(entry.value().lines().findFirst().orElse(""), maxChars);
    }
  }

  /** Adds a call that is in flight or waiting for a retry. */
  private void add(RunActivity activity) {
    if (!activity.name().equals(MODEL)
        || !(activity.kind().equals("effect") || activity.kind().equals("retry"))) {
      return;
    }
    Branch branch = branch(activity.branch());
    Turn turn = branch.turn;
    if (turn == null || turn.state != State.FAILED) {
      turn = begin(branch, activity.branch(), activity.since(), List.of());
      turn.attempts = 1;
    }
    turn.state = State.OPEN;
    turn.position = null;
    turn.to = null;
    if (activity.reported() != null
        && activity.reported().startsWith("{")
        && Json.isJson(activity.reported())) {
      // Progress holds only the tail of a long response.
      JsonNode partialResponse = Json.MAPPER.readTree(activity.reported());
      turn.said =
          Values.cut(
              (partialResponse.path("from").asLong(0) > 0 ? "…" : "")
                  + partialResponse.path("text").asString(""),
              maxChars);
    }
  }

  private Turn begin(Branch branch, String label, Instant from, List<Told> told) {
    Turn turn = new Turn(++total, label, from, told);
    branch.turn = turn;
    if (turn.number < before) {
      turns.add(turn);
      if (turns.size() > limit) {
        turns.removeFirst();
      }
    }
    return turn;
  }

  /**
   * Returns a call's new messages, except for tool results, which are attached to the previous
   * call.
   */
  private List<Told> newMessages(@Nullable Turn previous, String input) {
    if (!input.startsWith("[") || !Json.isJson(input)) {
      return input.isEmpty() ? List.of() : List.of(new Told("user", displayText(input)));
    }
    List<Told> told = new ArrayList<>();
    for (JsonNode each : Json.MAPPER.readTree(input)) {
      String text = Values.cut(each.path("text").asString(""), maxChars);
      if (previous == null
          || !each.has("id")
          || !previous.setToolResult(each.get("id").asString(""), "", text)) {
        told.add(new Told(each.path("role").asString(""), text));
      }
    }
    return told;
  }

  private void readResponse(Turn turn, String value) {
    JsonNode answer = value.startsWith("{") ? Json.MAPPER.readTree(value) : null;
    if (answer == null || !answer.has("messages")) {
      turn.said = displayText(value);
      return;
    }
    turn.model = answer.path("model").asString("");
    JsonNode usage = answer.path("tokens");
    turn.tokens =
        new Tokens(
            usage.path("input").asLong(0),
            usage.path("output").asLong(0),
            usage.path("cacheRead").asLong(0),
            usage.path("cacheWritten").asLong(0));
    tokens = tokens.plus(turn.tokens);
    JsonNode price = answer.path("cost");
    if (price.has("amount")) {
      turn.cost =
          new Cost(
              price.get("amount").asDecimal(BigDecimal.ZERO), price.path("currency").asString(""));
      costByCurrency.merge(turn.cost.currency(), turn.cost, Cost::plus);
    }
    StringBuilder said = new StringBuilder();
    for (JsonNode message : answer.get("messages")) {
      String text = message.path("text").asString("");
      said.append(said.isEmpty() || text.isEmpty() ? "" : "\n\n").append(text);
      for (JsonNode tool : message.path("tools")) {
        turn.tools.add(
            new Tool(
                tool.path("id").asString(""),
                tool.path("name").asString(""),
                Values.cut(tool.path("arguments").asString(""), maxChars)));
      }
    }
    turn.said = said.isEmpty() ? null : Values.cut(said.toString(), maxChars);
  }

  /** Formats a value for display, unquoting a JSON string. */
  private String displayText(String value) {
    String json = Envelopes.NONE.show(value);
    return Values.cut(
        json.startsWith("\"") ? Json.MAPPER.readTree(json).asString() : json, maxChars);
  }

  /**
   * A page of a conversation.
   *
   * @param total the number of model calls, including omitted ones
   * @param tokens the usage of all calls
   * @param cost the total for calls with a price; null if there are none, or their currencies
   *     differ
   */
  record ConversationView(List<TurnView> turns, int total, Tokens tokens, @Nullable Cost cost) {

    /** A call of a model, with all its attempts. */
    record TurnView(
        int number,
        String branch,
        @Nullable Long position,
        Instant from,
        @Nullable Instant to,
        State state,
        int attempts,
        @Nullable String model,
        List<Told> told,
        @Nullable String said,
        List<ToolView> tools,
        Tokens tokens,
        @Nullable Cost cost,
        @Nullable String error) {}

    /** A message to the model. */
    record Told(String role, String text) {}

    /** A tool call and its result. */
    record ToolView(String id, String name, String arguments, @Nullable String result) {}

    /** The token usage of model calls. */
    record Tokens(long input, long output, long cacheRead, long cacheWritten) {
      static final Tokens NONE = new Tokens(0, 0, 0, 0);

      Tokens plus(Tokens more) {
        return new Tokens(
            input + more.input,
            output + more.output,
            cacheRead + more.cacheRead,
            cacheWritten + more.cacheWritten);
      }
    }

    record Cost(BigDecimal amount, String currency) {
      /** Adds a cost in the same currency. */
      Cost plus(Cost more) {
        return new Cost(amount.add(more.amount), currency);
      }
    }
  }
}
