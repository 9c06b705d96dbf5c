package io.raftoral.workflow.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.Change;
import io.raftoral.workflow.ChangePage;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Reads the assignments of one variable, page by page. Its cursor is the only state of a watch:
 * nodes keep none between requests. Each instance serves one call.
 */
final class Watch {
  /** The least time that the first read gets, so that a short wait still sees stored values. */
  private static final Duration MIN_READ = Duration.ofSeconds(5);

  /** The least duration of a stream's long polls, and of an outage that ends it. */
  private static final Duration STREAM_POLL = Duration.ofMinutes(5);

  /** The longest wait for earlier messages, which a slow handler can delay. */
  private static final Duration MAX_SETTLE = Duration.ofSeconds(1);

  /** Like {@link Change#LATEST}, but a poll omits a value that earlier messages replace. */
  private static final String SETTLED = "settled";

  private final Requester requester;
  private final LongSupplier clock;
  private final Duration timeout;
  private final Request.AwaitChanges first;
  private final ArrayDeque<Answer.Changes.Entry> unread = new ArrayDeque<>();
  private String cursor;
  private boolean ended;
  private boolean unsettled;

  Watch(Requester requester, LongSupplier clock, Duration timeout, Request.AwaitChanges first) {
    this.requester = requester;
    this.clock = clock;
    this.timeout = timeout;
    this.first = first;
    cursor = first.cursor().equals(SETTLED) ? Change.LATEST : first.cursor();
  }

  ChangePage poll(Duration wait) {
    Deadline deadline = open(wait);
    if (first.cursor().equals(SETTLED) && !unread.isEmpty()) {
      Answer.Changes.Entry last = unread.remove();
      if (!isReplacedByEarlierMessage(MAX_SETTLE)) {
        unread.addFirst(last);
      }
    }
    while (unread.isEmpty() && !ended && !deadline.isOver()) {
      fetch(true, deadline);
    }
    return new ChangePage(
        unread.stream().map(entry -> change(entry, Payloads::text)).toList(), cursor, ended);
  }

  <T extends @Nullable Object> T awaitValue(
      Function<byte[], T> decoder, Predicate<? super T> condition, Duration wait) {
    String subject =
        "variable \"" + first.variable() + "\" of workflow \"" + first.workflowId() + "\"";
    String end = "the run has completed";
    try {
      Deadline deadline = open(wait);
      for (boolean isLastValue = true; !unread.isEmpty() || !ended; isLastValue = false) {
        Answer.Changes.Entry entry = unread.poll();
        if (entry == null && deadline.isOver()) {
          String problem = new WaitDiagnosis(requester).problem(first.workflowId(), wait);
          throw new StillRunningException(
              subject
                  + " was assigned no matching value within "
                  + wait
                  + " (its initial value is not tested)"
                  + WaitDiagnosis.blockedSuffix(problem),
              problem);
        } else if (entry == null) {
          fetch(true, deadline);
        } else if (!entry.copied() || isLastCopy()) {
          T value = decoder.apply(entry.json());
          if (condition.test(value) && !(isLastValue && isReplacedByEarlierMessage(wait))) {
            return value;
          }
        }
      }
    } catch (WorkflowFailedException failed) {
      end = failed.getMessage();
    }
    throw new RefusedException(
        RefusedException.Code.RUN_ENDED, subject + " does not match, and will not change: " + end);
  }

  /**
   * Waits briefly until the run has processed earlier messages, and returns whether a message has
   * caused the next assignment.
   */
  private boolean isReplacedByEarlierMessage(Duration wait) {
    if (!unsettled || wait.isZero()) {
      return false;
    }
    Deadline deadline = Deadline.after(wait.compareTo(MAX_SETTLE) < 0 ? wait : MAX_SETTLE, clock);
    try {
      var ignored = requester.ask(Request.Query.barrier(first.workflowId()), deadline);
    } catch (RequestOutcomeUnknownException | RefusedException notSettled) {
      // A slow handler may have assigned the variable already.
    }
    try {
      Answer.Changes.Entry next = peekStored(MIN_READ);
      return next != null && next.causedByMessage() && !next.copied();
    } catch (RequestOutcomeUnknownException | RefusedException unavailable) {
      return false;
    }
  }

  /** Whether no further copy follows. A restart resumes with only the last value that it copies. */
  private boolean isLastCopy() {
    Answer.Changes.Entry next = peekStored(timeout);
    return next == null || !next.copied() || next.restarted();
  }

  /** Returns the next assignment, without waiting for one. */
  private Answer.Changes.@Nullable Entry peekStored(Duration limit) {
    try {
      for (String before = ""; unread.isEmpty() && !before.equals(cursor); ) {
        before = cursor;
        read(limit);
      }
    } catch (WorkflowFailedException reportedByNextRead) {
      return null;
    }
    return unread.peek();
  }

  <T extends @Nullable Object> Stream<Change<T>> stream(Function<byte[], T> decoder) {
    read(timeout);
    Source<T> source = new Source<>(decoder);
    return StreamSupport.stream(source, false).onClose(source::close);
  }

  /** Reads the first page, and returns the call's deadline. */
  private Deadline open(Duration wait) {
    if (wait.isNegative()) {
      throw new ConfigurationException("the time to wait must not be negative, but is " + wait);
    }
    Deadline deadline = Deadline.after(wait, clock);
    read(max(wait, MIN_READ));
    return deadline;
  }

  /** Reads a page without waiting for assignments. */
  private void read(Duration limit) {
    if (!fetch(false, Deadline.after(limit, clock))) {
      throw WaitMultiplexer.unknown(first, "no leader confirmed the read in time; try again");
    }
  }

  /** Requests the next page. Returns whether it came in time. */
  private boolean fetch(boolean waits, Deadline deadline) {
    Answer answer;
    try {
      answer = requester.ask(first.at(cursor, waits), deadline);
    } catch (RequestOutcomeUnknownException noResponse) {
      // A poll that begins just before its deadline gets no response even from a healthy node.
      if (waits && deadline.isOver()) {
        return false;
      }
      throw noResponse;
    }
    if (answer instanceof Answer.Failed failed) {
      throw ProtocolClient.failure(first.workflowId(), failed);
    }
    if (answer instanceof Answer.StillRunning) {
      return false;
    }
    Answer.Changes page = ProtocolClient.expected(Answer.Changes.class, answer);
    unread.addAll(page.entries());
    cursor = page.cursor();
    ended = page.ended();
    unsettled |= page.unsettled();
    return true;
  }

  private static Duration max(Duration a, Duration b) {
    return a.compareTo(b) > 0 ? a : b;
  }

  private static <T extends @Nullable Object> Change<T> change(
      Answer.Changes.Entry entry, Function<byte[], T> decoder) {
    return new Change<>(decoder.apply(entry.json()), entry.cursor(), entry.restarted());
  }

  /** The source of a stream. Closing it interrupts a request, but never the application's code. */
  private final class Source<T extends @Nullable Object>
      extends Spliterators.AbstractSpliterator<Change<T>> {
    private final Function<byte[], T> decoder;
    private volatile boolean closed;

    @GuardedBy("this")
    private @Nullable Thread blocked;

    Source(Function<byte[], T> decoder) {
      super(Long.MAX_VALUE, ORDERED | NONNULL);
      this.decoder = decoder;
    }

    @Override
    public boolean tryAdvance(Consumer<? super Change<T>> action) {
      while (unread.isEmpty() && !ended && enter()) {
        try {
          if (!fetch(true, Deadline.after(max(timeout, STREAM_POLL), clock))) {
            // Tells an idle run from an unavailable cluster.
            read(STREAM_POLL);
          }
        } catch (RaftoralException failure) {
          if (!closed) {
            throw failure;
          }
        } finally {
          leave();
        }
      }
      if (closed || unread.isEmpty()) {
        return false;
      }
      action.accept(change(unread.remove(), decoder));
      return true;
    }

    private synchronized boolean enter() {
      blocked = closed ? null : Thread.currentThread();
      return !closed;
    }

    private synchronized void leave() {
      blocked = null;
      if (closed) {
        var ignored = Thread.interrupted();
      }
    }

    synchronized void close() {
      closed = true;
      if (blocked != null) {
        blocked.interrupt();
      }
    }
  }
}
