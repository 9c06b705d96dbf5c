package io.raftoral.workflow.engine.owners;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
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
 * Forwards the commands of this process's workflows to the current leader, and retries them across leader changes.
 *
 * <p>Commands for a remote leader are sent in bundles, with one bundle in flight. Commands proposed in the meantime go
 * into the next bundle, so a single command is sent immediately and a busy node sends few messages.
 *
 * <p>Rule <b>Once a term</b>: commands are submitted to the leader in order, once per term. A command is resubmitted
 * only after this node has applied an entry of a later term without having applied the command. Only then is it
 * certainly lost, because terms never decrease along the log. An election therefore does not disturb the workflows of
 * a healthy owner, and no command is applied twice. Applied commands are recognized by their bytes, in the order in
 * which they were sent.
 *
 * <p>Rule <b>Now or never</b>: a client's command expires unless it is sent promptly. Otherwise a node that was
 * partitioned for an hour would start a workflow that the client has since started through another node, and the
 * workflow would run twice if the first run had already been deleted.
 *
 * <p>Thread-safe unless noted. Listeners are called without the lock, and never from within {@link #propose}.
 *
 * <p><b>Proposers never block on the lock.</b> A workflow proposes while holding its run's lock. If it blocked, it
 * would release its carrier thread and get another only after all currently CPU-bound side effects. That would stall
 * the run and every thread that needs the run's lock, including the apply thread and thus the node. Proposers
 * therefore add commands to {@link #arrivals}, and the lock holder checks that queue again after unlocking.
 */
public final class CommandRelay {
  /** The maximum size of a bundle. A single larger command is sent in a bundle of its own. */
  static final int MAX_BUNDLE_BYTES = 512 << 10;

  static final int MAX_BUNDLE = 4_096;

  /** The maximum size of all unsent commands. Further commands are refused. */
  static final long MAX_WAITING_BYTES = 64 << 20;

  /** The delay before an unacknowledged bundle is resent. */
  static final long AGAIN_MS = 20;

  private static final long NOT_APPENDED = Long.MAX_VALUE;
  private static final long NO_RUN = 1L << 62;
  private static final long NANOS_PER_MS = 1_000_000;

  private final EngineRuntime runtime;
  private final PermitTimes times;
  private final Group group;
  private final Courier courier;
  private final Holder self;

  /**
   * A no-op that replaces an expired command in a bundle that the leader may already have received. It is unique to
   * this process, so that another process's expired command is not mistaken for a local one.
   */
  private final byte[] nothing;

  /** Whether commands remain valid in later terms, which is the case when workflows have owners. */
  private final BooleanSupplier outlastsTerms;

  private final ReentrantLock lock = new ReentrantLock();

  /** Proposed commands that have not been moved to {@link #next} yet. Accessed without the lock. */
  private final Queue<Item> arrivals = new ConcurrentLinkedQueue<>();

  /** The size of the commands in {@link #arrivals} and {@link #next}. Accessed without the lock. */
  private final AtomicLong waitingBytes = new AtomicLong();

  private volatile boolean stopped;

  // Guarded by the lock.

  /** Commands that have not been sent in this term. */
  private final ArrayDeque<Item> next = new ArrayDeque<>();

  /** Commands sent in this term, in order, whose result is not known yet. */
  private final ArrayDeque<Item> sent = new ArrayDeque<>();

  private @Nullable Bundle underWay;
  private long number;
  private RoleChange role = new RoleChange(0, Message.NOBODY, false);

  /** The term of the last applied entry. */
  private long appliedTerm;

  private long appliedIndex;

  /** A listener whose command is resubmitted after a leader change. */
  public interface Lasting extends ProposalListener {
    /** Whether the command is still needed. Must not take locks, because it is called with the relay's lock held. */
    boolean isWanted();
  }

  /** A command and its delivery state. */
  private final class Item implements ProposalListener {
    final byte[] command;
    final ProposalListener listener;
    final long sinceNanos = runtime.nanoTime();
    volatile long index = NOT_APPENDED;

    /** Whether the command is known not to be in this term's log, and waits for the next term. */
    boolean returned;

    boolean applied;

    /**
     * Whether the command has expired, so that {@link #nothing} is sent instead. The leader may already have the
     * original.
     */
    boolean givenUp;

    Item(byte[] command, ProposalListener listener) {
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
      locked(
          () -> {
            returned = reason == Reason.NOT_LEADER && isWanted() && sent.contains(this);
            if (!returned) {
              sent.remove(this);
            }
          });
      if (returned) {
        return;
      }
      if (lock.isHeldByCurrentThread()) {
        // Called from within Group.propose. Defer the callback: the listener's locks precede the relay's in the lock
        // order.
        refuse(List.of(listener), reason);
      } else {
        listener.refused(reason, leader);
      }
    }

    /** Sets {@link #applied} if the given bytes are this command, or the no-op that replaced it. */
    void compare(byte[] entry, int from, int to, List<ProposalListener> lost) {
      boolean replaced = givenUp && Arrays.equals(nothing, 0, nothing.length, entry, from, to);
      if (replaced) {
        lost.add(listener);
      }
      applied = replaced || Arrays.equals(command, 0, command.length, entry, from, to);
    }

    /** Whether the command has expired under rule <b>Now or never</b>. */
    boolean isTooLate() {
      return runtime.nanoTime() - sinceNanos > times.permitMs() * NANOS_PER_MS && !isWanted();
    }

    boolean isWanted() {
      return outlastsTerms.getAsBoolean() && listener instanceof Lasting lasting && lasting.isWanted();
    }
  }

  /** Commands that are sent in one request. Compared by identity. */
  private static final class Bundle {
    final long term;
    final long number;
    final List<Item> items;

    Bundle(long term, long number, List<Item> items) {
      this.term = term;
      this.number = number;
      this.items = items;
    }
  }

  /** Creates a relay. It sends nothing until {@link #role} reports a leader. */
  public CommandRelay(
      EngineRuntime runtime,
      PermitTimes times,
      Group group,
      Courier courier,
      Holder self,
      long appliedTerm,
      BooleanSupplier outlastsTerms) {
    this.runtime = runtime;
    this.times = times;
    this.group = group;
    this.courier = courier;
    this.self = self;
    // Older releases can apply this command too. Run numbers count up from 1, so no run ever has this number.
    nothing = CommandCodec.encode(new Command.Wake(0, NO_RUN | self.node() << Integer.SIZE ^ self.life(), 0));
    this.appliedTerm = appliedTerm;
    this.outlastsTerms = outlastsTerms;
  }

  /**
   * Proposes a command without blocking.
   *
   * @param command must not be modified afterwards
   */
  public void propose(byte[] command, ProposalListener listener) {
    long before = waitingBytes.getAndAdd(command.length);
    if (stopped || before > 0 && before + command.length > MAX_WAITING_BYTES) {
      waitingBytes.addAndGet(-command.length);
      refuse(List.of(listener), stopped ? Reason.STOPPED : Reason.OVERLOADED);
      return;
    }
    arrivals.add(new Item(command, listener));
    takeIn();
  }

  /** Sends newly proposed commands. If another thread holds the lock, that thread sends them after unlocking. */
  private void takeIn() {
    while (!arrivals.isEmpty() && !lock.isHeldByCurrentThread() && lock.tryLock()) {
      try {
        send();
      } finally {
        lock.unlock();
      }
    }
  }

  private void locked(Runnable action) {
    lock.lock();
    try {
      action.run();
    } finally {
      lock.unlock();
    }
    takeIn();
  }

  private void refuse(List<ProposalListener> listeners, Reason reason) {
    if (!listeners.isEmpty()) {
      runtime.schedule(0, () -> listeners.forEach(listener -> listener.refused(reason, Message.NOBODY)));
    }
  }

  // --------------------------------------------------------------------------------------------- with the lock

  /** Sends the unsent commands, if the leader is known and this node has applied an entry of its term. */
  private void send() {
    for (Item item = arrivals.poll(); item != null; item = arrivals.poll()) {
      if (!stopped) {
        next.addLast(item);
      }
    }
    if (next.isEmpty() || role.leader() == Message.NOBODY || role.term() != appliedTerm) {
      return;
    }
    List<ProposalListener> late = new ArrayList<>();
    if (role.leads()) {
      while (!next.isEmpty()) {
        Item item = takeNext();
        if (item.isTooLate()) {
          late.add(item.listener);
          continue;
        }
        sent.addLast(item);
        group.propose(List.of(item.command), appliedTerm, item);
      }
    } else if (underWay == null) {
      List<Item> items = new ArrayList<>();
      long bytes = 0;
      while (!next.isEmpty()
          && (items.isEmpty() || items.size() < MAX_BUNDLE && bytes + next.getFirst().command.length <= MAX_BUNDLE_BYTES)) {
        Item item = takeNext();
        if (item.isTooLate()) {
          late.add(item.listener);
          continue;
        }
        bytes += item.command.length;
        items.add(item);
      }
      if (!items.isEmpty()) {
        Bundle bundle = new Bundle(appliedTerm, ++number, items);
        underWay = bundle;
        bring(bundle, role.leader());
      }
    }
    refuse(late, Reason.NOT_LEADER);
  }

  private Item takeNext() {
    Item item = next.removeFirst();
    waitingBytes.addAndGet(-item.command.length);
    return item;
  }

  private void bring(Bundle bundle, long leader) {
    bundle.items.forEach(item -> item.givenUp |= item.isTooLate());
    Request.Bundle request =
        new Request.Bundle(
            self, bundle.term, bundle.number, bundle.items.stream().map(item -> item.givenUp ? nothing : item.command).toList());
    Futures.whenDone(
        courier.ask(leader, request),
        answer -> answered(bundle, answer),
        failure -> answered(bundle, null));
  }

  /** Resends a bundle until it is acknowledged or a later term begins. */
  private void bringAgain(Bundle bundle) {
    locked(
        () -> {
          if (underWay == bundle && !stopped) {
            if (role.term() == bundle.term && role.leader() != Message.NOBODY && !role.leads()) {
              bring(bundle, role.leader());
            } else {
              runtime.schedule(AGAIN_MS, () -> bringAgain(bundle));
            }
          }
        });
  }

  private void answered(Bundle bundle, @Nullable Answer answer) {
    if (!(answer instanceof Answer.Taken taken)) {
      runtime.schedule(AGAIN_MS, () -> bringAgain(bundle));
      return;
    }
    List<Runnable> told = new ArrayList<>();
    locked(() -> answered(bundle, taken, told));
    told.forEach(Runnable::run);
  }

  private void answered(Bundle bundle, Answer.Taken taken, List<Runnable> told) {
    if (underWay != bundle) {
      return;
    }
    underWay = null;
    for (int i = 0; i < bundle.items.size(); i++) {
      Item item = bundle.items.get(i);
      if (i < taken.indexes().size()) {
        long index = taken.indexes().get(i);
        item.index = index;
        told.add(() -> item.listener.appended(bundle.term, index));
        if (!item.applied && index <= appliedIndex) {
          // This node received the entry as part of a snapshot, so the command's result is unknown.
          told.add(() -> item.listener.refused(Reason.NOT_LEADER, Message.NOBODY));
        } else if (!item.applied) {
          sent.addLast(item);
        }
      } else {
        Reason reason = reason(taken.refusal());
        if (reason == Reason.NOT_LEADER && item.isWanted()) {
          item.returned = true;
          sent.addLast(item);
        } else {
          told.add(() -> item.listener.refused(reason, Message.NOBODY));
        }
      }
    }
    send();
  }

  private static Reason reason(String name) {
    for (Reason reason : ProposalResult.Reason.values()) {
      if (reason.name().equals(name)) {
        return reason;
      }
    }
    return Reason.OVERLOADED;
  }

  // ------------------------------------------------------------------------------------------ the apply thread

  /** Records the current leader and term. */
  public void role(RoleChange change) {
    locked(
        () -> {
          role = change;
          send();
        });
  }

  /** Matches applied entries with sent commands. Called after all other listeners have been notified of the batch. */
  public void applied(List<Committed> batch) {
    List<ProposalListener> lost = new ArrayList<>();
    locked(
        () -> {
          for (Committed entry : batch) {
            if (entry.term() > appliedTerm) {
              termBegan(entry.term(), lost);
            }
            if (entry instanceof Committed.Commands commands && !(sent.isEmpty() && underWay == null)) {
              commands.read((bytes, at, length) -> applied(bytes, at, at + length, lost));
            }
            appliedIndex = entry.index();
          }
          send();
        });
    refuse(lost, Reason.NOT_LEADER);
  }

  private void applied(byte[] entry, int from, int to, List<ProposalListener> lost) {
    Iterator<Item> order = sent.iterator();
    while (order.hasNext()) {
      Item first = order.next();
      if (!first.returned) {
        first.compare(entry, from, to, lost);
        if (first.applied) {
          order.remove();
        }
        return;
      }
    }
    if (underWay != null) {
      for (Item first : underWay.items) {
        if (!first.applied) {
          first.compare(entry, from, to, lost);
          return;
        }
      }
    }
  }

  /**
   * Starts a new term. Sent commands that have not been applied are lost; those still needed are queued for the new
   * leader.
   */
  private void termBegan(long term, List<ProposalListener> lost) {
    appliedTerm = term;
    number = 0;
    if (underWay != null) {
      underWay.items.stream().filter(item -> !item.applied).forEach(sent::addLast);
      underWay = null;
    }
    while (!sent.isEmpty()) {
      Item item = sent.removeLast();
      if (item.isWanted()) {
        item.returned = false;
        item.index = NOT_APPENDED;
        next.addFirst(item);
        waitingBytes.addAndGet(item.command.length);
      } else {
        lost.addFirst(item.listener);
      }
    }
  }

  /**
   * Handles a restored snapshot that ends at {@code index} and {@code term}. The results of the commands in it are
   * unknown, and their proposers have already restarted from the new state.
   */
  public void restored(long index, long term) {
    List<ProposalListener> lost = new ArrayList<>();
    locked(
        () -> {
          appliedIndex = index;
          if (term > appliedTerm) {
            termBegan(term, lost);
          }
          sent.removeIf(item -> item.index <= index && lost.add(item.listener));
          send();
        });
    refuse(lost, Reason.NOT_LEADER);
  }

  /** Stops sending and discards pending commands. */
  public void stop() {
    stopped = true;
    locked(
        () -> {
          next.clear();
          sent.clear();
          underWay = null;
        });
  }
}
