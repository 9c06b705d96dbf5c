package io.raftoral.workflow.engine.limiter;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.engine.cluster.GroupClock;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Lending;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Acquires and releases queue permits for the side effects of this process. An effect requests a permit before it
 * runs. The permit is released when the body has actually returned, regardless of who owns the workflow by then.
 *
 * <p>Requests and releases are commands sent through the {@linkplain Ownership#relay relay}, which orders and batches
 * them and reports losses. Responses arrive as applied events. A permit that is no longer wanted when it is granted is
 * released at once, so none leaks if commands are lost, repeated or replaced by a snapshot. Under load most effects
 * need no command: see {@link LentPlaces}.
 *
 * <p>Thread-safe. Runs are woken without holding the lock.
 */
public final class Places implements Lingering.Sender {
  /** Heartbeats sent per permit timeout. */
  private static final int KEPT_BY = 6;

  /** An effect starts only if the last heartbeat is no older than the permit timeout divided by this number. */
  private static final int HEARD_IN = 3;

  /** The delay before repeating a request to a queue that is missing, full or draining. */
  static final long AGAIN_MS = 1_000;

  /** How long a permit is kept for a run that is being rebuilt and has to replay up to the effect. */
  private static final long RETURN_MS = 5_000;

  /** The time after which a woken run is late in claiming its queue position: half the time a permit is reserved. */
  public static final long LATE_CLAIM_MS = 5_000;

  /** The delay before a lost command is sent again. */
  private static final long LOST_MS = 50;

  private static final Logger LOG = QueuedLog.of(Places.class);

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final Ownership ownership;
  private final GroupClock clock;
  private final ClusterCapabilities capabilities;
  private final StateReader reader;
  private final Holder self;

  private final Lingering lingering;

  /** Permits whose bodies have returned. They are released with the next request or outcome, or after lingering. */
  private final Queue<Long> returned = new ConcurrentLinkedQueue<>();

  /** Events from the entries that are being applied. Apply thread only. */
  private final List<Applied> news = new ArrayList<>();

  // Guarded by the lock. Volatile fields are also read without it.

  /** Pending and granted requests, by number. */
  private final Map<Long, Asked> asked = new LinkedHashMap<>();

  /** The same requests by the effect's location in its run, until the body has returned. */
  private final Map<Seat, Asked> seats = new HashMap<>();

  /** Requests whose runs are about to be rebuilt, by run number. */
  private final Map<Long, List<Asked>> left = new HashMap<>();

  /** The numbers of granted permits that may not be used until another heartbeat has been applied. */
  private final List<Long> unconfirmed = new ArrayList<>();

  private final LentPlaces lent;

  private boolean sweeping;

  private long numbers;

  /** How long this process may go without a heartbeat before it loses its first permit. */
  private volatile long silenceMs = QueueLimits.DEFAULT_KEPT.toMillis();

  /** The time of the last applied heartbeat, on the group clock. */
  private volatile long heardMs;

  /** The timer for the next heartbeat; null if none is scheduled. */
  private EngineRuntime.@Nullable Cancellable keeping;

  private boolean leaving;
  private volatile boolean stopped;

  public Places(EngineRuntime runtime, Ownership ownership, GroupClock clock, ClusterCapabilities capabilities, StateReader reader,
      Lingering lingering, int busyEffects) {
    this.lingering = lingering;
    this.runtime = runtime;
    this.ownership = ownership;
    this.clock = clock;
    this.capabilities = capabilities;
    this.reader = reader;
    self = ownership.self();
    lent = new LentPlaces(runtime, busyEffects, new Borrower());
  }

  /** The location of an effect in its run. */
  private record Seat(long run, BranchPath branch, long position) {}

  /** Which replicated request, if any, stands for a waiting effect: see {@link WaitingEffects}. */
  private enum Question {
    NONE,
    INHERITED,
    OWN
  }

  /** An effect's request for a permit, and the permit once it is granted. */
  public final class Asked {
    private final QueueEntry entry;
    private final int ownerSlot;
    private final Command.Ref run;
    private final String effect;
    private final Seat seat;
    private volatile Runnable wake;
    private long number;
    private boolean warned;

    /** Whether the queue rejected the request, which will be retried. */
    private boolean refused;

    private Question question = Question.NONE;

    /** Whether the run may be suspended until the group grants the permit. If so, it gets no cached permit. */
    private boolean maySleep;

    private volatile boolean begun;
    private volatile boolean given;

    /** The permit is usable after a heartbeat at or after this time. Written before {@link #given}. */
    private volatile long heardFromMs;

    private Asked(QueueEntry entry, RunInfo run, String effect, Seat seat, Runnable wake) {
      this.entry = entry;
      ownerSlot = run.ownerSlot();
      this.run = new Command.Ref(run.run(), run.slot());
      this.effect = effect;
      this.seat = seat;
      this.wake = wake;
    }

    /** Returns whether the permit is granted and usable. */
    public boolean isGiven() {
      // Read the heartbeat first: a lost permit is marked as not granted before the next heartbeat is recorded.
      long heard = heardMs;
      return given && heard >= heardFromMs;
    }

    public String queue() {
      return entry.queue();
    }

    /**
     * Returns whether the body may start now: the permit will last long enough even if this process crashes or is
     * partitioned.
     */
    public boolean isCurrent() {
      return isHeard() && isGiven();
    }

    /**
     * Prepares the request for the suspension of its run. If it is still pending, adds its number to {@code numbers}
     * and returns true; the run may then sleep until the permit is granted.
     */
    public boolean isToCome(List<Long> numbers) {
      try (ShortLock _ = lock.hold()) {
        if (isHeldBack()) {
          askAgain(this);
        }
        maySleep = true;
        return !given && !refused && numbers.add(number);
      }
    }

    private boolean isHeldBack() {
      return !given && question == Question.NONE;
    }

    public void begins() {
      begun = true;
    }

    /** Detaches the request from a thread that is being discarded. The rebuilt run finds it again on this node. */
    public void leave() {
      // The request must not keep the discarded thread in memory.
      wake = () -> {};
      boolean returns = returns();
      try (ShortLock _ = lock.hold()) {
        maySleep = true;
        if (returns && asked.get(number) == this) {
          left.computeIfAbsent(run.run(), _ -> new ArrayList<>()).add(this);
          if (given) {
            keepForAWhile();
          }
        }
      }
    }

    /** Returns whether the run is open, awake and still owned by this process. Reads the store. */
    private boolean returns() {
      if (stopped || ownership.epoch(ownerSlot) == Ownership.PASSIVE) {
        return false;
      }
      RunHead head = reader.headOrNull(run.slot(), run.run());
      return head != null && !head.status().ended() && !head.asleep();
    }

    private void keepForAWhile() {
      runtime.schedule(RETURN_MS, this::giveBackIfLeft);
    }

    private void giveBackIfLeft() {
      try (ShortLock _ = lock.hold()) {
        List<Asked> ofRun = left.get(run.run());
        if (ofRun != null && ofRun.contains(this)) {
          forget(this);
          giveBack();
        }
      }
    }

    /** Delays the release after an interrupt: the remote service may still be processing the call. */
    public void giveBackLater(long beganMs) {
      long leftMs = beganMs + reader.placesKeptMs(entry.queue()) - clock.nowMs();
      if (leftMs > 0) {
        runtime.schedule(leftMs, this::giveBack);
      } else {
        giveBack();
      }
    }

    /** Passes the permit of a finished body to the next local effect, or caches or releases it. */
    public void passOn() {
      Asked next;
      try (ShortLock _ = lock.hold()) {
        if (!begun || asked.get(number) != this) {
          giveBack();
          return;
        }
        seats.remove(seat, this);
        if (!lent.mayPass(number)) {
          giveBackSoon();
          return;
        }
        next = asked.get(lent.firstWaiting(entry));
        if (next == null) {
          lent.spare(number);
          return;
        }
        if (next.maySleep || next.refused) {
          giveBack();
          return;
        }
        asked.remove(next.number);
        if (!next.isHeldBack() && !lent.bequeaths(entry, next.number)) {
          Places.this.giveBack(next.number);
        }
        lent.pass(number, next.run, next.effect);
        next.has(number);
      }
      next.wake.run();
    }

    /** Batches the release with the next outcome or permit request. */
    private void giveBackSoon() {
      if (leaving) {
        giveBack();
        return;
      }
      asked.remove(number);
      lent.forget(number);
      returned.add(number);
      lingering.add(Places.this);
    }

    /** Takes over a permit that another effect has used. */
    private void has(long passed) {
      number = passed;
      asked.put(passed, this);
      heardFromMs = Long.MIN_VALUE;
      given = true;
    }

    /** Releases the permit or withdraws the request. Idempotent; ignores a {@linkplain #leave detached} request. */
    public void giveBack() {
      try (ShortLock _ = lock.hold()) {
        if (!left.getOrDefault(run.run(), List.of()).contains(this) && asked.remove(number, this)) {
          seats.remove(seat, this);
          if (!isHeldBack()) {
            Places.this.giveBack(number);
          }
        }
      }
    }
  }

  /**
   * Requests a permit for the effect at a position of a run, or resumes the request of an earlier incarnation.
   *
   * @param claims whether the run may have kept a queue position while it slept; if so, the request goes to the group
   *     and takes no cached permit
   * @param wake called when the permit is granted
   */
  public Asked ask(QueueEntry entry, RunInfo run, String effect, BranchPath branch, long position, boolean claims, Runnable wake) {
    Asked place = new Asked(entry, run, effect, new Seat(run.run(), branch, position), wake);
    long question = LentPlaces.NONE;
    try (ShortLock _ = lock.hold()) {
      Asked sitting = seats.put(place.seat, place);
      Asked before = sitting == null || sitting.begun ? null : sitting;
      if (before != null) {
        forget(before);
      }
      if (before != null && !before.refused && before.entry.equals(entry) && asked.replace(before.number, before, place)) {
        place.number = before.number;
        place.heardFromMs = before.heardFromMs;
        place.given = before.given;
        place.question = before.question;
        place.maySleep = before.maySleep;
      } else {
        if (before != null) {
          before.giveBack();
        }
        long spare = claims ? LentPlaces.NONE : lent.take(entry, place.run, effect);
        if (spare != LentPlaces.NONE) {
          place.has(spare);
        } else if (!claims && lent.isFull(entry)) {
          place.number = ++numbers;
          asked.put(place.number, place);
          lent.holdBack(entry, place.number);
        } else {
          question = question(place);
        }
      }
    }
    // Sent without the lock, because waking the driver may preempt this thread. If the request is withdrawn in the
    // meantime, the permit is released again when it is granted.
    send(place, question);
    return place;
  }

  /** Returns whether an effect with this queue entry is likely to get a cached permit without delay. */
  public boolean arePassedOn(QueueEntry entry) {
    if (!entry.key().isEmpty()) {
      return false;
    }
    try (ShortLock _ = lock.hold()) {
      return lent.isQuick(entry);
    }
  }

  /** Releases the permits whose bodies have returned. Takes no lock. */
  @Override
  public void sendLingering() {
    if (!returned.isEmpty()) {
      giveBackAll(takeReturned());
    }
  }

  private List<Long> takeReturned() {
    List<Long> taken = new ArrayList<>(1);
    for (Long number = returned.poll(); number != null; number = returned.poll()) {
      taken.add(number);
    }
    return taken;
  }

  /** Releases unused permits and stops caching, because the process is shutting down. */
  public void leaving() {
    try (ShortLock _ = lock.hold()) {
      leaving = true;
      lent.close();
      sendLingering();
    }
  }

  /** Releases the detached requests of a run that has ended. */
  public void ended(long run) {
    try (ShortLock _ = lock.hold()) {
      if (!left.isEmpty()) {
        giveBack(left.remove(run));
      }
    }
  }

  /** Releases the detached requests of runs that have moved to other processes, which request their own permits. */
  public void ownershipChanged() {
    List<Asked> all;
    try (ShortLock _ = lock.hold()) {
      all = left.values().stream().flatMap(List::stream).toList();
    }
    for (Asked place : all) {
      if (ownership.epoch(place.ownerSlot) == Ownership.PASSIVE) {
        place.giveBackIfLeft();
      }
    }
  }

  // ------------------------------------------------------------------------------------------ with the lock

  private void giveBack(@Nullable List<Asked> places) {
    if (places != null) {
      places.forEach(Asked::giveBack);
    }
  }

  /** Removes a request from the detached ones. */
  private void forget(Asked place) {
    List<Asked> ofRun = left.get(place.run.run());
    if (ofRun != null && ofRun.remove(place) && ofRun.isEmpty()) {
      left.remove(place.run.run());
    }
  }

  private boolean isHeard() {
    return clock.nowMs() - heardMs <= silenceMs / HEARD_IN;
  }

  private void ask(Asked place) {
    send(place, question(place));
  }

  /**
   * Registers a request and returns the number to {@linkplain #send(Asked, long) send}, or {@link LentPlaces#NONE} if
   * the cluster does not support queues yet.
   */
  private long question(Asked place) {
    place.number = ++numbers;
    place.refused = false;
    place.question = Question.OWN;
    asked.put(place.number, place);
    if (capabilities.format() < Format.THIRD) {
      refused(place, "a member of the cluster runs a release that does not support queues");
      return LentPlaces.NONE;
    }
    lent.asked(place.entry, place.number);
    keepLater();
    return place.number;
  }

  /** Marks a request as rejected and schedules a retry. */
  private void refused(Asked place, String why) {
    place.refused = true;
    if (!place.warned) {
      place.warned = true;
      LOG.warn("effect {} of run {} waits for queue {}: {}", place.effect, place.run.run(), place.entry.queue(), why);
    }
    long number = place.number;
    runtime.schedule(AGAIN_MS, () -> askLater(place, number));
  }

  private void askLater(Asked place, long number) {
    try (ShortLock _ = lock.hold()) {
      if (!stopped && !place.given && place.number == number && asked.remove(number, place)) {
        ask(place);
      }
    }
  }

  /** Replaces a request that the group may not know with a new one. The old request may still be in flight. */
  private void askAgain(Asked place) {
    if (!stopped && asked.remove(place.number, place)) {
      if (!place.isHeldBack()) {
        giveBack(place.number);
      }
      place.given = false;
      ask(place);
    }
  }

  private void giveBack(long number) {
    lent.forget(number);
    giveBackAll(List.of(number));
  }

  // ------------------------------------------------------------------------------- with the lock or without

  private void giveBackAll(List<Long> all) {
    if (!all.isEmpty()) {
      send(new Command.ReturnPlace(clock.nowMs(), self, all), () -> giveBackAll(all));
    }
  }

  private void send(Asked place, long question) {
    if (question == LentPlaces.NONE) {
      return;
    }
    List<Long> with = takeReturned();
    send(
        new Command.AskPlace(clock.nowMs(), self, question, place.entry, place.run, place.effect, with),
        () -> {
          giveBackAll(with);
          ifAsked(question, () -> send(place, question));
        });
  }

  private void report(long number, Command.Ref run, String effect, long passes) {
    send(new Command.PassPlace(clock.nowMs(), self, number, run, effect, passes), () -> ifAsked(number, () -> report(number, run, effect, passes)));
  }

  private void ifAsked(long number, Runnable action) {
    try (ShortLock _ = lock.hold()) {
      if (asked.containsKey(number)) {
        action.run();
      }
    }
  }

  /** Proposes a command. If the proposal is refused, {@code lost} runs after a short delay. */
  private void send(Command command, Runnable lost) {
    if (stopped) {
      return;
    }
    ownership
        .relay()
        .propose(
            CommandCodec.encode(command),
            new ProposalListener() {
              @Override
              public void appended(long term, long index) {}

              @Override
              public void refused(ProposalResult.Reason reason, long leader) {
                runtime.schedule(LOST_MS, lost);
              }
            });
  }

  // --------------------------------------------------------------------------------------- periodic tasks

  private void keepLater() {
    if (keeping == null) {
      keeping = runtime.schedule(silenceMs / KEPT_BY, this::keep);
    }
  }

  private void keep() {
    try (ShortLock _ = lock.hold()) {
      keeping = null;
      lent.tidy();
      if (!asked.isEmpty() && !stopped) {
        // A lost heartbeat needs no retry: the next one follows.
        send(new Command.KeepPlaces(clock.nowMs(), self), () -> {});
        keepLater();
      }
    }
  }

  private void sweepLater() {
    if (!sweeping && !stopped && lent.needsSweep()) {
      sweeping = true;
      runtime.schedule(LentPlaces.SWEEP_MS, this::sweep);
    }
  }

  private void sweep() {
    try (ShortLock _ = lock.hold()) {
      sweeping = false;
      lent.sweep();
      sweepLater();
    }
  }

  private final class Borrower implements LentPlaces.Borrower {
    @Override
    public boolean waits(long number) {
      Asked place = asked.get(number);
      return place != null && !place.given;
    }

    @Override
    public void ask(long number) {
      askAgain(Objects.requireNonNull(asked.get(number)));
    }

    @Override
    public void name(long question) {
      Asked place = Objects.requireNonNull(asked.get(question));
      report(question, place.run, place.effect, 0);
    }

    @Override
    public void inherit(long heir, long question) {
      Asked place = Objects.requireNonNull(asked.remove(heir));
      place.number = question;
      place.question = Question.INHERITED;
      asked.put(question, place);
    }

    @Override
    public void report(long number, Command.Ref run, String effect, long passes) {
      Places.this.report(number, run, effect, passes);
    }

    @Override
    public void giveBackSpare(long number) {
      asked.remove(number);
      giveBack(number);
    }
  }

  // ---------------------------------------------------------------------------------------- the apply thread

  /** Buffers an event if it is addressed to this process. */
  public void hear(Holder holder, Applied event) {
    if (holder.equals(self)) {
      hear(event);
    }
  }

  /** Buffers an event for {@link #heed}. */
  public void hear(Applied event) {
    news.add(event);
    if (event instanceof Applied.LendingChanged changed && changed.lending() == Lending.NOT) {
      // A run that the next entry wakes must not find a permit that is still cached.
      heed();
    }
  }

  /**
   * Drops the requests whose queue positions a sleeping run has kept. Not buffered: the next entry may wake the run.
   *
   * @param goesOn whether the run's replica is still loaded, so that its effects have to claim the positions
   */
  public void kept(Applied.TurnsKept kept, boolean goesOn) {
    if (!kept.holder().equals(self)) {
      return;
    }
    try (ShortLock _ = lock.hold()) {
      for (long number : kept.numbers()) {
        Asked place = asked.get(number);
        if (place != null && goesOn) {
          askAgain(place);
        } else if (place != null) {
          asked.remove(number);
          seats.remove(place.seat, place);
          forget(place);
        }
      }
    }
  }

  /**
   * Processes the buffered events in order. Runs are woken last, because a run that preempted this thread earlier
   * would block on the lock.
   */
  public void heed() {
    if (news.isEmpty()) {
      return;
    }
    List<Asked> woken = new ArrayList<>(news.size());
    try (ShortLock _ = lock.hold()) {
      for (Applied event : news) {
        switch (event) {
          case Applied.PlaceGiven answer -> answered(answer, woken);
          case Applied.HolderSeen seen -> seen(seen, woken);
          case Applied.PlacesLost lost -> lost(lost, woken);
          // Contention for the queue's permits has changed.
          case Applied.LendingChanged changed -> lent.changed(changed.queue(), changed.lending());
          default -> throw new IllegalStateException(event + " is not a permit event");
        }
      }
    }
    news.clear();
    woken.forEach(place -> place.wake.run());
  }

  private void answered(Applied.PlaceGiven answer, List<Asked> woken) {
    Asked place = asked.get(answer.number());
    if (place == null && answer.given()) {
      giveBack(answer.number());
    }
    if (place != null && !answer.given() && !place.given) {
      refused(place, "the queue does not exist, is full or is draining");
    }
    if (place == null || !answer.given()) {
      return;
    }
    given(place, answer, woken);
    if (place.entry.key().isEmpty()) {
      lent.given(place.entry, place.number, answer.lending());
      sweepLater();
    }
    if (place.question == Question.INHERITED) {
      lent.givenTo(place.number, place.run, place.effect);
    }
    if (place.maySleep && left.getOrDefault(place.run.run(), List.of()).contains(place)) {
      place.keepForAWhile();
    }
  }

  private void given(Asked place, Applied.PlaceGiven answer, List<Asked> woken) {
    place.heardFromMs = answer.heardFromMs();
    place.given = true;
    if (place.isGiven()) {
      woken.add(place);
    } else {
      unconfirmed.add(place.number);
      if (unconfirmed.size() == 1) {
        confirm();
      }
    }
  }

  /** Sends a heartbeat immediately if granted permits are waiting for one. */
  private void confirm() {
    try (ShortLock _ = lock.hold()) {
      if (!unconfirmed.isEmpty()) {
        send(new Command.KeepPlaces(clock.nowMs(), self), this::confirm);
      }
    }
  }

  /** Handles an applied heartbeat of this process. */
  private void seen(Applied.HolderSeen seen, List<Asked> woken) {
    if (seen.keptMs() == Long.MAX_VALUE) {
      return;
    }
    boolean before = isHeard();
    heardMs = seen.seenMs();
    confirmed(woken);
    boolean sooner = seen.keptMs() < silenceMs;
    silenceMs = seen.keptMs();
    if (!before) {
      asked.values().stream().filter(place -> place.given && !place.begun).forEach(woken::add);
    }
    if (sooner && keeping != null) {
      keeping.cancel();
      keeping = null;
      keepLater();
    }
  }

  /** Collects the unconfirmed permits that have become usable. */
  private void confirmed(List<Asked> woken) {
    unconfirmed.removeIf(
        number -> {
          Asked place = asked.get(number);
          return place == null || place.isGiven() && woken.add(place);
        });
  }

  /** Handles revoked permits and queue positions. Waiting effects request again; running effects continue. */
  private void lost(Applied.PlacesLost lost, List<Asked> woken) {
    lent.endAll();
    for (long number : lost.numbers().isEmpty() ? List.copyOf(asked.keySet()) : lost.numbers()) {
      Asked place = asked.get(number);
      if (place != null && !place.begun) {
        askAgain(place);
      }
    }
    lent.askAll();
    confirmed(woken);
  }

  /**
   * Reconciles the requests with the replicated state at startup, or after the state was replaced without events. In a
   * cluster restored from a backup, an earlier process may have had the same ID; no other process releases its
   * permits.
   */
  public void restored() {
    Map<Long, Applied.PlaceGiven> known = reader.placesAskedBy(self);
    try (ShortLock _ = lock.hold()) {
      lent.endAll();
      known.keySet().forEach(number -> numbers = Math.max(numbers, number));
      known.keySet().stream().filter(number -> !asked.containsKey(number)).toList().forEach(this::giveBack);
      // A granted permit may have been lost since. A request in flight may still be granted, and is then released.
      asked.values().stream().filter(place -> !place.begun && !agrees(place, known.get(place.number))).toList().forEach(this::askAgain);
    }
    // The order matters. Earlier, the heartbeat would let an effect start with a lost permit. Later, a new permit
    // could be used although it has a shorter timeout than the previous ones.
    reader.placeHolders().forEach(seen -> hear(seen.holder(), seen));
    heed();
    List<Asked> given = new ArrayList<>();
    try (ShortLock _ = lock.hold()) {
      known.forEach(
          (number, answer) -> {
            Asked place = asked.get(number);
            if (place != null && answer.given() && !place.given) {
              given(place, answer, given);
            }
          });
    }
    given.forEach(place -> place.wake.run());
  }

  /** Returns whether the replicated state matches the request, or has granted it since. */
  private static boolean agrees(Asked place, Applied.@Nullable PlaceGiven known) {
    return known != null && (!place.given || known.given());
  }

  /** Stops sending commands. */
  public void stop() {
    try (ShortLock _ = lock.hold()) {
      stopped = true;
    }
  }
}
