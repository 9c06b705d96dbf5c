package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the commands of this process's workflows to the current leader, and retries them across
 * leader changes.
 *
 * <p>Commands for a remote leader are sent in bundles, with one bundle in flight. Commands proposed
 * in the meantime go into the next bundle, so a single command is sent immediately and a busy node
 * sends few messages.
 *
 * <p>Rule <b>Once a term</b>: commands are submitted to the leader in order, once per term. A
 * command is resubmitted only after this node has applied an entry of a later term without having
 * applied the command. Only then is it certainly lost, because terms never decrease along the log.
 * An election therefore does not disturb the workflows of a healthy owner, and no command is
 * applied twice. Applied commands are recognized by their bytes, in the order in which they were
 * sent.
 *
 * <p>Rule <b>Now or never</b>: a client's command expires unless it is sent promptly. Otherwise a
 * node that was partitioned for an hour would start a workflow that the client has since started
 * through another node, and the workflow would run twice if the first run had already been deleted.
 *
 * <p>Thread-safe unless noted. Listeners are called without the lock, and never from within {@link
 * #propose}.
 *
 * <p><b>Proposers never block on the lock.</b> A workflow proposes while holding its run's lock. If
 * it blocked, it would release its carrier thread and get another only after all currently
 * CPU-bound side effects. That would stall the run and every thread that needs the run's lock,
 * including the apply thread and thus the node. Proposers therefore add commands to {@link
 * #arrivals}, and the lock holder checks that queue again after unlocking.
 */
public final class CommandRelay {
  /** The maximum size of a bundle. A single larger command is sent in a bundle of its own. */
  static final int MAX_BUNDLE_BYTES = 512 << 10;

  static final int MAX_BUNDLE_COMMANDS = 4_096;

  /** The maximum size of all unsent commands. Further commands are refused. */
  static final long MAX_WAITING_BYTES = 64 << 20;

  /** The delay before an unacknowledged bundle is resent. */
  static final long RESEND_DELAY_MS = 20;

  private static final long NOT_APPENDED = Long.MAX_VALUE;
  private static final long NO_RUN = 1L << 62;
  private static final long NANOS_PER_MS = 1_000_000;

  private final EngineRuntime runtime;
  private final LeaseTimes times;
  private final Group group;
  private final PeerChannel channel;
  private final Holder self;

  /**
   * A no-op that replaces an expired command in a bundle that the leader may already have received.
   * It is unique to this process, so that another process's expired command is not mistaken for a
   * local one.
   */
  private final byte[] noOp;

  /** Whether commands remain valid in later terms, which is the case when workflows have owners. */
  private final BooleanSupplier outlastsTerms;

  private final ReentrantLock lock = new ReentrantLock();

  /**
   * Proposed commands that have not been moved to {@link #unsent} yet. Accessed without the lock.
   */
  private final Queue<PendingCommand> arrivals = new ConcurrentLinkedQueue<>();

  /**
   * The size of the commands in {@link #arrivals} and {@link #unsent}. Accessed without the lock.
   */
  private final AtomicLong waitingBytes = new AtomicLong();

  private volatile boolean stopped;

  // Guarded by the lock.

  /** Commands that have not been sent in this term. */
  private final ArrayDeque<PendingCommand> unsent = new ArrayDeque<>();

  /** Commands sent in this term, in order, whose result is not known yet. */
  private final ArrayDeque<PendingCommand> sent = new ArrayDeque<>();

  private @Nullable Bundle inFlight;
  private long bundleNumber;
  private RoleChange role = new RoleChange(0, Message.NOBODY, false);

  /** The term of the last applied entry. */
  private long appliedTerm;

  private long appliedIndex;

  /** A listener whose command is resubmitted after a leader change. */
  public interface RetryableListener extends ProposalListener {
    /**
     * Whether the command is still needed. Must not take locks, because it is called with the
     * relay's lock held.
     */
    boolean isWanted();
  }

  /** A command and its delivery state. */
  private final class PendingCommand implements ProposalListener {
    final byte[] command;
    final ProposalListener listener;
    final long proposedNanos = runtime.nanoTime();
    volatile long index = NOT_APPENDED;

    /** Whether the command is known not to be in this term's log, and waits for the next term. */
    boolean awaitsNextTerm;

    boolean applied;

    /**
     * Whether the command has expired, so that {@link #noOp} is sent instead. The leader may
     * already have the original.
     */
    boolean expired;

    PendingCommand(byte[] command, ProposalListener listener) {
      this.command = command;
      this.listener = listener;
    }

    @Override
    public void appended(long term, long appendedAt) {
      index = appendedAt;
      listener.appended(term, appendedAt);
    }

    @Override
    public void refused(Reason reason, long leader) {
      withLock(() -> {
        awaitsNextTerm = reason == Reason.NOT_LEADER && isWanted() && sent.contains(this);
        if (!awaitsNextTerm) {
          sent.remove(this);
        }
      });
      if (awaitsNextTerm) {
        return;
      }
      if (lock.isHeldByCurrentThread()) {
        // Called from within Group.propose. Defer the callback: the listener's locks precede the
        // relay's in the lock
        // order.
        refuse(List.of(listener), reason);
      } else {
        listener.refused(reason, leader);
      }
    }

    /** Sets {@link #applied} if the given bytes are this command, or the no-op that replaced it. */
    void markIfApplied(
        byte[] entry, int from, int to, List<ProposalListener> lostCommandListeners) {
      boolean replaced = expired && Arrays.equals(noOp, 0, noOp.length, entry, from, to);
      if (replaced) {
        lostCommandListeners.add(listener);
      }
      applied = replaced || Arrays.equals(command, 0, command.length, entry, from, to);
    }

    /** Whether the command has expired under rule <b>Now or never</b>. */
    boolean isExpired() {
      return runtime.nanoTime() - proposedNanos > times.leaseMs() * NANOS_PER_MS && !isWanted();
    }

    boolean isWanted() {
      return outlastsTerms.getAsBoolean()
          && listener instanceof RetryableListener retryable
          && retryable.isWanted();
    }
  }

  /** Commands that are sent in one request. Compared by identity. */
  private static final class Bundle {
    final long term;
    final long number;
    final List<PendingCommand> items;

    Bundle(long term, long number, List<PendingCommand> items) {
      this.term = term;
      this.number = number;
      this.items = items;
    }
  }

  /** Creates a relay. It sends nothing until {@link #onRoleChange} reports a leader. */
  public CommandRelay(
      EngineRuntime runtime,
      LeaseTimes times,
      Group group,
      PeerChannel channel,
      Holder self,
      long appliedTerm,
      BooleanSupplier outlastsTerms) {
    this.runtime = runtime;
    this.times = times;
    this.group = group;
    this.channel = channel;
    this.self = self;
    // Run numbers count up from 1, so no run ever has this number.
    noOp =
        CommandCodec.encode(
            new Command.Wake(0, NO_RUN | self.node() << Integer.SIZE ^ self.life(), 0));
    this.appliedTerm = appliedTerm;
    this.outlastsTerms = outlastsTerms;
  }

  /**
   * Proposes a command without blocking.
   *
   * @param command must not be modified afterwards
   */
  public void propose(byte[] command, ProposalListener listener) {
    long previousBytes = waitingBytes.getAndAdd(command.length);
    if (stopped || previousBytes > 0 && previousBytes + command.length > MAX_WAITING_BYTES) {
      waitingBytes.addAndGet(-command.length);
      refuse(List.of(listener), stopped ? Reason.STOPPED : Reason.OVERLOADED);
      return;
    }
    arrivals.add(new PendingCommand(command, listener));
    drainArrivals();
  }

  /**
   * Sends newly proposed commands. If another thread holds the lock, that thread sends them after
   * unlocking.
   */
  private void drainArrivals() {
    while (!arrivals.isEmpty() && !lock.isHeldByCurrentThread() && lock.tryLock()) {
      try {
        send();
      } finally {
        lock.unlock();
      }
    }
  }

  private void withLock(Runnable action) {
    lock.lock();
    try {
      action.run();
    } finally {
      lock.unlock();
    }
    drainArrivals();
  }

  private void refuse(List<ProposalListener> listeners, Reason reason) {
    if (!listeners.isEmpty()) {
      runtime.schedule(
          0, () -> listeners.forEach(listener -> listener.refused(reason, Message.NOBODY)));
    }
  }

  // The following methods run under the lock.

  /**
   * Sends the unsent commands, if the leader is known and this node has applied an entry of its
   * term.
   */
  private void send() {
    for (PendingCommand item = arrivals.poll(); item != null; item = arrivals.poll()) {
      if (!stopped) {
        unsent.addLast(item);
      }
    }
    if (unsent.isEmpty() || role.leader() == Message.NOBODY || role.term() != appliedTerm) {
      return;
    }
    List<ProposalListener> expiredCommandListeners = new ArrayList<>();
    if (role.leads()) {
      while (!unsent.isEmpty()) {
        PendingCommand item = takeNext();
        if (item.isExpired()) {
          expiredCommandListeners.add(item.listener);
          continue;
        }
        sent.addLast(item);
        group.propose(List.of(item.command), appliedTerm, item);
      }
    } else if (inFlight == null) {
      List<PendingCommand> items = new ArrayList<>();
      long bytes = 0;
      while (!unsent.isEmpty()
          && (items.isEmpty()
              || items.size() < MAX_BUNDLE_COMMANDS
                  && bytes + unsent.getFirst().command.length <= MAX_BUNDLE_BYTES)) {
        PendingCommand item = takeNext();
        if (item.isExpired()) {
          expiredCommandListeners.add(item.listener);
          continue;
        }
        bytes += item.command.length;
        items.add(item);
      }
      if (!items.isEmpty()) {
        Bundle bundle = new Bundle(appliedTerm, ++bundleNumber, items);
        inFlight = bundle;
        sendBundle(bundle, role.leader());
      }
    }
    refuse(expiredCommandListeners, Reason.NOT_LEADER);
  }

  private PendingCommand takeNext() {
    PendingCommand item = unsent.removeFirst();
    waitingBytes.addAndGet(-item.command.length);
    return item;
  }

  private void sendBundle(Bundle bundle, long leader) {
    bundle.items.forEach(item -> item.expired |= item.isExpired());
    Request.Bundle request =
        new Request.Bundle(
            self,
            bundle.term,
            bundle.number,
            bundle.items.stream().map(item -> item.expired ? noOp : item.command).toList());
    Futures.whenDone(
        channel.send(leader, request),
        answer -> onResponse(bundle, answer),
        failure -> onResponse(bundle, null));
  }

  /** Resends a bundle until it is acknowledged or a later term begins. */
  private void resendBundle(Bundle bundle) {
    withLock(() -> {
      if (inFlight == bundle && !stopped) {
        if (role.term() == bundle.term && role.leader() != Message.NOBODY && !role.leads()) {
          sendBundle(bundle, role.leader());
        } else {
          runtime.schedule(RESEND_DELAY_MS, () -> resendBundle(bundle));
        }
      }
    });
  }

  private void onResponse(Bundle bundle, @Nullable Answer answer) {
    if (!(answer instanceof Answer.BundleReceipt receipt)) {
      runtime.schedule(RESEND_DELAY_MS, () -> resendBundle(bundle));
      return;
    }
    List<Runnable> callbacks = new ArrayList<>();
    withLock(() -> onResponse(bundle, receipt, callbacks));
    callbacks.forEach(Runnable::run);
  }

  private void onResponse(Bundle bundle, Answer.BundleReceipt receipt, List<Runnable> callbacks) {
    if (inFlight != bundle) {
      return;
    }
    inFlight = null;
    for (int i = 0; i < bundle.items.size(); i++) {
      PendingCommand item = bundle.items.get(i);
      if (i < receipt.indexes().size()) {
        long index = receipt.indexes().get(i);
        item.index = index;
        callbacks.add(() -> item.listener.appended(bundle.term, index));
        if (!item.applied && index <= appliedIndex) {
          // This node received the entry as part of a snapshot, so the command's result is unknown.
          callbacks.add(() -> item.listener.refused(Reason.NOT_LEADER, Message.NOBODY));
        } else if (!item.applied) {
          sent.addLast(item);
        }
      } else {
        Reason reason = parseReason(receipt.refusal());
        if (reason == Reason.NOT_LEADER && item.isWanted()) {
          item.awaitsNextTerm = true;
          sent.addLast(item);
        } else {
          callbacks.add(() -> item.listener.refused(reason, Message.NOBODY));
        }
      }
    }
    send();
  }

  private static Reason parseReason(String name) {
    for (Reason reason : ProposalResult.Reason.values()) {
      if (reason.name().equals(name)) {
        return reason;
      }
    }
    return Reason.OVERLOADED;
  }

  // The following methods run on the apply thread.

  /** Records the current leader and term. */
  public void onRoleChange(RoleChange change) {
    withLock(() -> {
      role = change;
      send();
    });
  }

  /**
   * Matches applied entries with sent commands. Called after all other listeners have been notified
   * of the batch.
   */
  public void onApplied(List<Committed> batch) {
    List<ProposalListener> lostCommandListeners = new ArrayList<>();
    withLock(() -> {
      for (Committed entry : batch) {
        if (entry.term() > appliedTerm) {
          beginTerm(entry.term(), lostCommandListeners);
        }
        if (entry instanceof Committed.Commands commands && !(sent.isEmpty() && inFlight == null)) {
          commands.read(
              (bytes, at, length) -> matchApplied(bytes, at, at + length, lostCommandListeners));
        }
        appliedIndex = entry.index();
      }
      send();
    });
    refuse(lostCommandListeners, Reason.NOT_LEADER);
  }

  private void matchApplied(
      byte[] entry, int from, int to, List<ProposalListener> lostCommandListeners) {
    Iterator<PendingCommand> sentCommands = sent.iterator();
    while (sentCommands.hasNext()) {
      PendingCommand first = sentCommands.next();
      if (!first.awaitsNextTerm) {
        first.markIfApplied(entry, from, to, lostCommandListeners);
        if (first.applied) {
          sentCommands.remove();
        }
        return;
      }
    }
    if (inFlight != null) {
      for (PendingCommand first : inFlight.items) {
        if (!first.applied) {
          first.markIfApplied(entry, from, to, lostCommandListeners);
          return;
        }
      }
    }
  }

  /**
   * Starts a new term. Sent commands that have not been applied are lost; those still needed are
   * queued for the new leader.
   */
  private void beginTerm(long term, List<ProposalListener> lostCommandListeners) {
    appliedTerm = term;
    bundleNumber = 0;
    if (inFlight != null) {
      inFlight.items.stream().filter(item -> !item.applied).forEach(sent::addLast);
      inFlight = null;
    }
    while (!sent.isEmpty()) {
      PendingCommand item = sent.removeLast();
      if (item.isWanted()) {
        item.awaitsNextTerm = false;
        item.index = NOT_APPENDED;
        unsent.addFirst(item);
        waitingBytes.addAndGet(item.command.length);
      } else {
        lostCommandListeners.addFirst(item.listener);
      }
    }
  }

  /**
   * Handles a restored snapshot that ends at {@code index} and {@code term}. The results of the
   * commands in it are unknown, and their proposers have already restarted from the new state.
   */
  public void onRestored(long index, long term) {
    List<ProposalListener> lostCommandListeners = new ArrayList<>();
    withLock(() -> {
      appliedIndex = index;
      if (term > appliedTerm) {
        beginTerm(term, lostCommandListeners);
      }
      sent.removeIf(item -> item.index <= index && lostCommandListeners.add(item.listener));
      send();
    });
    refuse(lostCommandListeners, Reason.NOT_LEADER);
  }

  /** Stops sending and discards pending commands. */
  public void stop() {
    stopped = true;
    withLock(() -> {
      unsent.clear();
      sent.clear();
      inFlight = null;
    });
  }
}
