package io.raftoral.raft.driver;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The only input queue of the {@link RaftDriver} loop: a linked list to which any thread appends
 * without a lock, and which the loop consumes. It is Dmitry Vyukov's intrusive queue, with a tail
 * that can be closed.
 *
 * <p>The inbox itself is unbounded. Inputs that peers or callers can generate without limit must
 * acquire a {@link Quota} first.
 *
 * <p><b>Wake-ups.</b> {@code awake} is true from when the host is notified until the loop ends its
 * iteration. Only the thread that sets it notifies the host, so a burst of inputs costs one
 * wake-up, and inputs that arrive while the loop is busy cost none. The loop clears the flag and
 * <em>then</em> rechecks the queue: either it sees a new input, or the producer sees the cleared
 * flag.
 */
@SuppressWarnings("ReferenceEquality") // List nodes are compared by identity.
final class Inbox {
  private static final Input CLOSED = new Call(null, Inbox::nothing, Inbox::nothing);

  private final AtomicReference<Input> tail;
  private final AtomicBoolean awake = new AtomicBoolean();
  private final Runnable wake;

  /** The last input taken; its successor is the next one. Confined to the loop. */
  private Input head = new Call(null, Inbox::nothing, Inbox::nothing);

  Inbox(Runnable wake) {
    this.wake = wake;
    this.tail = new AtomicReference<>(head);
  }

  /**
   * An event for the loop to process. Each input is its own list node, so posting allocates
   * nothing, and an input can be posted only once.
   */
  abstract static class Input {
    private static final VarHandle NEXT;

    static {
      try {
        NEXT = MethodHandles.lookup().findVarHandle(Input.class, "next", Input.class);
      } catch (ReflectiveOperationException e) {
        throw new ExceptionInInitializerError(e);
      }
    }

    /** The next input, once its producer has linked it. */
    private volatile @Nullable Input next;

    /** Processes this input on the loop. Returns the group that may now have output, or null. */
    abstract @Nullable GroupLoop take();

    /**
     * Rejects any waiting caller. Called instead of {@link #take()} when the driver has stopped.
     */
    void refuse() {}
  }

  /** An input that needs no class of its own. */
  private static final class Call extends Input {
    private final @Nullable GroupLoop group;
    private final Runnable action;
    private final Runnable refusal;

    Call(@Nullable GroupLoop group, Runnable action, Runnable refusal) {
      this.group = group;
      this.action = action;
      this.refusal = refusal;
    }

    @Override
    @Nullable GroupLoop take() {
      action.run();
      return group;
    }

    @Override
    void refuse() {
      refusal.run();
    }
  }

  private static void nothing() {}

  /**
   * Runs {@code action} on the loop, which then processes the output of {@code group}. Does nothing
   * if the driver has stopped.
   */
  void call(@Nullable GroupLoop group, Runnable action) {
    post(new Call(group, action, Inbox::nothing));
  }

  /** Runs {@code action} on the loop, or {@code refusal} if the driver stops before that. */
  void call(GroupLoop group, Runnable action, Runnable refusal) {
    if (!post(new Call(group, action, refusal))) {
      refusal.run();
    }
  }

  /**
   * Appends an input and wakes the loop. Returns false, without appending, if the inbox is closed.
   */
  boolean post(Input input) {
    boolean taken = postQuietly(input);
    if (taken) {
      signal();
    }
    return taken;
  }

  /** Appends an input without waking the loop, which sees it in its current or next iteration. */
  boolean postQuietly(Input input) {
    Input before;
    do {
      before = tail.get();
      if (before == CLOSED) {
        return false;
      }
    } while (!tail.compareAndSet(before, input));
    // Until the next line, the new tail is not linked: poll() sees the end of the list, but
    // hasMore() returns true. This release write pairs with the loop's volatile read.
    Input.NEXT.setRelease(before, input);
    return true;
  }

  /** Removes and returns the next input, or null if none is available yet. */
  @Nullable Input poll() {
    Input next = head.next;
    if (next != null) {
      // Without this a consumed input that was moved to the old generation would keep all later
      // ones alive until the old generation is collected.
      Input.NEXT.setOpaque(head, (Input) null);
      head = next;
    }
    return next;
  }

  /** Requests another loop iteration. */
  void signal() {
    if (!awake.get() && awake.compareAndSet(false, true)) {
      wake.run();
    }
  }

  /** Ends a loop iteration, and requests another if inputs remain. */
  void endIteration() {
    awake.set(false);
    if (hasMore()) {
      signal();
    }
  }

  /** Whether anything was posted that has not been taken. */
  boolean hasMore() {
    Input last = tail.get();
    return last != head && last != CLOSED;
  }

  /** Closes the inbox to new inputs. All inputs posted earlier can still be polled. */
  void shut() {
    Input last = tail.getAndSet(CLOSED);
    if (last == CLOSED) {
      return;
    }
    // A poster may have swapped the tail but not linked its node yet; spin until it has.
    for (Input at = head; at != last; ) {
      Input next = at.next;
      if (next == null) {
        Thread.onSpinWait();
      } else {
        at = next;
      }
    }
  }

  /**
   * A limit on the number and size of pending items. Any thread acquires, and the loop releases.
   *
   * <p>Both counters share one long, so that admission costs one atomic addition: the count is in
   * the upper 24 bits, and the bytes are in the lower 40.
   */
  static final class Quota {
    private static final int BYTES_BITS = 40;
    private static final long ONE_ITEM = 1L << BYTES_BITS;
    private static final long BYTES_MASK = ONE_ITEM - 1;

    private final AtomicLong used = new AtomicLong();
    private final long maxCount;
    private final long maxBytes;

    /**
     * Caps the limits at no more than half of each counter's range, so that temporarily exceeding a
     * limit cannot overflow.
     */
    Quota(long maxCount, long maxBytes) {
      this.maxCount = Math.min(maxCount, 1L << 22);
      this.maxBytes = Math.min(maxBytes, BYTES_MASK / 2);
    }

    /**
     * Tries to reserve capacity for one item. An oversized item is admitted if no bytes are
     * pending.
     */
    boolean tryAcquire(long bytes) {
      long before = used.getAndAdd(ONE_ITEM + bytes);
      long waiting = before & BYTES_MASK;
      if (before >>> BYTES_BITS < maxCount && (waiting + bytes <= maxBytes || waiting == 0)) {
        return true;
      }
      used.getAndAdd(-(ONE_ITEM + bytes));
      return false;
    }

    /** Releases reserved capacity. */
    void release(int count, long bytes) {
      used.getAndAdd(-(count * ONE_ITEM + bytes));
    }
  }
}
