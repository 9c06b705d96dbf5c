package io.raftoral.raft.driver;

import io.raftoral.raft.driver.RaftDriver.DriverStats;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of a driver share: the ways out to disk, network and host, the inbox that leads
 * back to the loop, the clock of ticks, and what is counted.
 *
 * <p>One rule stands here: <b>once the driver is halted, nothing leaves</b>. A node that may no
 * longer rely on its disk, or that is being replaced in the same process, must not say another
 * word.
 */
final class DriverContext {
  /** How many exceptions of listeners are kept; thousands may share one bug. */
  private static final int MAX_KEPT = 8;

  final long node;
  final DriverConfig config;
  final DriverHost host;
  final Inbox inbox;
  final LeaseClock clock;
  final Rounds rounds;
  private final LogStore log;
  private final Transport transport;

  private volatile boolean leaving;
  private volatile boolean halted;

  // What the loop counts.
  long entries;
  long commands;
  long writes;
  long refusedProposals;

  /** Refusals that happened on callers' threads, because there was no room. */
  final LongAdder refusedAtTheDoor = new LongAdder();

  /**
   * Messages of peers that were dropped: no room, no such group, not for this node, or of a kind
   * that is not used.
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
    this.rounds = new Rounds(host);
    this.clock = new LeaseClock(config.tickNanos(), host.nowMs(), host.nanoTime());
  }

  DriverStats stats() {
    return new DriverStats(
        entries,
        commands,
        writes,
        refusedProposals + refusedAtTheDoor.sum(),
        droppedMessages.sum());
  }

  // To the outside. Any thread.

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

  // How the driver ends.

  /**
   * Has the loop stop the driver, with a message that says what happened and what to do. Any
   * thread.
   */
  void fail(String message, Throwable cause) {
    DriverException failure = new DriverException(message, cause);
    inbox.call(
        null,
        () -> {
          throw failure;
        });
  }

  /** The driver is leaving: from now on it takes nothing new. */
  void leave() {
    leaving = true;
  }

  boolean isLeaving() {
    return leaving;
  }

  /** From now on nothing leaves. */
  void halt() {
    halted = true;
  }

  boolean isHalted() {
    return halted;
  }

  // Listeners, which the loop calls. One that throws does not keep the others from being called.
  // But it is a bug of the
  // embedder which the driver cannot judge, so the driver stops at the end of the pump.

  void tell(Runnable listener) {
    try {
      listener.run();
    } catch (RuntimeException | Error e) {
      threw(e);
    }
  }

  /** A listener threw. */
  void threw(Throwable thrown) {
    if (thrownByListeners == null) {
      thrownByListeners = new DriverException("a driver callback threw: " + thrown, thrown);
    } else if (thrownByListeners.getSuppressed().length < MAX_KEPT) {
      thrownByListeners.addSuppressed(thrown);
    }
  }

  /** Throws what listeners threw since this was called last, if anything. */
  void rethrow() {
    DriverException failure = thrownByListeners;
    if (failure != null) {
      thrownByListeners = null;
      throw failure;
    }
  }
}
