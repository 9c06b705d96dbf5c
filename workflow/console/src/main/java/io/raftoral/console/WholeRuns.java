package io.raftoral.console;

import io.raftoral.console.web.Json;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunMatches.Match;
import io.raftoral.workflow.internal.payload.SearchValues;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** Restores for an export the long values and errors that a search has shortened. */
final class WholeRuns {
  /** A search cuts errors at 500 characters, or one less to keep a surrogate pair whole. */
  private static final int MIN_CUT_ERROR_CHARS = 499;

  private WholeRuns() {}

  /** Returns a match with its whole strings; empty if the run has just been deleted. */
  static Optional<Match> of(RaftoralClient client, Match match) {
    boolean hasLongError = match.failure().length() >= MIN_CUT_ERROR_CHARS;
    if (!hasLongError && match.values().values().stream().noneMatch(SearchValues::isShortened)) {
      return Optional.of(match);
    }
    RunDescription run;
    try {
      run = client.describe(match.run().workflowId(), match.run().run());
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      return Optional.empty();
    }
    Map<String, String> values = new LinkedHashMap<>(match.values());
    values.replaceAll(
        (name, json) -> SearchValues.isShortened(json) ? value(run, name, json) : json);
    String error = hasLongError ? RunRoutes.RunView.errorOf(run) : "";
    return Optional.of(
        new Match(match.run(), match.parent(), error.isEmpty() ? match.failure() : error, values));
  }

  /** Finds the string that a search has shortened, or marks its start as incomplete. */
  private static String value(RunDescription run, String name, String shortened) {
    String variable = run.variables().get(name);
    JsonNode source = variable != null ? parse(variable) : parse(run.input()).path(name);
    String header = variable == null ? run.headers().get(name) : null;
    String whole = header != null ? header : source.isString() ? source.asString() : "";
    return Json.MAPPER.writeValueAsString(
        SearchValues.ofText(whole).equals(shortened)
            ? whole
            : SearchValues.plainText(shortened) + "… [incomplete: too large, or just changed]");
  }

  private static JsonNode parse(String json) {
    return Json.isJson(json) ? Json.MAPPER.readTree(json) : MissingNode.getInstance();
  }
}
