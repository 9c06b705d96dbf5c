package io.raftoral.raft.driver;

import io.raftoral.raft.driver.RaftDriver.DriverStats;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The state shared by a driver's components: access to the disk, network and host, the loop's
 * inbox, the tick clock and the counters.
 *
 * <p>This class enforces that <b>a halted driver produces no output</b>. A node that can no longer
 * rely on its disk, or is being replaced within the same process, must not send another message.
 * The output methods may be called on any thread.
 */
final class DriverContext {
  /** The maximum number of suppressed listener exceptions; one bug may cause thousands. */
  private static final int MAX_SUPPRESSED_EXCEPTIONS = 8;

  final long node;
  final DriverConfig config;
  final DriverHost host;
  final Inbox inbox;
  final LeaseClock clock;
  private final LogStore log;
  private final Transport transport;

  private volatile boolean leaving;
  private volatile boolean halted;

  // Counters updated by the loop.
  long entries;
  long commands;
  long writes;
  long refusedProposals;

  /** Proposals rejected before the loop processed them, because of overload or shutdown. */
  final LongAdder refusedBeforeQueueing = new LongAdder();

  /**
   * Peer messages dropped because of a full inbox, an unknown group, a wrong recipient or an unused
   * message type.
   */
  final LongAdder droppedMessages = new LongAdder();

  private @Nullable DriverException thrownByListeners;

  DriverContext(DriverConfig config, LogStore log, Transport transport, DriverHost host) {
    this.node = config.node();
    this.config = config;
    this.log = log;
    this.transport = transport;
    this.host = host;
    this.inbox = new Inbox(host::wake);
    this.clock = new LeaseClock(config.tickNanos(), host.nowMs(), host.nanoTime());
  }

  DriverStats stats() {
    return new DriverStats(
        entries,
        commands,
        writes,
        refusedProposals + refusedBeforeQueueing.sum(),
        droppedMessages.sum());
  }

  void send(long group, List<Message> messages) {
    if (!messages.isEmpty() && !halted) {
      transport.send(group, messages);
    }
  }

  void compact(long group, long index) {
    if (!halted) {
      log.compact(group, index);
    }
  }

  long maxHeldBytes() {
    return log.maxHeldBytes();
  }

  void runApply(long group, Runnable task) {
    if (!halted) {
      host.runApply(group, task);
    }
  }

  /** Runs a task in the background; one that throws stops the driver. */
  void runBackground(long group, Runnable task) {
    if (!halted) {
      host.runBackground(
          group,
          () -> {
            try {
              task.run();
            } catch (Throwable failure) {
              fail(
                  "group "
                      + group
                      + ": the state could not be read, stored or made durable: "
                      + failure,
                  failure);
            }
          });
    }
  }

  /**
   * Makes the loop stop the driver. The message must state what happened and what to do. May be
   * called on any thread.
   */
  void fail(String message, Throwable cause) {
    DriverException failure = new DriverException(message, cause);
    inbox.call(
        null,
        () -> {
          throw failure;
        });
  }

  /** Begins a graceful shutdown, during which new proposals are rejected. */
  void leave() {
    leaving = true;
  }

  boolean isLeaving() {
    return leaving;
  }

  /** Suppresses all further output. */
  void halt() {
    halted = true;
  }

  boolean isHalted() {
    return halted;
  }

  // Calls a listener on the loop. An exception does not prevent calls to other listeners. It is an
  // application bug with unknown consequences, though, so the driver stops at the end of the pump.

  void callListener(Runnable listener) {
    try {
      listener.run();
    } catch (RuntimeException | Error e) {
      recordListenerFailure(e);
    }
  }

  /** Records an exception thrown by a listener. */
  void recordListenerFailure(Throwable thrown) {
    if (thrownByListeners == null) {
      thrownByListeners = new DriverException("a driver callback threw: " + thrown, thrown);
    } else if (thrownByListeners.getSuppressed().length < MAX_SUPPRESSED_EXCEPTIONS) {
      thrownByListeners.addSuppressed(thrown);
    }
  }

  /** Throws if any listener has thrown since the last call. */
  void rethrow() {
    DriverException failure = thrownByListeners;
    if (failure != null) {
      thrownByListeners = null;
      throw failure;
    }
  }
}
