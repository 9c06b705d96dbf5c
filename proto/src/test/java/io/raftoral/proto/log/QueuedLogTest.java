package io.raftoral.proto.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

class QueuedLogTest {
  private final CountDownLatch unblockLogger = new CountDownLatch(1);
  private final BlockingLogger backend = new BlockingLogger();
  private final Logger log = new QueuedLog(backend);

  /** A logger that blocks until the test releases it. */
  private class BlockingLogger extends LegacyAbstractLogger {
    private static final long serialVersionUID = 1L;

    private final transient List<String> lines = Collections.synchronizedList(new ArrayList<>());

    BlockingLogger() {
      name = "written";
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level,
        @Nullable Marker marker,
        String text,
        Object @Nullable [] arguments,
        @Nullable Throwable thrown) {
      try {
        unblockLogger.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      lines.add(
          level
              + " "
              + MessageFormatter.basicArrayFormat(text, arguments)
              + (thrown == null ? "" : " " + thrown.getMessage()));
    }

    @Override
    protected @Nullable String getFullyQualifiedCallerName() {
      return null;
    }

    @Override
    public boolean isTraceEnabled() {
      return false;
    }

    @Override
    public boolean isDebugEnabled() {
      return false;
    }

    @Override
    public boolean isInfoEnabled() {
      return true;
    }

    @Override
    public boolean isWarnEnabled() {
      return true;
    }

    @Override
    public boolean isErrorEnabled() {
      return true;
    }
  }

  @AfterEach
  void unblockTheWriterThread() {
    unblockLogger.countDown();
    QueuedLog.awaitWritten();
  }

  @Test
  void linesAreWrittenInOrderWithTheValuesAtLoggingTime() {
    List<String> members = new ArrayList<>(List.of("n1"));
    log.info("members are {}", members);
    members.add("n2");
    log.warn("members are {} and {}", members, "others", new IllegalStateException("why"));
    log.debug("not wanted");
    log.atError().log("a {}", "last one");
    unblockLogger.countDown();
    QueuedLog.awaitWritten();

    assertThat(backend.lines)
        .containsExactly(
            "INFO members are [n1]",
            "WARN members are [n1, n2] and others why",
            "ERROR a last one");
  }

  @Test
  void linesBeyondTheBoundAreDroppedAndCounted() {
    long before = QueuedLog.dropped();
    // The writer thread may already have taken one line from the queue.
    for (int i = 0; i < QueuedLog.MAX_WAITING + 10; i++) {
      log.info("line {}", i);
    }
    long dropped = QueuedLog.dropped() - before;
    assertThat(dropped).isBetween(9L, 10L);
    unblockLogger.countDown();
    QueuedLog.awaitWritten();
    log.info("after");
    QueuedLog.awaitWritten();

    assertThat(backend.lines)
        .hasSize((int) (QueuedLog.MAX_WAITING + 10 - dropped + 2))
        .startsWith("INFO line 0", "INFO line 1");
    assertThat(backend.lines.subList(backend.lines.size() - 2, backend.lines.size()))
        .containsExactly(
            "WARN " + dropped + " log lines were dropped because the logging backend was too slow",
            "INFO after");
  }

  @Test
  void aFailingAppenderDoesNotStopLogging() {
    unblockLogger.countDown();
    Logger broken =
        new QueuedLog(
            new BlockingLogger() {
              private static final long serialVersionUID = 1L;

              @Override
              protected void handleNormalizedLoggingCall(
                  Level level,
                  @Nullable Marker marker,
                  String text,
                  Object @Nullable [] arguments,
                  @Nullable Throwable thrown) {
                throw new IllegalStateException("the disk is full");
              }
            });
    long before = QueuedLog.dropped();
    broken.info("lost");
    QueuedLog.awaitWritten();
    assertThat(QueuedLog.dropped() - before).isEqualTo(1);
    log.info("kept");
    QueuedLog.awaitWritten();
    assertThat(backend.lines).endsWith("INFO kept");
  }
}
