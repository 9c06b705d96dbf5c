package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.SearchValues;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The searchable parts of unencrypted values in the payload store. The index never waits for that
 * store: a search that needs such a value downloads it, and leaves its parts here. Thread-safe.
 */
final class LargeFields {
  /** The name under which the value itself is kept, if it is a scalar. */
  static final String WHOLE = "";

  private static final int MAX_CACHED = 10_000;

  private final Envelopes envelopes;
  private final Collection<String> names;
  private final Map<ValueReference, Map<String, String>> cache =
      Collections.synchronizedMap(
          new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(
                Map.Entry<ValueReference, Map<String, String>> eldest) {
              return size() > MAX_CACHED;
            }
          });

  LargeFields(Envelopes envelopes, Collection<String> names) {
    this.envelopes = envelopes;
    this.names = names;
  }

  /** Whether a stored value can be searched once it is downloaded. */
  static boolean isDownloadable(byte[] stored) {
    ValueReference large = ValueReference.of(stored);
    return large != null && large.keyId().isEmpty();
  }

  /** Returns the parts of a value by name; null unless it has been downloaded. */
  @Nullable Map<String, String> cached(byte[] stored) {
    ValueReference large = ValueReference.of(stored);
    return large != null ? cache.get(large) : null;
  }

  /** Downloads a value unless it is cached, and returns the number of bytes read. */
  int download(String workflowId, byte[] stored) {
    if (cached(stored) != null) {
      return 0;
    }
    byte[] json = envelopes.open("a searchable value of \"" + workflowId + "\"", stored);
    String scalar = SearchValues.of(json);
    cache.put(
        Objects.requireNonNull(ValueReference.of(stored)),
        scalar == null ? SearchValues.fields(json, names) : Map.of(WHOLE, scalar));
    return json.length;
  }
}
