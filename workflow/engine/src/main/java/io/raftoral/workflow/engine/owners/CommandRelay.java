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
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.engine.state.CommandCodec;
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
 * Brings the commands of this process's workflows into the log, whoever leads.
 *
 * <p>To another node they travel in bundles, one at a time: what is proposed meanwhile goes with the next one, so a lone command
 * leaves at once and a busy node sends few messages.
 *
 * <p>Rule <b>Once a term</b>: a command goes to the leader once a term, in order, and again only when an entry of a later term is
 * applied here and the command was not before it. Only then it is certain that it is lost: terms never decrease along a log. So an
 * election costs the workflows of a healthy owner nothing, and no command is applied twice. What was applied is recognised by its
 * bytes, in the order in which it was sent.
 *
 * <p>Rule <b>Now or never</b>: what a client asks for goes into the log soon, or never. A node that was cut off for an hour would
 * otherwise start what the client has long had started elsewhere, once more if that run is forgotten by then.
 *
 * <p>Any thread, where not said. Listeners are told without the lock, and never from within {@link #propose}.
 *
 * <p><b>Nobody who proposes waits for the lock.</b> Workflows propose with their run's lock held. If one of them waited, it would give
 * its carrier back and get the next one only after all side effects that compute just then; until then its run would stand still, and
 * so would whoever comes to that lock: the apply thread, and with it the node. So commands are left in {@link #arrivals}, and whoever has
 * the lock takes them from there once more after it has let go.
 */
public final class CommandRelay {
  /** Bytes and commands of one bundle; a single larger command is let through. */
  static final int MAX_BUNDLE_BYTES = 512 << 10;

  static final int MAX_BUNDLE = 4_096;

  /** Bytes that may wait to be sent; beyond them commands are refused. */
  static final long MAX_WAITING_BYTES = 64 << 20;

  /** How soon a bundle is sent again that got no answer. */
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
   * Changes nothing: takes the place of a command that comes too late, in a bundle that the leader may have had before. Each process has
   * its own, or what another one has given up would be taken for this one's.
   */
  private final byte[] nothing;

  /** Whether commands count in later terms, since workflows have owners. */
  private final BooleanSupplier outlastsTerms;

  private final ReentrantLock lock = new ReentrantLock();

  /** Proposed, and not looked at. Any thread. */
  private final Queue<Item> arrivals = new ConcurrentLinkedQueue<>();

  /** In {@link #arrivals} and {@link #next}. Any thread. */
  private final AtomicLong waitingBytes = new AtomicLong();

  private volatile boolean stopped;

  // Guarded by the lock.

  /** Not sent in this term. */
  private final ArrayDeque<Item> next = new ArrayDeque<>();

  /** Sent in this term, in order; it is not known yet what became of them. */
  private final ArrayDeque<Item> sent = new ArrayDeque<>();

  private @Nullable Bundle underWay;
  private long number;
  private RoleChange role = new RoleChange(0, Message.NOBODY, false);

  /** Of the newest entry that was applied here. */
  private long appliedTerm;

  private long appliedIndex;

  /** Whoever proposes a command that has to outlast the leader. */
  public interface Lasting extends ProposalListener {
    /** Whether the command is still of use. Asked without locks, and with the relay's held. */
    boolean isWanted();
  }

  /** A command, and what is known of it. */
  private final class Item implements ProposalListener {
    final byte[] command;
    final ProposalListener listener;
    final long sinceNanos = runtime.nanoTime();
    volatile long index = NOT_APPENDED;

    /** Whether it is certain that it is not in the log of this term, and it waits for the next one. */
    boolean returned;

    boolean applied;

    /** Whether {@link #nothing} goes to the leader in its place, which may have had it before. */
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
        // From within the group's door: the listener's locks come before this one.
        refuse(List.of(listener), reason);
      } else {
        listener.refused(reason, leader);
      }
    }

    /** Looks whether these bytes are what became of it in the log. */
    void compare(byte[] entry, int from, int to, List<ProposalListener> lost) {
      boolean replaced = givenUp && Arrays.equals(nothing, 0, nothing.length, entry, from, to);
      if (replaced) {
        lost.add(listener);
      }
      applied = replaced || Arrays.equals(command, 0, command.length, entry, from, to);
    }

    /** Rule <b>Now or never</b>. */
    boolean isTooLate() {
      return runtime.nanoTime() - sinceNanos > times.permitMs() * NANOS_PER_MS && !isWanted();
    }

    boolean isWanted() {
      return outlastsTerms.getAsBoolean() && listener instanceof Lasting lasting && lasting.isWanted();
    }
  }

  /** What was sent together, to be told from others by its identity. */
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

  /** Nothing is sent before {@link #role} names a leader. */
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
    // Members of older releases apply it as well. Runs are numbered from 1, so none is ever called this.
    nothing = CommandCodec.encode(new Command.Wake(0, NO_RUN | self.node() << Integer.SIZE ^ self.life(), 0));
    this.appliedTerm = appliedTerm;
    this.outlastsTerms = outlastsTerms;
  }

  /**
   * Proposes a command.
   *
   * @param command not to be changed any more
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

  /** Sends what was proposed, unless another thread has the lock: that one does, after it has let go. */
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

  /** Sends what waits, if the leader is known and this node has applied an entry of its term. */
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

  /** A bundle is repeated until it is answered, or a later term has begun. */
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
          // This node has got it with a snapshot, which does not say what became of it.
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

  /** This is who leads. */
  public void role(RoleChange change) {
    locked(
        () -> {
          role = change;
          send();
        });
  }

  /** These entries were applied, and all who had to know have been told. */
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

  /** All that was sent before is decided: what was not applied is lost, and goes to the new leader if it is still of use. */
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
   * The state was replaced by one that contains everything up to {@code index}, an entry of {@code term}. What became of the commands
   * in it is not known; whoever proposed them has begun anew.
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

  /** Nothing is sent any more. */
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
