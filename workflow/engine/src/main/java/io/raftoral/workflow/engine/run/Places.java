package io.raftoral.workflow.engine.run;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.Applied;
import io.raftoral.workflow.engine.state.BranchPath;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.engine.state.CommandCodec;
import io.raftoral.workflow.engine.state.Lending;
import io.raftoral.workflow.engine.state.RunHead;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.engine.state.StateReader;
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
 * Places of queues for the side effects of this process. An effect asks for one before it runs, and its place is given back when the
 * body has really returned, whoever acts for the workflow by then.
 *
 * <p>Asking and giving back are commands that go through the {@linkplain Ownership#relay relay}: in order, many in one entry of the log,
 * and told if they are lost. What becomes of them is applied. A place that comes for somebody who does not want it any more goes back at
 * once, so none is left over, whatever was lost, repeated or replaced by a snapshot. Under load most effects need no command: see
 * {@link LentPlaces}.
 *
 * <p>Any thread; runs are woken without the lock.
 */
public final class Places implements Lingering.Sender {
  /** How often a process says that it is there before the first of its places is lost. */
  private static final int KEPT_BY = 6;

  /** In which part of that time it has to have been heard for an effect to begin: the place is kept for the others. */
  private static final int HEARD_IN = 3;

  /** How soon a queue is asked again that is not there, full or drains, in milliseconds. */
  static final long AGAIN_MS = 1_000;

  /** How long a place is kept for a run that begins anew, and whose code has to come to the effect again. */
  private static final long RETURN_MS = 5_000;

  /** From when on code is late that comes back to the turn of a run that was woken: half the time that a place waits for it. */
  static final long LATE_CLAIM_MS = 5_000;

  /** How soon a command is sent again that was lost. */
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

  /** Places whose bodies have returned. The group hears of them with the next question or outcome, or in a moment. */
  private final Queue<Long> returned = new ConcurrentLinkedQueue<>();

  /** What the entries that are applied just now mean here. The apply thread's own. */
  private final List<Applied> news = new ArrayList<>();

  // Guarded by the lock; what is volatile is also read without the lock.

  /** The places that effects have or wait for, by number. */
  private final Map<Long, Asked> asked = new LinkedHashMap<>();

  /** The same by where in its run the effect is, until its body has returned. */
  private final Map<Seat, Asked> seats = new HashMap<>();

  /** Those whose runs are about to begin anew, by number of the run. */
  private final Map<Long, List<Asked>> left = new HashMap<>();

  /** Numbers of those that are given, and may not be used before this process is heard again. */
  private final List<Long> unconfirmed = new ArrayList<>();

  private final LentPlaces lent;

  private boolean sweeping;

  private long numbers;

  /** After which silence this process loses the first of its places, in milliseconds. */
  private volatile long silenceMs = QueueLimits.DEFAULT_KEPT.toMillis();

  /** When it was heard last, on the group's clock. */
  private volatile long heardMs;

  /** Says it next; null if nothing is to be said. */
  private EngineRuntime.@Nullable Cancellable keeping;

  private boolean leaving;
  private volatile boolean stopped;

  /** None yet. */
  Places(EngineRuntime runtime, Ownership ownership, GroupClock clock, ClusterCapabilities capabilities, StateReader reader,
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

  /** Where an effect is in its run. */
  private record Seat(long run, BranchPath branch, long position) {}

  /** Under which question the group knows an effect that waits: see {@link WaitingEffects}. */
  private enum Question {
    NONE,
    INHERITED,
    OWN
  }

  /** A place that is asked for. */
  final class Asked {
    private final QueueEntry entry;
    private final int ownerSlot;
    private final Command.Ref run;
    private final String effect;
    private final Seat seat;
    private volatile Runnable wake;
    private long number;
    private boolean warned;

    /** Whether the queue has not taken it, and is to be asked again. */
    private boolean refused;

    private Question question = Question.NONE;

    /** Whether its run may be put to sleep until the group gives the place: then none is passed to it. */
    private boolean maySleep;

    private volatile boolean begun;
    private volatile boolean given;

    /** Written before {@link #given}: the place may be used once this process was heard at that time or later. */
    private volatile long heardFromMs;

    private Asked(QueueEntry entry, RunInfo run, String effect, Seat seat, Runnable wake) {
      this.entry = entry;
      ownerSlot = run.ownerSlot();
      this.run = new Command.Ref(run.run(), run.slot());
      this.effect = effect;
      this.seat = seat;
      this.wake = wake;
    }

    /** Whether the effect may run. */
    boolean isGiven() {
      // In this order: a place that was lost is not given any more when the process is heard again.
      long heard = heardMs;
      return given && heard >= heardFromMs;
    }

    String queue() {
      return entry.queue();
    }

    /** Whether the body may begin now: the place will be kept for long enough, also if this process dies or is cut off. */
    boolean isCurrent() {
      return isHeard() && isGiven();
    }

    /** Whether it is still to come: then its number is added to {@code numbers}, and the run may sleep until it has. */
    boolean isToCome(List<Long> numbers) {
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

    /** The body begins. */
    void begins() {
      begun = true;
    }

    /** The thread that waits ends, and not the run: if that comes to the effect again here, it finds its place. */
    void leave() {
      // A thread that has ended must not stay in memory because of its place.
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

    /** Whether this process still acts for the run, which is open and awake. Reads the store. */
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

    /** The body was interrupted, and has returned. Whom it has called may still be at it. */
    void giveBackLater(long beganMs) {
      long leftMs = beganMs + reader.placesKeptMs(entry.queue()) - clock.nowMs();
      if (leftMs > 0) {
        runtime.schedule(leftMs, this::giveBack);
      } else {
        giveBack();
      }
    }

    /** The body has returned, and whom it has called is done: the next effect of this process has the place, or the group. */
    void passOn() {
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

    /** The effect's outcome, or its next question, is about to leave. */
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

    /** It has a place that another effect had before. */
    private void has(long passed) {
      number = passed;
      asked.put(passed, this);
      heardFromMs = Long.MIN_VALUE;
      given = true;
    }

    /** The body has returned, or is not to run. Once is enough, and does nothing to a place that was {@linkplain #leave left}. */
    void giveBack() {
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
   * Asks for a place for the effect at a position of a run, or finds the one that an earlier thread of the run has asked for.
   *
   * @param claims whether the run may have kept a turn for it while it slept: then it asks the group, and takes no lent place
   * @param wake is told when the place is there
   */
  Asked ask(QueueEntry entry, RunInfo run, String effect, BranchPath branch, long position, boolean claims, Runnable wake) {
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
    // Without the lock: this wakes the driver, whose thread may take the processor. If the place is given back meanwhile, it is so again
    // when it comes.
    send(place, question);
    return place;
  }

  /** Whether an effect that waits so is likely to get its place from another one of this process, and at once. */
  boolean arePassedOn(QueueEntry entry) {
    if (!entry.key().isEmpty()) {
      return false;
    }
    try (ShortLock _ = lock.hold()) {
      return lent.isQuick(entry);
    }
  }

  /** Gives back the places whose bodies have returned. Takes no lock. */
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

  /** The process is about to end, and keeps no place that no effect has. */
  void leaving() {
    try (ShortLock _ = lock.hold()) {
      leaving = true;
      lent.close();
      sendLingering();
    }
  }

  /** A run has ended: it does not come back for its places. */
  void ended(long run) {
    try (ShortLock _ = lock.hold()) {
      if (!left.isEmpty()) {
        giveBack(left.remove(run));
      }
    }
  }

  /** Other processes act for some runs from now on, which ask for places of their own. */
  void ownershipChanged() {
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

  /** Nobody has left this place any more. */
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

  /** Numbers a question, which is to be {@linkplain #send(Asked, long) sent}; {@link LentPlaces#NONE} if it cannot be asked yet. */
  private long question(Asked place) {
    place.number = ++numbers;
    place.refused = false;
    place.question = Question.OWN;
    asked.put(place.number, place);
    if (capabilities.format() < Format.THIRD) {
      refused(place, "a member of the cluster runs a release that knows no queues");
      return LentPlaces.NONE;
    }
    lent.asked(place.entry, place.number);
    keepLater();
    return place.number;
  }

  /** Asks again later. */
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

  /** Asks once more for what the group does not know of. The first question may still be under way. */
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

  /** Proposes a command; {@code lost} is run a moment after that has turned out to be in vain. */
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

  // ------------------------------------------------------------------------------------------ now and then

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
        // If it is lost, the next one will do.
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

  /** Notes what the group says of a process. */
  void hear(Holder holder, Applied event) {
    if (holder.equals(self)) {
      hear(event);
    }
  }

  /** Notes what the group says to all. */
  void hear(Applied event) {
    news.add(event);
    if (event instanceof Applied.LendingChanged changed && changed.lending() == Lending.NOT) {
      // A run that the next entry wakes must not find a place that is still lent.
      heed();
    }
  }

  /**
   * A run sleeps, and has taken its turns with it. At once: the next entry may wake it.
   *
   * @param goesOn whether its replica is still there, and its effects have to claim them
   */
  void kept(Applied.TurnsKept kept, boolean goesOn) {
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
   * Acts on what was heard, in order. Runs are woken when all is done: one that took the processor of this thread meanwhile would find the
   * lock held.
   */
  void heed() {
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
          // Others wait for places that may have been lent, or do not any more.
          case Applied.LendingChanged changed -> lent.changed(changed.queue(), changed.lending());
          default -> throw new IllegalStateException(event + " says nothing of places");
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
      refused(place, "it is not there, is full, or takes no more");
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

  /** Says at once that this process is there, for as long as places wait for that. */
  private void confirm() {
    try (ShortLock _ = lock.hold()) {
      if (!unconfirmed.isEmpty()) {
        send(new Command.KeepPlaces(clock.nowMs(), self), this::confirm);
      }
    }
  }

  /** The group has heard this process. */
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

  /** Some places may not wait any more for this process to be heard. */
  private void confirmed(List<Asked> woken) {
    unconfirmed.removeIf(
        number -> {
          Asked place = asked.get(number);
          return place == null || place.isGiven() && woken.add(place);
        });
  }

  /** The group has taken turns and places of this process: their effects have to ask again. What runs goes on. */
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
   * The state was replaced, without a word of what became of what was asked for; or the process begins. In a cluster that was restored
   * from a backup another one may have had its number, whose places nobody else gives back.
   */
  void restored() {
    Map<Long, Applied.PlaceGiven> known = reader.placesAskedBy(self);
    try (ShortLock _ = lock.hold()) {
      lent.endAll();
      known.keySet().forEach(number -> numbers = Math.max(numbers, number));
      known.keySet().stream().filter(number -> !asked.containsKey(number)).toList().forEach(this::giveBack);
      // One that was given may have been lost since. One that is under way may come as well: nobody will want it.
      asked.values().stream().filter(place -> !place.begun && !agrees(place, known.get(place.number))).toList().forEach(this::askAgain);
    }
    // In between: being heard would let an effect begin in a place that is lost, and a new place may be lost sooner than those before.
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

  /** Whether the state has a place as this process has it, or has given it since. */
  private static boolean agrees(Asked place, Applied.@Nullable PlaceGiven known) {
    return known != null && (!place.given || known.given());
  }

  /** Nothing is sent any more. */
  void stop() {
    try (ShortLock _ = lock.hold()) {
      stopped = true;
    }
  }
}
