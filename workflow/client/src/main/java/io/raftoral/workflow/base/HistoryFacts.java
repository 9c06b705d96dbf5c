package io.raftoral.workflow.base;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import java.util.Map;

/** The part of a history page that is not public API. */
public interface HistoryFacts {
  /** Keyed by branch label and position. Nodes of release 0.5.0 and older send none. */
  Map<String, RestartFacts> restartFacts();
}
