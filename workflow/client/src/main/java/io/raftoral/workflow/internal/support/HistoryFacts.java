package io.raftoral.workflow.internal.support;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The part of a history page that is not public API. */
public interface HistoryFacts {
  /** The key of the facts about the run itself, on the first page. */
  String WHOLE_RUN = "";

  /** The part that the names of all timeouts' exception classes have in common. */
  String TIMEOUT = "TimeoutException";

  /** Keyed by branch label and position. Nodes of release 0.5.0 and older send none. */
  Map<String, RestartFacts> restartFacts();

  /** The operation keys that the run has inherited, if this is its first page. */
  default List<String> inheritedKeys() {
    return restartFacts()
        .getOrDefault(WHOLE_RUN, RestartFacts.getDefaultInstance())
        .getInheritedKeysList();
  }

  /**
   * Returns an entry's facts, and derives the missing ones from its display text. Nodes send the
   * result since release 0.8.0, and {@code timedOut} since 0.9.0, unless that depends on a message
   * that only the client decrypts.
   */
  static RestartFacts of(String location, String text, Map<String, RestartFacts> pageFacts) {
    RestartFacts.Builder facts =
        pageFacts.getOrDefault(location, RestartFacts.getDefaultInstance()).toBuilder();
    if (facts.getResult() == RestartFacts.Result.RESULT_UNSPECIFIED) {
      facts.setResult(parseResult(text));
    }
    if (facts.getResult() == RestartFacts.Result.RESULT_FAILURE && !facts.hasTimedOut()) {
      facts.setTimedOut(text.contains(TIMEOUT));
    }
    return facts.build();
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
