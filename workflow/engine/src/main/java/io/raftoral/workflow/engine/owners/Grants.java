package io.raftoral.workflow.engine.owners;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.engine.state.Command.AssignSlots.Part;
import io.raftoral.workflow.engine.state.CommandCodec;
import io.raftoral.workflow.engine.state.OwnerTable;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Answer.Refusal;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The leader's end of each {@link Permit}: lets processes act that ask, hands the workflows of those that are silent to others, and
 * tells those who have too many to give some away.
 *
 * <p>The rules by which no two processes act for a workflow at a time (checked in {@code docs/spec}):
 *
 * <ul>
 *   <li><b>Permit</b>: a question is answered only after a quorum has confirmed, in a round that begins after it, that this node
 *       still leads.
 *   <li><b>Silence</b>: slots are taken from a process only when its last question is longer ago than any permit lasts.
 *   <li><b>Patience</b>: a new leader does not know what its predecessor has answered, and counts everybody's silence from the last
 *       moment at which one of its voters followed a leader, or was one.
 *   <li><b>Hold</b>: from deciding to take a process's slots until that is applied, the process gets no answer.
 *   <li><b>Grace</b>: {@linkplain GraceMarks marked} slots are taken only after the grace period, or when the process is gone.
 * </ul>
 *
 * <p>Workflows stand still on a process that is behind with the log. So it gets none before it has {@linkplain ApplyLag caught up}, and
 * one that has some and stays far behind is not heard: its silence moves them. An owner with long-running effects is heard as long as
 * it makes progress.
 */
final class Grants {
  private static final Logger LOG = QueuedLog.of(Grants.class);
  private static final long NANOS_PER_MS = 1_000_000;
  private static final long NO_TERM = 0;
  private static final long NOT_APPENDED = Long.MAX_VALUE;

  /** How many members, including the leader, must take a process for gone. One alone may just be behind a firewall rule. */
  static final int WITNESSES = 2;

  private final EngineRuntime runtime;
  private final PermitTimes times;
  private final Group group;
  private final Holder self;
  private final LongSupplier clockMs;
  private final Ownership.Policy policy;
  private final LongPredicate appearsGone;

  // Guarded by this.
  private OwnerTable owners;
  private long term = NO_TERM;

  /** The last moment at which another leader may have given a permit: then one of those followed it who elected this node. */
  private long quietSinceNanos;

  /** Since when this node leads. */
  private long ledNanos;

  /** The same of the newest term in which this node was elected, whether it has applied an entry of that or not. */
  private long electedNanos;

  private final Map<Holder, Heard> heard = new HashMap<>();

  /** Whose slots are being taken, and where in the log that stands; {@link #NOT_APPENDED} if it is not known yet. */
  private final Map<Holder, Long> taking = new HashMap<>();

  private GraceMarks marks;

  /** Since when owners have appeared gone to enough witnesses, without interruption. */
  private final Map<Holder, Long> goneSinceNanos = new HashMap<>();

  private long appliedIndex;

  /** Whether it is looked from time to time. */
  private boolean looking;

  /** Whether the first table is on its way. */
  private boolean founding;

  /** What has to be confirmed before it is answered. */
  private record Question(Holder holder, BitSet longRunning, CompletableFuture<Answer> answer) {}

  /** The version of the table to which types were to be added last; 0 if that was refused. */
  private long addedFrom;

  /** Questions that wait for others. */
  private List<Question> gathered = new ArrayList<>();

  /**
   * What was heard of a process last.
   *
   * @param answers how many it has got
   * @param askedForType whether it was last told to give slots of a type
   */
  private record Heard(long nanos, Request.AskPermit question, ApplyLag lag, long answers, boolean askedForType) {
    Heard answered(boolean forType) {
      return new Heard(nanos, question, lag, answers + 1, forType);
    }
  }

  Grants(
      EngineRuntime runtime,
      PermitTimes times,
      Group group,
      Holder self,
      OwnerTable owners,
      LongSupplier clockMs,
      Ownership.Policy policy,
      LongPredicate appearsGone) {
    this.runtime = runtime;
    this.times = times;
    this.group = group;
    this.self = self;
    this.owners = owners;
    this.clockMs = clockMs;
    this.policy = policy;
    this.appearsGone = appearsGone;
    marks = new GraceMarks(times);
  }

  // ------------------------------------------------------------------------------------------ the apply thread

  /**
   * This node was elected.
   *
   * @param quietNanos for how long at least nobody had led then: so long ago no permit was confirmed any more
   */
  synchronized void elected(long quietNanos) {
    electedNanos = runtime.nanoTime() - quietNanos;
  }

  /** This node leads in {@code present}, and has applied an entry of that term; 0 if it does not. */
  void leads(long present) {
    synchronized (this) {
      if (term == present) {
        return;
      }
      term = present;
      heard.clear();
      taking.clear();
      founding = false;
      addedFrom = 0;
      quietSinceNanos = electedNanos;
      goneSinceNanos.clear();
      marks = new GraceMarks(times);
      marks.inherit(owners.marked(), quietSinceNanos);
      ledNanos = runtime.nanoTime();
      looking = false;
    }
    look();
  }

  /** Looks after the table from now on, if this node leads and there is or may be one. */
  void look() {
    long present;
    synchronized (this) {
      if (looking || term == NO_TERM || !isNeeded()) {
        return;
      }
      looking = true;
      present = term;
    }
    look(present);
  }

  private boolean isNeeded() {
    return owners.inForce() || policy.everyNode();
  }

  /** The table has changed. */
  synchronized void applied(OwnerTable changed) {
    owners = changed;
  }

  /** Everything up to {@code index} is applied. */
  synchronized void appliedUpTo(long index) {
    appliedIndex = index;
    marks.appliedUpTo(index);
    if (!taking.isEmpty()) {
      taking.values().removeIf(at -> at <= index);
    }
  }

  // --------------------------------------------------------------------------------------------- any thread

  CompletableFuture<Answer> ask(Request.AskPermit question) {
    Holder holder = question.holder();
    long asked;
    BitSet longRunning;
    synchronized (this) {
      if (term == NO_TERM) {
        return CompletableFuture.completedFuture(refused("this node does not lead"));
      }
      if (heard.keySet().stream().anyMatch(other -> other.node() == holder.node() && other.life() > holder.life())) {
        return CompletableFuture.completedFuture(refused("a later process of node " + holder.node() + " has taken over"));
      }
      if (!policy.isMember(holder.node())) {
        // It gets no entries any more, so it can neither go on with its workflows nor give them away: others take them.
        return CompletableFuture.completedFuture(refused("node " + holder.node() + " is no member"));
      }
      Heard before = heard.get(holder);
      long nowNanos = runtime.nanoTime();
      ApplyLag lag =
          before == null
              ? ApplyLag.first(question.appliedIndex(), appliedIndex, nowNanos)
              : before.lag.next(question.appliedIndex(), appliedIndex, nowNanos, times.closeMs() * NANOS_PER_MS);
      // A backlog that clients cause must not abort long-running effects: their owner is refused only if it applies nothing at all.
      long behindSinceNanos = question.longRunning().isEmpty() ? lag.sinceNanos() : lag.progressNanos();
      if (nowNanos - behindSinceNanos > times.stuckMs() * NANOS_PER_MS && owners.holders().contains(holder) && hasHeir(holder)) {
        return CompletableFuture.completedFuture(refused("node " + holder.node() + " is far behind with the log"));
      }
      heard.put(holder, new Heard(nowNanos, question, lag, before == null ? 0 : before.answers, before != null && before.askedForType));
      asked = term;
      longRunning = owners.slots(holder);
      longRunning.and(question.longRunning());
      updateMarks(longRunning, nowNanos);
    }
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    Question asking = new Question(holder, longRunning, answer);
    if (question.urgent()) {
      confirm(List.of(asking), asked);
      return answer;
    }
    boolean first;
    synchronized (this) {
      first = gathered.isEmpty();
      gathered.add(asking);
    }
    if (first) {
      runtime.schedule(times.gatherMs(), () -> confirm(takeGathered(), asked));
    }
    return answer;
  }

  /** Release 0.3.0 ignores marks, so none are set until no member can run it. */
  private void updateMarks(BitSet longRunning, long nowNanos) {
    if (policy.format() < Format.FOURTH) {
      return;
    }
    marks.reported(longRunning, nowNanos);
    BitSet changed = marks.beginProposal(owners.marked(), nowNanos);
    if (changed != null) {
      propose(
          Command.AssignSlots.marking(clockMs.getAsLong(), changed),
          index -> {
            marks.appended(index);
            marks.appliedUpTo(appliedIndex);
          },
          marks::refused);
    }
  }

  private boolean hasHeir(Holder holder) {
    return targets().stream().anyMatch(other -> !other.equals(holder));
  }

  private synchronized List<Question> takeGathered() {
    List<Question> taken = gathered;
    gathered = new ArrayList<>();
    return taken;
  }

  /** Answers questions once a quorum has confirmed, in a round that begins now, that this node still leads. */
  private void confirm(List<Question> questions, long inTerm) {
    group.confirmLeadership(
        inTerm,
        new Group.ReadListener() {
          @Override
          public void confirmed(long index) {
            questions.forEach(each -> each.answer.complete(granted(each.holder, each.longRunning, inTerm)));
          }

          @Override
          public void failed() {
            questions.forEach(each -> each.answer.complete(refused("no quorum has confirmed that this node leads")));
          }
        });
  }

  private static Answer refused(String why) {
    return new Answer.Refused(Refusal.NO_LEADER, why);
  }

  private synchronized Answer granted(Holder holder, BitSet longRunning, long asked) {
    Heard known = heard.get(holder);
    if (term != asked || known == null || taking.containsKey(holder)) {
      return refused("the workflows of " + holder + " go to others");
    }
    heard.put(holder, known.answered(known.askedForType));
    Placement.Gift gift = owners.inForce() ? gift(holder, known) : null;
    heard.put(holder, known.answered(gift != null && !gift.of().isEmpty()));
    boolean othersBusy = known.question.closing() && present(Request.AskPermit::busy).stream().anyMatch(other -> !other.equals(holder));
    BitSet grace = marks.grantable(longRunning, owners.marked());
    // Some may have been taken since the request, and the process may not have applied that.
    grace.and(owners.slots(holder));
    return gift == null
        ? new Answer.Permit(owners.version(), 0, null, new BitSet(), othersBusy, grace)
        : new Answer.Permit(owners.version(), gift.slots(), gift.to(), gift.of(), othersBusy, grace);
  }

  /** By turns, if there are both: effects of a type may run for hours in all of its slots. */
  private Placement.@Nullable Gift gift(Holder giver, Heard known) {
    // One that closes begins no effects, so no type may wait for another.
    long firstType = known.question.closing() ? known.answers / 2 : 0;
    Placement.Gift ofType = Placement.giftOfType(owners, giver, suited(Holder.NOBODY), firstType);
    Placement.Gift ofIds = ofType == null || known.askedForType ? Placement.gifts(owners, targets()).get(giver) : null;
    return ofIds == null ? ofType : ofIds;
  }

  /** One that had better not act is better than nobody. */
  private Placement.Suited suited(Holder gone) {
    return type -> {
      Predicate<Request.AskPermit> can = question -> !question.holder().equals(gone) && policy.canRun(question.holder().node(), type);
      Set<Holder> suited = present(can.and(question -> !question.leaving()));
      if (suited.isEmpty()) {
        suited = present(can.and(question -> !question.closing()));
      }
      return suited.isEmpty() ? List.of(Holder.NOBODY) : suited;
    };
  }

  private void look(long inTerm) {
    long untilNext;
    synchronized (this) {
      if (term != inTerm) {
        return;
      }
      if (!isNeeded()) {
        looking = false;
        return;
      }
      if (owners.inForce()) {
        watchForGoneOwners();
        owners.holders().forEach(this::takeIfSilent);
        addTypes();
      } else {
        found();
      }
      untilNext = untilNextMs();
    }
    runtime.pulse(untilNext, () -> look(inTerm));
  }

  /** Until the next process counts as silent, if it is not heard, or as long as there may be something else to do. */
  private long untilNextMs() {
    long silence = times.silenceMs() * NANOS_PER_MS;
    return owners.holders().stream()
        .filter(holder -> !taking.containsKey(holder))
        .mapToLong(holder -> (silence - silentNanos(holder) + NANOS_PER_MS - 1) / NANOS_PER_MS)
        .filter(left -> left > 0)
        .reduce(times.lookMs(), Math::min);
  }

  /**
   * The first table: everything stays with this node, which acts for all in this term already. It needs its permit first, on which
   * its side effects rest from then on.
   */
  private void found() {
    Heard own = heard.get(self);
    if (!founding && own != null && own.answers > 0 && policy.everyNode()) {
      founding = true;
      propose(List.of(new Part(new BitSet(), self)), List.of(), index -> {}, () -> founding = false);
    }
  }

  /** Types that not every node can run get slots of their own. Proposed again if the table has changed without them. */
  private void addTypes() {
    List<TypeVersion> more = new ArrayList<>(policy.limitedTypes());
    more.removeAll(owners.types());
    if (!more.isEmpty() && addedFrom != owners.version() && owners.types().size() < OwnerTable.MAX_TYPES) {
      addedFrom = owners.version();
      propose(List.of(), more, index -> {}, () -> addedFrom = 0);
    }
  }

  private void takeIfSilent(Holder holder) {
    boolean nobody = holder.equals(Holder.NOBODY);
    if (taking.containsKey(holder) || !nobody && silentNanos(holder) < times.silenceMs() * NANOS_PER_MS) {
      return;
    }
    if (!nobody && !heard.containsKey(holder) && runtime.nanoTime() - ledNanos < times.meetMs() * NANOS_PER_MS) {
      return; // After a long election all seem silent.
    }
    Set<Holder> heirs = targets();
    heirs.remove(holder);
    List<Part> parts = Placement.inherited(owners, holder, heirs, suited(holder));
    if (runtime.nanoTime() - ledNanos < times.presentMs() * NANOS_PER_MS) {
      // Nobody can run a type, it seems: whoever can may not have asked this leader yet.
      parts.removeIf(part -> part.to().equals(Holder.NOBODY));
    }
    if (!nobody && mayRelyOnGrace(holder)) {
      BitSet marked = owners.marked();
      parts.forEach(part -> part.slots().andNot(marked));
      parts.removeIf(part -> part.slots().isEmpty());
    }
    if (!parts.isEmpty()) {
      LOG.info("{}: its workflows go to {}", nobody ? "Nobody acted" : holder + " is silent", parts.stream().map(Part::to).toList());
      taking.put(holder, NOT_APPENDED);
      propose(
          parts,
          List.of(),
          index -> {
            if (index > appliedIndex) {
              taking.put(holder, index);
            } else {
              taking.remove(holder);
            }
          },
          () -> taking.remove(holder));
    }
  }

  private boolean mayRelyOnGrace(Holder holder) {
    return silentNanos(holder) < times.graceSilenceMs() * NANOS_PER_MS && !isGone(holder);
  }

  private void watchForGoneOwners() {
    long now = runtime.nanoTime();
    long recentNanos = now - times.presentMs() * NANOS_PER_MS;
    List<Holder> witnessed = owners.holders().stream().filter(holder -> isWitnessedGone(holder, recentNanos)).toList();
    goneSinceNanos.keySet().retainAll(witnessed);
    witnessed.forEach(holder -> goneSinceNanos.putIfAbsent(holder, now));
  }

  /** Whether the process has appeared gone for so long that it has given up its grace period if it is alive. */
  private boolean isGone(Holder holder) {
    Long since = goneSinceNanos.get(holder);
    return since != null && isWitnessedGone(holder, since + PermitTimes.GONE_MS * NANOS_PER_MS);
  }

  /** Whether the process appears gone to this node now, and to enough others in a request received since {@code sinceNanos}. */
  private boolean isWitnessedGone(Holder holder, long sinceNanos) {
    if (!appearsGone.test(holder.node())) {
      return false;
    }
    long others =
        heard.values().stream()
            .filter(last -> last.nanos - sinceNanos >= 0 && last.question.gone().contains(holder.node()))
            .map(last -> last.question.holder().node())
            .filter(node -> node != self.node())
            .distinct()
            .count();
    return 1 + others >= WITNESSES;
  }

  private long silentNanos(Holder holder) {
    Heard last = heard.get(holder);
    long now = runtime.nanoTime();
    long sinceElection = now - quietSinceNanos;
    return last == null ? sinceElection : Math.min(sinceElection, now - last.nanos);
  }

  /** Who is to have workflows: all who are there, or this node alone if not every member wants it otherwise. */
  private Set<Holder> targets() {
    Set<Holder> present = present(question -> !question.leaving());
    if (!policy.everyNode()) {
      present.removeIf(holder -> !holder.equals(self));
    }
    return present;
  }

  /** Those who are there and can take workflows, by what they have said last. */
  private Set<Holder> present(Predicate<Request.AskPermit> which) {
    long now = runtime.nanoTime();
    Set<Holder> present = new TreeSet<>(Placement.BY_NODE);
    List<Holder> forgotten = new ArrayList<>();
    heard.forEach(
        (holder, last) -> {
          // No earlier: the silence of a forgotten process counts from the election.
          if (now - last.nanos > Math.max(2 * times.silenceMs(), times.graceSilenceMs()) * NANOS_PER_MS) {
            forgotten.add(holder);
          } else if (last.answers > 0
              && which.test(last.question)
              && now - last.nanos <= times.presentMs() * NANOS_PER_MS
              && (last.lag.isClose() || owners.holders().contains(holder))
              && policy.isMember(holder.node())
              && policy.hasAnnounced(holder.node())) {
            present.add(holder);
          }
        });
    forgotten.forEach(heard::remove);
    return present;
  }

  /** Changes the table, in this term or not at all. Both listeners are called with the lock, while the term lasts. */
  private void propose(List<Part> parts, List<TypeVersion> types, LongConsumer appended, Runnable refused) {
    propose(new Command.AssignSlots(clockMs.getAsLong(), owners.version(), parts, types), appended, refused);
  }

  private void propose(Command.AssignSlots change, LongConsumer appended, Runnable refused) {
    long inTerm = term;
    group.propose(
        List.of(CommandCodec.encode(change)),
        inTerm,
        new ProposalListener() {
          @Override
          public void appended(long appendedIn, long index) {
            told(() -> appended.accept(index));
          }

          @Override
          public void refused(Reason reason, long leader) {
            // The apply thread may hang, and not say that the term is over. Then all seem silent, and each look would propose again.
            told(reason == Reason.NOT_LEADER ? () -> leads(NO_TERM) : refused);
          }

          private void told(Runnable what) {
            synchronized (Grants.this) {
              if (term == inTerm) {
                what.run();
              }
            }
          }
        });
  }
}
