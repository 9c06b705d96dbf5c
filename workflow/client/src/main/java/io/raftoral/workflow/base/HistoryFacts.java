package io.raftoral.workflow.base;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The part of a history page that is not public API. */
public interface HistoryFacts {
  /** The key of the facts about the run itself, on the first page. */
  String WHOLE_RUN = "";

  /** Keyed by branch label and position. Nodes of release 0.5.0 and older send none. */
  Map<String, RestartFacts> restartFacts();

  /** The operation keys that the run has inherited, if this is its first page. */
  default List<String> inheritedKeys() {
    return restartFacts()
        .getOrDefault(WHOLE_RUN, RestartFacts.getDefaultInstance())
        .getInheritedKeysList();
  }

  /** Returns an entry's facts. Nodes older than 0.8.0 send its result only as display text. */
  static RestartFacts of(String location, String text, Map<String, RestartFacts> pageFacts) {
    RestartFacts facts = pageFacts.getOrDefault(location, RestartFacts.getDefaultInstance());
    return facts.getResult() == RestartFacts.Result.RESULT_UNSPECIFIED
        ? facts.toBuilder().setResult(parseResult(text)).build()
        : facts;
  }

  /** Whether an attempt, child, branch or update has returned a value. */
  static boolean isSuccess(RestartFacts facts) {
    return facts.getResult() == RestartFacts.Result.RESULT_VALUE;
  }

  /** A value is JSON or encrypted. A failure begins with an exception's class name. */
  private static RestartFacts.Result parseResult(String text) {
    if (text.isEmpty()
        || "{[\"-0123456789".indexOf(text.charAt(0)) >= 0
        || text.startsWith("encrypted (")
        || Set.of("null", "true", "false").contains(text)) {
      return RestartFacts.Result.RESULT_VALUE;
    }
    return text.equals("unknown")
        ? RestartFacts.Result.RESULT_UNKNOWN
        : RestartFacts.Result.RESULT_FAILURE;
  }
}
