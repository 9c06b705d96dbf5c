package io.raftoral.workflow.internal.engine.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Summarizes the warnings that an outage would repeat for thousands of runs. The first ten lines
 * about one subject in a minute are logged, and one more line counts the rest. Thread-safe.
 */
public final class RepeatedLines {
  private static final int LINES_PER_WINDOW = 10;
  private static final long WINDOW_MS = 60_000;
  private static final int MAX_SUBJECTS = 256;

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;

  @GuardedBy("lock")
  private Map<Subject, Long> counts = new LinkedHashMap<>();

  @GuardedBy("lock")
  private long windowStartNanos;

  @GuardedBy("lock")
  private boolean isSummaryDue;

  private record Subject(Logger log, String text) {}

  public RepeatedLines(EngineRuntime runtime) {
    this.runtime = runtime;
  }

  /** Counts a line about a subject, and returns whether the caller should log it. */
  public boolean admit(Logger log, String subject) {
    lock.lock();
    try {
      long ageMs = TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime() - windowStartNanos);
      if (counts.isEmpty() || ageMs >= WINDOW_MS && !isSummaryDue) {
        counts.clear();
        windowStartNanos = runtime.nanoTime();
        ageMs = 0;
      }
      Subject key = new Subject(log, subject);
      if (counts.size() >= MAX_SUBJECTS && !counts.containsKey(key)) {
        key = new Subject(log, "other subjects");
      }
      if (counts.merge(key, 1L, Long::sum) <= LINES_PER_WINDOW) {
        return true;
      }
      if (!isSummaryDue) {
        isSummaryDue = true;
        runtime.schedulePoll(WINDOW_MS - ageMs, this::summarize);
      }
      return false;
    } finally {
      lock.unlock();
    }
  }

  /** Logs how many lines were omitted, and starts a new window. */
  public void summarize() {
    Map<Subject, Long> ended;
    lock.lock();
    try {
      ended = counts;
      counts = new LinkedHashMap<>();
      isSummaryDue = false;
    } finally {
      lock.unlock();
    }
    ended.forEach((subject, count) -> {
      if (count > LINES_PER_WINDOW) {
        subject.log.warn(
            "Omitted {} more lines in the last minute about {}",
            count - LINES_PER_WINDOW,
            subject.text);
      }
    });
  }
}
