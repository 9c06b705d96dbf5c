package io.raftoral.console;

import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSearch.Order;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.payload.SearchValues;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The run filter of a list request or a batch.
 *
 * @param status the statuses to match; null or empty for all
 */
record Filters(
    @Nullable String type,
    @Nullable List<RunStatus> status,
    @Nullable String idPrefix,
    @Nullable String text,
    @Nullable String failure,
    @Nullable Instant startedFrom,
    @Nullable Instant startedBefore,
    @Nullable Instant endedFrom,
    @Nullable Instant endedBefore,
    @Nullable String parent,
    @Nullable Long stuckSeconds,
    @Nullable Boolean diverged,
    @Nullable Boolean newest,
    @Nullable List<String> where,
    @Nullable String release,
    @Nullable String changed,
    @Nullable String unchanged) {
  private static final Pattern CONDITION =
      Pattern.compile("([^=<>!]+)(!=|<=|>=|=|<|>)(.*)", Pattern.DOTALL);
  private static final long MAX_STUCK_SECONDS = Integer.MAX_VALUE;

  /** The names of the parameters that {@link #of} reads. */
  static final List<String> PARAMETERS =
      List.of(
          "type",
          "status",
          "idPrefix",
          "text",
          "failure",
          "startedFrom",
          "startedBefore",
          "endedFrom",
          "endedBefore",
          "parent",
          "stuckSeconds",
          "diverged",
          "newest",
          "where",
          "release",
          "changed",
          "unchanged");

  /** The sort orders, by their API names. */
  private static final Map<String, Order> ORDERS = orders();

  private static Map<String, Order> orders() {
    Map<String, Order> orders = new LinkedHashMap<>();
    orders.put("-started", Order.NEWEST);
    orders.put("started", Order.OLDEST);
    orders.put("-ended", Order.ENDED_LAST);
    orders.put("ended", Order.ENDED_FIRST);
    orders.put("id", Order.ID);
    orders.put("-id", Order.ID_DESCENDING);
    orders.put("type", Order.TYPE);
    orders.put("-type", Order.TYPE_DESCENDING);
    return orders;
  }

  static Filters of(Call call) {
    long stuck = call.number("stuckSeconds", 0, MAX_STUCK_SECONDS, -1);
    return new Filters(
        call.text("type"),
        call.constants("status", RunStatus.class),
        call.text("idPrefix"),
        call.text("text"),
        call.text("failure"),
        call.time("startedFrom"),
        call.time("startedBefore"),
        call.time("endedFrom"),
        call.time("endedBefore"),
        call.text("parent"),
        stuck < 0 ? null : stuck,
        call.flag("diverged"),
        call.flag("newest"),
        call.texts("where", RunFilter.MAX_VARIABLES),
        call.text("release"),
        call.text("changed"),
        call.text("unchanged"));
  }

  static Order order(Call call) {
    return Objects.requireNonNull(
        ORDERS.get(call.word("sort", List.copyOf(ORDERS.keySet()), "-started")));
  }

  /** Returns the search for the first page. */
  RunSearch search(int pageSize) {
    RunFilter filter =
        RunFilter.ALL
            .withType(type)
            .withPageSize(pageSize)
            .withStarted(startedFrom, startedBefore)
            .withVariables(conditions().stream().map(Filters::condition).toList());
    if (stuckSeconds != null) {
      if (stuckSeconds < 0 || stuckSeconds > MAX_STUCK_SECONDS) {
        throw ProblemException.badRequest(
            "stuckSeconds must be 0 to " + MAX_STUCK_SECONDS + ", and is " + stuckSeconds);
      }
      filter = filter.withStuckFor(Duration.ofSeconds(stuckSeconds));
    }
    if (Boolean.TRUE.equals(diverged)) {
      filter = filter.withDiverged();
    }
    if (Boolean.TRUE.equals(newest)) {
      filter = filter.withNewest();
    }
    if (changed != null) {
      filter = filter.withChanged(changed);
    }
    if (unchanged != null) {
      filter = filter.withUnchanged(unchanged);
    }
    return RunSearch.ALL
        .withFilter(filter)
        .withStatuses(status == null ? Set.of() : Set.copyOf(status))
        .withIdPrefix(Objects.requireNonNullElse(idPrefix, ""))
        .withText(Objects.requireNonNullElse(text, ""))
        .withFailure(Objects.requireNonNullElse(failure, ""))
        .withEnded(endedFrom, endedBefore)
        .withParent(Objects.requireNonNullElse(parent, ""));
  }

  /**
   * Returns the name of a condition that is an empty string, or null. It takes the JSON because an
   * empty time, number or flag is decoded as absent. An empty release is compared like any other.
   */
  static @Nullable String emptyCondition(JsonNode filter) {
    return PARAMETERS.stream()
        .filter(name -> !name.equals("release"))
        .filter(name -> filter.path(name).isString() && filter.path(name).asString().isEmpty())
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns the value of {@code #failing} if that and the type are the only conditions; or null.
   */
  @Nullable String failingGroup() {
    String prefix = RunSearch.FAILING + "=";
    if (type == null || conditions().size() != 1 || !conditions().getFirst().startsWith(prefix)) {
      return null;
    }
    RunSearch search = search(1);
    RunFilter group =
        RunFilter.ALL.withType(type).withPageSize(1).withVariables(search.filter().variables());
    return search.equals(RunSearch.ALL.withFilter(group))
        ? SearchValues.plainText(group.variables().getFirst().json())
        : null;
  }

  /** Returns a copy that matches only the latest run of each workflow. */
  Filters withNewest() {
    return new Filters(
        type,
        status,
        idPrefix,
        text,
        failure,
        startedFrom,
        startedBefore,
        endedFrom,
        endedBefore,
        parent,
        stuckSeconds,
        diverged,
        true,
        where,
        release,
        changed,
        unchanged);
  }

  private List<String> conditions() {
    List<String> given = where == null ? List.of() : where;
    return release == null
        ? given
        : Stream.concat(
                given.stream(),
                Stream.of(RunSearch.RELEASE + "=" + Json.MAPPER.writeValueAsString(release)))
            .toList();
  }

  /**
   * Parses a condition such as {@code cents>=1000}. A value that is not JSON is treated as a
   * string.
   */
  private static VariableCondition condition(String text) {
    Matcher parts = CONDITION.matcher(text);
    if (!parts.matches()) {
      throw ProblemException.badRequest(
          "where takes VARIABLE=JSON, or one of != < <= > >= in place of =, and is \""
              + text
              + "\"");
    }
    Comparison comparison =
        Arrays.stream(Comparison.values())
            .filter(each -> each.sign().equals(parts.group(2)))
            .findFirst()
            .orElseThrow();
    String value = parts.group(3).strip();
    return new VariableCondition(
        parts.group(1).strip(),
        comparison,
        Json.isJson(value) ? value : Json.MAPPER.writeValueAsString(value));
  }

  /** Appends the equivalent options of {@code workflow list}. */
  Shell options(Shell command) {
    if (type != null) {
      command.option("type", type);
    }
    if (status != null) {
      status.forEach(each -> command.option("status", each.name()));
    }
    if (idPrefix != null) {
      command.option("id-prefix", idPrefix);
    }
    if (text != null) {
      command.option("text", text);
    }
    if (failure != null) {
      command.option("failure", failure);
    }
    option(command, "since", startedFrom);
    option(command, "until", startedBefore);
    option(command, "ended-since", endedFrom);
    option(command, "ended-until", endedBefore);
    if (parent != null) {
      command.option("parent", parent);
    }
    if (stuckSeconds != null) {
      command.option("stuck", stuckSeconds + "s");
    }
    if (Boolean.TRUE.equals(diverged)) {
      command.flag("diverged");
    }
    if (Boolean.TRUE.equals(newest)) {
      command.flag("newest");
    }
    if (changed != null) {
      command.option("changed", changed);
    }
    if (unchanged != null) {
      command.option("unchanged", unchanged);
    }
    conditions().forEach(condition -> command.option("where", condition));
    return command;
  }

  private static void option(Shell command, String name, @Nullable Instant time) {
    if (time != null) {
      command.option(name, time.toString());
    }
  }
}
