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

  /** Whether an outcome is a JSON result. A failure begins with an exception's class name. */
  static boolean isSuccess(String value) {
    return value.isEmpty()
        || "{[\"-0123456789".indexOf(value.charAt(0)) >= 0
        || Set.of("null", "true", "false").contains(value);
  }
}
