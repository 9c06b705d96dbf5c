package io.raftoral.proto.log;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.slf4j.event.Level;
import org.slf4j.helpers.MessageFormatter;

/**
 * An asynchronous logger for threads that must not block. An appender can block forever on an
 * unread pipe, a full disk or a remote collector, which would hang a node's I/O threads or event
 * loop. One background thread per process therefore writes all lines, in order.
 *
 * <p>When the queue is full, lines are dropped. Their count is logged with the next line that is
 * written.
 */
@SuppressWarnings("deprecation") // SLF4J 1.7, which Kafka selects, has no other base class
public final class QueuedLog extends org.slf4j.helpers.MarkerIgnoringBase {
  private static final long serialVersionUID = 1L;

  /** The capacity of the queue, which all nodes in this process share. */
  static final int MAX_WAITING = 10_000;

  /** How long a node that is shutting down waits for its last lines to be written. */
  private static final long FLUSH_TIMEOUT_MS = 1_000;

  private static final int FULL_QUEUE_RETRY_MS = 10;
  private static final AtomicLong DROPPED = new AtomicLong();
  private static final Workers WRITER =
      Workers.occasional(
          MAX_WAITING,
          Thread.ofPlatform()
              .name("raftoral-diagnostics")
              .daemon(true)
              .inheritInheritableThreadLocals(false)
              .factory());

  /** When the current write started; 0 if there is none. */
  private static volatile long writingSinceNs;

  /** How many dropped lines have been reported. Confined to the writer thread. */
  private static long reportedDrops;

  /** Whether lines are written synchronously, on the calling thread. */
  private static volatile boolean synchronous;

  /** Whether a simulation has muted this thread. The threads that it starts share the flag. */
  private static final InheritableThreadLocal<@Nullable AtomicBoolean> MUTED =
      new InheritableThreadLocal<>();

  private final transient Logger target;

  /** Writes to {@code target}. */
  QueuedLog(Logger target) {
    this.target = target;
    name = target.getName();
  }

  /** Returns the logger named after {@code owner}. */
  public static Logger of(Class<?> owner) {
    return of(owner.getName());
  }

  /** The logger with this name. */
  public static Logger of(String name) {
    return new QueuedLog(LoggerFactory.getLogger(name));
  }

  /**
   * Makes logging synchronous for the whole process. Simulations need this: the writer thread could
   * otherwise wake a simulated thread outside the scheduler's control.
   */
  public static void writeAtOnce() {
    synchronous = true;
  }

  /**
   * Discards the lines of the calling thread, and of the threads that it starts, until the returned
   * action runs. Only for simulations: it has no effect before {@link #writeAtOnce}.
   */
  public static Runnable mute() {
    AtomicBoolean outer = MUTED.get();
    AtomicBoolean muted = new AtomicBoolean(true);
    MUTED.set(muted);
    return () -> {
      muted.set(false);
      MUTED.set(outer);
    };
  }

  /** Whether the calling thread is {@linkplain #mute muted}. */
  public static boolean isMuted() {
    AtomicBoolean muted = synchronous ? MUTED.get() : null;
    return muted != null && muted.get();
  }

  /** Returns how many lines this process has dropped. */
  public static long dropped() {
    return DROPPED.get();
  }

  /** Returns how long the current write has been blocked, in seconds. */
  public static long stalledSeconds() {
    long sinceNs = writingSinceNs;
    return sinceNs == 0 ? 0 : TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - sinceNs);
  }

  /** Waits briefly for the queued lines to be written, in case the process is about to exit. */
  public static void awaitWritten() {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(FLUSH_TIMEOUT_MS);
    CountDownLatch written = new CountDownLatch(1);
    boolean queued = false;
    try {
      while (!queued && System.nanoTime() - deadlineNs < 0) {
        queued = enqueue(written::countDown);
        if (!queued) {
          Thread.sleep(FULL_QUEUE_RETRY_MS);
        }
      }
      // A timeout means that the appender is blocked. The lines stay queued.
      var ignored = written.await(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean enqueue(Runnable task) {
    try {
      WRITER.execute(task);
      return true;
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      // The writer starts on demand, which fails while the process is at its thread limit.
      return false;
    }
  }

  private boolean isEnabled(Level level) {
    return switch (level) {
      case ERROR -> isErrorEnabled();
      case WARN -> isWarnEnabled();
      case INFO -> isInfoEnabled();
      case DEBUG -> isDebugEnabled();
      case TRACE -> isTraceEnabled();
    };
  }

  /** As in SLF4J, a last argument that is an exception is logged with its stack trace. */
  private void submitAll(Level level, String message, Object... arguments) {
    int last = arguments.length - 1;
    if (last >= 0 && arguments[last] instanceof Throwable thrown) {
      submit(level, message, thrown, Arrays.copyOf(arguments, last));
    } else {
      submit(level, message, null, arguments);
    }
  }

  private void submit(
      Level level, String message, @Nullable Throwable thrown, Object... arguments) {
    if (!isEnabled(level) || isMuted()) {
      return;
    }
    List<Object> values = new ArrayList<>();
    for (Object argument : arguments) {
      // Format the argument now, because it may be mutable.
      values.add(MessageFormatter.format("{}", argument).getMessage());
    }
    if (thrown != null) {
      values.add(thrown);
    }
    Object[] line = values.toArray();
    if (synchronous) {
      log(level, message, line);
      return;
    }
    Map<String, String> context = MDC.getCopyOfContextMap();
    long droppedBefore = DROPPED.get();
    if (!enqueue(() -> write(level, message, line, context, droppedBefore))) {
      DROPPED.incrementAndGet();
    }
  }

  private void write(
      Level level,
      String message,
      Object[] values,
      @Nullable Map<String, String> context,
      long droppedBefore) {
    writingSinceNs = System.nanoTime();
    try {
      if (droppedBefore > reportedDrops) {
        target.warn(
            "{} log lines were dropped because the logging backend was too slow",
            droppedBefore - reportedDrops);
        reportedDrops = droppedBefore;
      }
      if (context != null) {
        MDC.setContextMap(context);
      }
      log(level, message, values);
    } catch (RuntimeException e) {
      // The appender failed, so the failure cannot be logged.
      DROPPED.incrementAndGet();
    } finally {
      writingSinceNs = 0;
      MDC.clear();
    }
  }

  private void log(Level level, String message, Object[] values) {
    switch (level) {
      case ERROR -> target.error(message, values);
      case WARN -> target.warn(message, values);
      case INFO -> target.info(message, values);
      case DEBUG -> target.debug(message, values);
      case TRACE -> target.trace(message, values);
    }
  }

  @Override
  public void trace(String message) {
    submit(Level.TRACE, message, null);
  }

  @Override
  public void trace(String message, Object argument) {
    submit(Level.TRACE, message, null, argument);
  }

  @Override
  public void trace(String message, Object first, Object second) {
    submitAll(Level.TRACE, message, first, second);
  }

  @Override
  public void trace(String message, Object... arguments) {
    submitAll(Level.TRACE, message, arguments);
  }

  @Override
  public void trace(String message, Throwable thrown) {
    submit(Level.TRACE, message, thrown);
  }

  @Override
  public void debug(String message) {
    submit(Level.DEBUG, message, null);
  }

  @Override
  public void debug(String message, Object argument) {
    submit(Level.DEBUG, message, null, argument);
  }

  @Override
  public void debug(String message, Object first, Object second) {
    submitAll(Level.DEBUG, message, first, second);
  }

  @Override
  public void debug(String message, Object... arguments) {
    submitAll(Level.DEBUG, message, arguments);
  }

  @Override
  public void debug(String message, Throwable thrown) {
    submit(Level.DEBUG, message, thrown);
  }

  @Override
  public void info(String message) {
    submit(Level.INFO, message, null);
  }

  @Override
  public void info(String message, Object argument) {
    submit(Level.INFO, message, null, argument);
  }

  @Override
  public void info(String message, Object first, Object second) {
    submitAll(Level.INFO, message, first, second);
  }

  @Override
  public void info(String message, Object... arguments) {
    submitAll(Level.INFO, message, arguments);
  }

  @Override
  public void info(String message, Throwable thrown) {
    submit(Level.INFO, message, thrown);
  }

  @Override
  public void warn(String message) {
    submit(Level.WARN, message, null);
  }

  @Override
  public void warn(String message, Object argument) {
    submit(Level.WARN, message, null, argument);
  }

  @Override
  public void warn(String message, Object first, Object second) {
    submitAll(Level.WARN, message, first, second);
  }

  @Override
  public void warn(String message, Object... arguments) {
    submitAll(Level.WARN, message, arguments);
  }

  @Override
  public void warn(String message, Throwable thrown) {
    submit(Level.WARN, message, thrown);
  }

  @Override
  public void error(String message) {
    submit(Level.ERROR, message, null);
  }

  @Override
  public void error(String message, Object argument) {
    submit(Level.ERROR, message, null, argument);
  }

  @Override
  public void error(String message, Object first, Object second) {
    submitAll(Level.ERROR, message, first, second);
  }

  @Override
  public void error(String message, Object... arguments) {
    submitAll(Level.ERROR, message, arguments);
  }

  @Override
  public void error(String message, Throwable thrown) {
    submit(Level.ERROR, message, thrown);
  }

  @Override
  public boolean isTraceEnabled() {
    return target.isTraceEnabled();
  }

  @Override
  public boolean isDebugEnabled() {
    return target.isDebugEnabled();
  }

  @Override
  public boolean isInfoEnabled() {
    return target.isInfoEnabled();
  }

  @Override
  public boolean isWarnEnabled() {
    return target.isWarnEnabled();
  }

  @Override
  public boolean isErrorEnabled() {
    return target.isErrorEnabled();
  }
}
