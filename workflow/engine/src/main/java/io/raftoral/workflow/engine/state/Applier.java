package io.raftoral.workflow.engine.state;

import com.google.protobuf.ByteString;
import io.raftoral.proto.Roster;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.Outcome.Author;
import io.raftoral.workflow.engine.state.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.UnknownCommandException;
import io.raftoral.workflow.wire.WireCodec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine proper: state + entry → state + what follows from it. The same entries give the same state on
 * every node; no clock, no configuration of one node and no thread has a say.
 *
 * <p>Three of the protocol's rules are kept here: {@linkplain #fence Fence}, {@linkplain #chain Chain}, and the
 * replicated half of At most once, {@linkplain #intentFree one intent a position}. A command that breaks one changes
 * nothing, and is reported.
 *
 * <p>Entries are written in batches, each with the applied index in it. Confined to the apply thread, but for what an
 * {@link OpenBatch} has others write.
 */
public final class Applier {
  private final KeyLayout keys;
  private final IdFilter ids = new IdFilter();
  private final StateWriter writer;
  private final Signals signals;
  private final ScheduleState schedules;
  private final Starts starts;
  private final QueueState queues;
  private Roster roster = Roster.NONE;
  private boolean groupChanged;

  /** The runs that the last entries have changed. */
  private List<OpenRun> revised = List.of();

  /** Opens what {@code store} has of a group. */
  public Applier(KeyLayout keys, StateStore store) {
    this.keys = keys;
    writer = new StateWriter(keys, store, ids);
    signals = new Signals(writer);
    queues = new QueueState(writer, signals);
    schedules = new ScheduleState(writer, signals, queues);
    starts = new Starts(writer, signals, queues);
    load();
  }

  private void load() {
    writer.load();
    queues.load();
    roster = writer.roster();
  }

  /** Replaces whatever the store holds of the group, atomically and durably, and reads it again. */
  public void restore(StateImage.Staging staging) {
    ids.clear();
    staging.install();
    load();
  }

  /** An empty state has this configuration; it is written together with the first entry. */
  public void founded(ConfState members) {
    if (applied().index() != 0) {
      throw new IllegalStateException("a state at " + applied() + " cannot be founded again");
    }
    writer.meta = writer.meta.applied(new SnapshotMetadata(0, 0, members));
  }

  /** Reads of what was applied, for any thread; {@code current} is the store, or {@linkplain OpenBatch#store stands for it}. */
  public StateReader reader(StateStore current) {
    return new StateReader(keys, current, ids);
  }

  /** What is true of the state as a whole. */
  public Meta meta() {
    return writer.meta;
  }

  /** How many runs wait in queues: they are open, and asleep. */
  public long waitingRuns() {
    return queues.waitingRuns();
  }

  /** Which prefix of the log the state contains. */
  public SnapshotMetadata applied() {
    return writer.meta.applied();
  }

  /** Whether the last batch has changed who is a member, what members have announced, or the format. */
  public boolean hasChangedGroup() {
    return groupChanged;
  }

  /** The nodes' names and addresses. */
  public Roster roster() {
    return roster;
  }

  /** Who acts for which workflows. */
  public OwnerTable owners() {
    return writer.owners;
  }

  /** Hears of runs that were changed. */
  @FunctionalInterface
  public interface Revisions {
    /** The run with this number has this revision now. */
    void revised(long run, long revision);
  }

  /** Tells of the runs that the last entries have changed and not ended. */
  public void revisions(Revisions told) {
    for (OpenRun run : revised) {
      if (!run.ended()) {
        told.revised(run.info.run(), run.revision());
      }
    }
  }

  /**
   * Applies entries, and writes what they have changed.
   *
   * @return what follows, in the order of the log
   * @throws UnknownCommandException if one is of a kind or version that this release does not know; the node must stop
   */
  public List<Applied> apply(List<Committed> entries) {
    List<Applied> events = gather(entries);
    write();
    return events;
  }

  /** Applies entries as a further part of the batch that is {@linkplain #write written} next. */
  List<Applied> gather(List<Committed> entries) {
    List<Applied> events = new ArrayList<>();
    writer.events = events;
    groupChanged = false;
    SnapshotMetadata applied = applied();
    for (Committed entry : entries) {
      if (entry.index() != applied.index() + 1) {
        throw new IllegalStateException(
            "entry " + entry.index() + " was handed over to a state that has applied " + applied.index());
      }
      writer.entryTerm = entry.term();
      ConfState members = applied.confState();
      switch (entry) {
        case Committed.Commands commands -> {
          commands.read((bytes, at, length) -> apply(CommandCodec.decode(bytes, at, length)));
        }
        case Committed.Configuration configuration -> {
          members = configuration.confState();
          groupChanged = true;
        }
      }
      applied = new SnapshotMetadata(entry.index(), entry.term(), members);
    }
    writer.meta = writer.meta.applied(applied);
    revised = writer.takeRevised();
    return events;
  }

  /** Whether the batch has changed so much that it is to be written. */
  boolean hasGatheredMuch() {
    return writer.hasMuch();
  }

  void write() {
    queues.write();
    writer.write();
  }

  private void apply(Command command) {
    writer.meta = writer.meta.clock(command.timeMs());
    switch (command) {
      case Command.Start start -> starts.start(start);
      case Command.StartAgain again -> starts.startAgain(again);
      case Command.Restart restart -> starts.restart(restart);
      case Command.Checkpoint checkpoint -> checkpoint(checkpoint);
      case Command.Intent intent -> intent(intent);
      case Command.Progress progress -> progress(progress);
      case Command.Diverged diverged -> diverged(diverged);
      case Command.Rest rest -> rest(rest);
      case Command.Wake wake -> {
        OpenRun run = writer.open(wake.slot(), wake.run());
        if (run != null && run.asleep()) {
          writer.touch(run);
        }
      }
      case Command.Forget forget -> {
        List<Long> removed = writer.forget(forget);
        if (!removed.isEmpty()) {
          writer.events.add(new Applied.Removed(removed));
        }
        if (!forget.next().isEmpty()) {
          writer.events.add(new Applied.Expiring(forget.next()));
        }
      }
      case Command.Delete delete -> RunDeletion.apply(writer, delete);
      case Command.Signal signal -> signals.signal(signal);
      case Command.Cancel cancel -> signals.cancel(cancel);
      case Command.Expire expire -> {
        OpenRun run = writer.open(expire.slot(), expire.run());
        if (run != null && (expire.epoch() == epoch(run) || expire.epoch() == 0 && !writer.owners.inForce())) {
          signals.expire(expire);
        }
      }
      case Command.AssignSlots assign -> assign(assign);
      case Command.Enroll enroll -> enroll(enroll.roster());
      case Command.Announce announce -> announce(announce);
      case Command.Raise raise -> raise(raise);
      case Command.CreateSchedule create -> schedules.create(create);
      case Command.ChangeSchedule change -> schedules.change(change);
      case Command.ScheduleDue due -> schedules.due(due);
      case Command.RetimeSchedule retime -> schedules.retime(retime);
      case Command.PutQueue put -> queues.put(put);
      case Command.ChangeQueue change -> queues.change(change);
      case Command.QueueDue due -> queues.due(due);
      case Command.AskPlace ask -> queues.places().ask(ask);
      case Command.ReturnPlace back -> queues.places().giveBack(back.holder(), back.numbers());
      case Command.PassPlace pass -> queues.places().passed(pass);
      case Command.KeepPlaces keep -> queues.places().keep(keep);
      case Command.LosePlaces lose -> queues.places().lose(lose);
    }
    settle();
  }

  /** What follows from the runs that a command has ended. Nothing of it may be left to the next one: it is not stored. */
  private void settle() {
    queues.commandEnds();
    queues.settle();
    // A purge ends runs of schedules, and these start others into queues.
    for (List<RunInfo> ended = writer.takeEndedOfSchedules(); !ended.isEmpty(); ended = writer.takeEndedOfSchedules()) {
      schedules.ended(ended);
      queues.settle();
    }
  }

  // ------------------------------------------------------------------------------------------- the group

  private void announce(Command.Announce a) {
    groupChanged = true;
    writer.batch.put(keys.node(a.node().node()), Stored.node(a.node()).build().toByteArray());
    writer.events.add(new Applied.Announced(a.node()));
    writer.events.add(new Applied.Requested(a.node().name(), a.requestId(), Applied.Reception.ACCEPTED));
  }

  private void raise(Command.Raise raise) {
    int format = raise.format();
    if (format > Format.NEWEST) {
      throw new UnknownCommandException("format " + format + " of the group (the newest known is " + Format.NEWEST + ")");
    }
    if (format > writer.meta.format()) {
      groupChanged = true;
      writer.raise(format, raise.clusterId());
      writer.events.add(new Applied.Raised(format));
    }
  }

  private void assign(Command.AssignSlots a) {
    OwnerTable changed = writer.owners.assigned(a.parts(), a.from(), writer.entryTerm).withTypes(a.types(), writer.entryTerm);
    BitSet marked = a.marked();
    if (marked != null) {
      changed = changed.withMarked(marked);
    }
    if (!changed.equals(writer.owners)) {
      writer.owners = changed;
      writer.batch.put(keys.owners(), changed.encode().toByteArray());
      writer.events.add(new Applied.Owned(changed));
    }
  }

  private void enroll(Roster next) {
    if (next.revision() == roster.revision() + 1) {
      groupChanged = true;
      roster = next;
      writer.batch.put(keys.roster(), next.encode().toByteArray());
    }
  }

  // --------------------------------------------------------------------------------------------- the runs

  private void checkpoint(Command.Checkpoint c) {
    OpenRun run = writer.open(c.slot(), c.run());
    List<Outcome> outcomes = new ArrayList<>(c.outcomes().size());
    for (ByteString outcome : c.outcomes()) {
      outcomes.add(Outcome.decode(outcome));
    }
    Applied.@Nullable Reason broken = admit(run, c.branch(), c.author(), c.base(), c.first());
    if (broken == null && run != null) {
      broken = inspect(run, c.branch(), outcomes);
    }
    if (broken != null || run == null) {
      reject(c.run(), c.branch(), c.author(), c.first(), broken);
      return;
    }
    boolean step = isStep(run, c.branch(), outcomes);
    if (step) {
      writer.step(run);
    } else {
      writer.touch(run);
    }
    List<JournalEntry> entries = new ArrayList<>(outcomes.size());
    long position = c.first();
    BranchHead head = run.branch(c.branch());
    for (int i = 0; i < outcomes.size(); i++, position++) {
      Outcome outcome = outcomes.get(i);
      head = new BranchHead(position + 1, c.author(), null, writer.timer(run.info, c.branch(), head, position, outcome));
      entries.add(new JournalEntry(position, c.author(), writer.clockMs(), outcome, c.outcomes().get(i).size()));
    }
    run.branch(c.branch(), head);
    run.advanced(outcomes.size());
    FieldsOut record = StepCodec.record(c.author(), writer.clockMs(), c.outcomes(), step ? run : null);
    Stored.put(writer.batch, keys.journal(run.info.slot(), c.run(), c.branch(), position - 1), record);
    writer.events.add(new Applied.Advanced(run.info, c.branch(), c.author(), entries, head));
    position = c.first();
    for (Outcome outcome : outcomes) {
      consequences(run, c, position++, outcome);
    }
  }

  private void reject(long run, BranchPath branch, Author author, long position, Applied.@Nullable Reason broken) {
    Applied.Reason reason = broken == null ? Applied.Reason.NOT_OPEN : broken;
    writer.events.add(new Applied.Rejected(run, branch, author, position, reason));
  }

  /** Whether outcomes change nothing of a run's head but what {@link Stored#after} finds in the journal. */
  private static boolean isStep(OpenRun run, BranchPath branch, List<Outcome> outcomes) {
    if (!branch.equals(BranchPath.MAIN) || run.asleep()) {
      return false;
    }
    for (Outcome outcome : outcomes) {
      boolean step =
          switch (outcome) {
            case Outcome.Assigned _, Outcome.EffectDone _, Outcome.Computed _, Outcome.TimeRead _, Outcome.UuidDrawn _,
                Outcome.TimerFired _, Outcome.VersionMarked _ -> true;
            default -> false;
          };
      if (!step) {
        return false;
      }
    }
    return true;
  }

  /** What an accepted outcome changes beside the journal. */
  private void consequences(OpenRun run, Command.Checkpoint c, long position, Outcome outcome) {
    switch (outcome) {
      case Outcome.Assigned assigned -> run.assigned(assigned, c.branch(), position);
      case Outcome.Received received -> signals.received(run, received.entry().sequence());
      case Outcome.Answered answered -> signals.answered(run, answered);
      case Outcome.Forked forked -> run.forked(forked, c.branch(), position, c.author());
      case Outcome.ChildStarted child -> starts.child(run, child.start());
      case Outcome.Ended ended -> {
        writer.end(run, ended.status(), ended.result(), ended.release());
        if (ended.status() == RunStatus.CONTINUED_AS_NEW && ended.result() instanceof Result.Value input) {
          starts.continuation(run, ended, input.json());
        }
        if (!ended.handsOnChildren()) {
          signals.closeChildren(run);
        }
      }
      case Outcome.Cancelled _ -> {
        if (c.branch().equals(BranchPath.MAIN)) {
          run.asks(run.asks().heard());
          writer.giveUpTurns(run);
        }
      }
      case Outcome.EffectDone _, Outcome.Computed _, Outcome.TimerSet _, Outcome.TimerFired _, Outcome.TimeRead _,
          Outcome.UuidDrawn _, Outcome.LimitReached _, Outcome.NothingReceived _, Outcome.Joined _, Outcome.BranchEnded _,
          Outcome.ChildEnded _, Outcome.VersionMarked _ -> {}
    }
  }

  private void intent(Command.Intent i) {
    OpenRun run = writer.open(i.slot(), i.run());
    Applied.@Nullable Reason broken = admit(run, i.branch(), i.author(), i.base(), i.position());
    if (broken == null && run != null && !intentFree(run.branch(i.branch()))) {
      broken = Applied.Reason.INTENT_HELD;
    }
    if (broken != null || run == null) {
      reject(i.run(), i.branch(), i.author(), i.position(), broken);
      return;
    }
    writer.touch(run);
    run.branch(i.branch(), run.branch(i.branch()).withIntent(i.author(), i.position()));
    writer.events.add(new Applied.IntentHeld(run.info, i.branch(), i.author(), i.position()));
  }

  /** Taken while the attempt has no outcome, from the activation that runs it. The journal knows nothing of it. */
  private void progress(Command.Progress p) {
    OpenRun run = writer.open(p.slot(), p.run());
    if (run != null
        && p.term() == epoch(run)
        && run.knows(p.branch())
        && run.branch(p.branch()).next() == p.position()) {
      writer.batch.put(keys.progress(p.slot(), p.run(), p.branch()), Stored.progress(p.first(), p.json()));
      writer.events.add(new Applied.Reported(p.run(), p.branch(), writer.clockMs()));
    }
  }

  private void diverged(Command.Diverged d) {
    int slot = KeyLayout.slot(d.workflowId());
    boolean known = writer.info(slot, d.run()) != null;
    if (known) {
      // Not straight into the batch: the run may be finished, and deleting it must see this key.
      writer.put(
          keys.divergence(slot, d.run(), d.divergence().node()), WireCodec.encode(d.divergence()).toByteArray());
    }
    writer.events.add(
        new Applied.Requested(
            d.workflowId(), d.requestId(), known ? Applied.Reception.ACCEPTED : Applied.Reception.NO_RUN));
  }

  /**
   * Lets a run sleep that was seen waiting, unless something was applied to it since: then its thread has something to
   * look at. A run may be told to rest again, as the node that tells it may not know yet that it does.
   */
  private void rest(Command.Rest r) {
    OpenRun run = writer.open(r.slot(), r.run());
    if (run != null
        && !writer.waits(run)
        && r.term() == epoch(run)
        && r.revision() == run.revision()
        && queues.places().sleeps(run, r.holder(), r.places())) {
      writer.rest(run, r.wakeMs(), r.activities());
      // An effect's turn may come at any moment.
      if (r.places().isEmpty()) {
        queues.rests(run.info, r.wakeMs(), r.activities());
      } else {
        writer.events.add(new Applied.TurnsKept(r.run(), r.holder(), r.places()));
      }
    }
  }

  // -------------------------------------------------------------------------------------------- the rules

  /** On whose behalf commands for a run count: that of their entry's leader, or of the run's owner. */
  private long epoch(OpenRun run) {
    return writer.owners.inForce() ? writer.owners.epoch(run.info.ownerSlot()) : writer.entryTerm;
  }

  private Applied.@Nullable Reason admit(
      @Nullable OpenRun run, BranchPath branch, Author author, long base, long position) {
    if (run == null || writer.waits(run)) {
      return Applied.Reason.NOT_OPEN;
    }
    if (!fence(author, epoch(run))) {
      return Applied.Reason.FENCE;
    }
    if (!run.knows(branch)) {
      return Applied.Reason.CHAIN;
    }
    return chain(run.branch(branch), author, base, position) ? null : Applied.Reason.CHAIN;
  }

  /**
   * Rule <b>Fence</b>: a command is accepted only in an entry of the very term in which it was computed. Looking at
   * entry terms alone would reject nothing, since they never decrease along a log; queues and re-elections put old
   * commands into new entries. Where workflows have {@link OwnerTable}, the epoch of the run's slot at this place of the log stands for
   * the term: what its owner computes counts, whoever leads.
   */
  static boolean fence(Author author, long epoch) {
    return author.epoch() == epoch;
  }

  /**
   * Rule <b>Chain</b>: a command fills the next empty position of its branch, and continues what its author knows:
   * either all before it was read from the journal, or the outcome before it is the author's own. The first write
   * wins.
   */
  static boolean chain(BranchHead head, Author author, long base, long position) {
    return position == head.next() && (base == position - 1 || author.equals(head.lastAuthor()));
  }

  /** Rule <b>At most once</b>, replicated half: a position has one intent, and its holder never changes. */
  static boolean intentFree(BranchHead head) {
    return head.intent() == null;
  }

  /** There is something in it, an end only at the end, and no signal is received that does not wait. */
  private Applied.@Nullable Reason inspect(OpenRun run, BranchPath branch, List<Outcome> outcomes) {
    if (outcomes.isEmpty()) {
      return Applied.Reason.MALFORMED;
    }
    for (int i = 0; i < outcomes.size(); i++) {
      Outcome outcome = outcomes.get(i);
      boolean last = i == outcomes.size() - 1;
      boolean main = branch.equals(BranchPath.MAIN);
      if (outcome instanceof Outcome.Ended && !(last && main)
          || outcome instanceof Outcome.BranchEnded && (!last || main)) {
        return Applied.Reason.MALFORMED;
      }
      if (outcome instanceof Outcome.Received received && !signals.waits(run, received.entry().sequence())) {
        return Applied.Reason.NO_SIGNAL;
      }
    }
    return null;
  }

  /**
   * What is true of a group's state as a whole. Written in the same batch as what it speaks of.
   *
   * @param format the group's {@link Format}
   * @param applied the prefix of the log that the state contains
   * @param clockMs the group's clock: the latest time that any applied command carried. Never goes backwards
   * @param nextRun the number that the next run gets
   * @param openRuns how many runs have not ended
   * @param endedRuns how many have, and are kept
   * @param asleepRuns how many of the open runs have no thread anywhere
   * @param clusterId tells the cluster from others of its name; empty in the first format
   */
  public record Meta(
      int format, SnapshotMetadata applied, long clockMs, long nextRun, long openRuns, long endedRuns, long asleepRuns,
      String clusterId) {
    static final Meta EMPTY = new Meta(Format.FIRST, SnapshotMetadata.EMPTY, 0, 1, 0, 0, 0, "");

    Meta applied(SnapshotMetadata changed) {
      return new Meta(format, changed, clockMs, nextRun, openRuns, endedRuns, asleepRuns, clusterId);
    }

    /** Clocks of leaders may go backwards, or differ: the group's does not. */
    Meta clock(long timeMs) {
      return timeMs <= clockMs
          ? this
          : new Meta(format, applied, timeMs, nextRun, openRuns, endedRuns, asleepRuns, clusterId);
    }

    /** A run has begun, and has taken the next number. */
    Meta begun() {
      return new Meta(format, applied, clockMs, nextRun + 1, openRuns + 1, endedRuns, asleepRuns, clusterId);
    }

    /** There are so many runs more. */
    Meta more(long open, long ended, long asleep) {
      return new Meta(
          format, applied, clockMs, nextRun, openRuns + open, endedRuns + ended, asleepRuns + asleep, clusterId);
    }

    /** With a newer format, and with an id for a cluster that has none. */
    Meta raised(int higher, String id) {
      return new Meta(
          higher, applied, clockMs, nextRun, openRuns, endedRuns, asleepRuns, clusterId.isEmpty() ? id : clusterId);
    }

    /**
     * The state of a cluster that is made of this one's backup.
     *
     * @param otherId takes the place of this cluster's id, if it has one; null if that stays
     */
    Meta founding(ConfState members, @Nullable String otherId) {
      return new Meta(
          format,
          new SnapshotMetadata(applied.index(), applied.term(), members),
          clockMs,
          nextRun,
          openRuns,
          endedRuns,
          asleepRuns,
          otherId == null || clusterId.isEmpty() ? clusterId : otherId);
    }
  }
}
