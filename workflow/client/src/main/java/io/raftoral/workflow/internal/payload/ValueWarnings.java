package io.raftoral.workflow.internal.payload;

import io.raftoral.proto.log.QueuedLog;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/** Logs each problem of a value class once per process. Messages must not contain values. */
public final class ValueWarnings {
  private static final Logger LOG = QueuedLog.of(ValueWarnings.class);
  private static final int MAX_REMEMBERED = 10_000;
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  private ValueWarnings() {}

  /** Logs a message, unless one was logged for the same problem. */
  public static void once(String problem, String message) {
    if (LOGGED.size() >= MAX_REMEMBERED) {
      LOGGED.clear();
    }
    if (LOGGED.add(problem)) {
      LOG.warn("{}", message);
    }
  }
}
