package io.raftoral.workflow.internal.payload;

import java.util.Collections;
import java.util.Map;

/** Tells a client's own view of a result from a class that has nothing in common with it. */
public final class ResultViews {
  private ResultViews() {}

  /** Whether a value has read none of the properties of a stored object. */
  public static boolean readsNothing(TypedValue decoded, byte[] stored) {
    Map<String, Object> written = JsonTrees.properties(JsonTrees.parse(stored));
    Map<String, Object> read =
        JsonTrees.properties(
            JsonTrees.parse(decoded.payloads().encodeDecoded(decoded.type(), decoded.value())));
    return written != null && read != null && Collections.disjoint(written.keySet(), read.keySet());
  }
}
