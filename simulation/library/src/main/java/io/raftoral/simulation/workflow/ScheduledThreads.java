package io.raftoral.simulation.workflow;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.AbstractOwnableSynchronizer;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Virtual threads that the event queue schedules. When one becomes runnable, the JDK passes its
 * continuation to an executor, which schedules an event. The event runs the continuation on the
 * simulator's thread until it parks.
 *
 * <p>A thread may block on a monitor that is held outside the simulation, for example when two
 * simulations load the same class. The event then waits for the monitor, so that the run stays
 * deterministic. It also waits for the locks of {@link #SHARED_LIBRARIES}. The holder of any other
 * lock may be a simulated thread that needs a turn.
 *
 * <p>The JDK's builder that takes an executor is package-private, so this needs {@code --add-opens
 * java.base/java.lang=ALL-UNNAMED}. The threads of a dead process are never resumed or unwound, as
 * in a real crash. They are garbage collected only with {@code -Djdk.trackAllThreads=false}.
 */
final class ScheduledThreads implements EngineThreads {
  /** The JDK internals that this class uses. */
  private record Internals(Constructor<?> builder, Field state, Set<Integer> atMonitor) {}

  private static final @Nullable Internals INTERNALS = internals();

  /** The timeout for a monitor that is held outside the simulation. */
  private static final int MONITOR_SECONDS = 20;

  /** Libraries that all simulations of a JVM use, and that hold their locks only briefly. */
  private static final List<String> SHARED_LIBRARIES =
      List.of("tools.jackson.", "com.fasterxml.", "ch.qos.logback.", "org.apache.logging.");

  private final Turns turns;
  private final Internals jdk;

  /** The continuation of a thread that has waited for a monitor. */
  private final SynchronousQueue<Runnable> unblocked = new SynchronousQueue<>();

  ScheduledThreads(Turns turns) {
    this.turns = turns;
    Internals internals = INTERNALS;
    if (internals == null) {
      throw new IllegalStateException(
          "a custom scheduler for virtual threads needs --add-opens java.base/java.lang=ALL-UNNAMED");
    }
    jdk = internals;
  }

  private static @Nullable Internals internals() {
    try {
      Constructor<?> builder =
          Class.forName("java.lang.ThreadBuilders$VirtualThreadBuilder")
              .getDeclaredConstructor(Executor.class);
      builder.setAccessible(true);
      Class<?> thread = Class.forName("java.lang.VirtualThread");
      return new Internals(
          builder,
          field(thread, "state"),
          Set.of(constant(thread, "BLOCKED"), constant(thread, "UNBLOCKED")));
    } catch (ReflectiveOperationException | InaccessibleObjectException unavailable) {
      // An unsupported JDK, or no --add-opens. HandedOverThreads is used instead.
      return null;
    }
  }

  private static Field field(Class<?> in, String name) throws ReflectiveOperationException {
    Field field = in.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  private static int constant(Class<?> in, String name) throws ReflectiveOperationException {
    return field(in, name).getInt(null);
  }

  static boolean available() {
    return INTERNALS != null;
  }

  /** The scheduler of one thread. */
  private final class ThreadScheduler implements Executor {
    private @Nullable Thread thread;

    /** The carrier thread, while the virtual thread runs. */
    private volatile @Nullable Thread carrier;

    /** Whether the monitor was released before the thread had finished unmounting. */
    private boolean monitorReleased;

    /** The threads that have resubmitted this one while its event found it parked on a lock. */
    private final BlockingQueue<Thread> lockWakers = new LinkedBlockingQueue<>();

    @Override
    public void execute(Runnable continuation) {
      if (isAtLock() && tryWakeCarrier()) {
        return;
      }
      if (!isAtMonitor()) {
        turns.soon(() -> run(continuation));
      } else if (Thread.currentThread() == carrier) {
        monitorReleased = true;
      } else if (carrier == null || !tryHandOver(continuation)) {
        // No event is waiting for the thread, because it was in Object.wait.
        turns.soon(() -> run(continuation));
      }
    }

    private boolean tryHandOver(Runnable continuation) {
      try {
        return unblocked.offer(continuation, MONITOR_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }

    private void run(Runnable continuation) {
      carrier = Thread.currentThread();
      do {
        monitorReleased = false;
        continuation.run();
      } while (isAtMonitor()
          ? monitorReleased || awaitMonitorRelease()
          : isAtLock() && awaitLockRelease());
      carrier = null;
    }

    private boolean isAtLock() {
      Object blocker = thread == null ? null : LockSupport.getBlocker(thread);
      return blocker instanceof AbstractOwnableSynchronizer
          && Lock.class.getPackageName().equals(blocker.getClass().getPackageName());
    }

    private synchronized boolean tryWakeCarrier() {
      return carrier != null && lockWakers.add(Thread.currentThread());
    }

    /** Returns whether a thread that has parked on a lock continues in the same turn. */
    private boolean awaitLockRelease() {
      try {
        if (lockWakers.isEmpty() && isInSharedLibrary()) {
          Thread waker = lockWakers.poll(MONITOR_SECONDS, TimeUnit.SECONDS);
          if (waker == carrier) {
            // Reading its stack resubmits a thread that is being woken. The waker may do so too.
            var _ = lockWakers.poll(1, TimeUnit.SECONDS);
          }
          if (waker != null) {
            lockWakers.clear();
            return true;
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      synchronized (this) {
        if (lockWakers.isEmpty()) {
          carrier = null;
        }
        lockWakers.clear();
        return carrier != null;
      }
    }

    private boolean isInSharedLibrary() {
      return thread != null
          && Arrays.stream(thread.getStackTrace())
              .map(StackTraceElement::getClassName)
              .filter(name -> !name.startsWith("java.") && !name.startsWith("jdk."))
              .limit(1)
              .anyMatch(name -> SHARED_LIBRARIES.stream().anyMatch(name::startsWith));
    }

    private boolean isAtMonitor() {
      try {
        return thread != null && jdk.atMonitor.contains(jdk.state.getInt(thread));
      } catch (IllegalAccessException impossible) {
        throw new IllegalStateException("JDK internals are no longer accessible", impossible);
      }
    }

    private boolean awaitMonitorRelease() {
      try {
        if (unblocked.poll(MONITOR_SECONDS, TimeUnit.SECONDS) != null) {
          return true;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      throw new IllegalStateException(
          "a simulated thread is blocked on a monitor that a thread outside the simulation holds");
    }
  }

  @Override
  public EngineRuntime.EngineThread spawn(String name, Runnable body) {
    ThreadScheduler scheduler = new ThreadScheduler();
    try {
      Thread.Builder.OfVirtual builder =
          (Thread.Builder.OfVirtual) jdk.builder.newInstance(scheduler);
      scheduler.thread = builder.name(name).unstarted(body);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot make a virtual thread: " + e, e);
    }
    scheduler.thread.start();
    return new ThreadHandle(scheduler.thread);
  }

  @Override
  public EngineRuntime.EngineThread current() {
    return new ThreadHandle(Thread.currentThread());
  }

  @Override
  public void park() {
    LockSupport.park(this);
  }

  /** The simulator is the scheduler, so yielding is deterministic. */
  @Override
  @SuppressWarnings("ThreadPriorityCheck")
  public void pause() {
    Thread.yield();
  }

  private record ThreadHandle(Thread thread) implements EngineRuntime.EngineThread {
    @Override
    public void wake() {
      LockSupport.unpark(thread);
    }

    @Override
    public void interrupt() {
      thread.interrupt();
    }

    @Override
    public StackTraceElement[] stackTrace() {
      return EngineThreads.shown(thread);
    }
  }
}
