package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.replica.WorkFacts.Cover;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the compensations of one saga with its steps, children and inner sagas.
 *
 * <p>A registration covers the unit directly before it if that has no compensation yet, and
 * otherwise the next one. Code may therefore register before or after its steps. Between two
 * uncovered steps, this amounts to counting: in {@code a(); compensateWith(x); b()}, {@code b}
 * stays uncovered, and so does {@code a} once {@code b} has taken effect. An inner saga, or a child
 * that has changed nothing, often needs no compensation, so a registration after it covers the next
 * unit too. A failed step leaves its registration to its next call.
 *
 * <p>Each branch has an instance, which is confined to its thread. Registrations before a fork go
 * to the units of its branches in the order in which those end, so late ones are left without.
 */
final class Coverage {
  /** A registered compensation. */
  static final class Registration {
    volatile boolean isCompleted;
  }

  /** A step, a child or an inner saga. */
  final class Unit {
    private @Nullable Registration registration = spare.poll();
    private boolean mayNeedNone;

    /** The preceding unit, if the registration between the two has gone to that one. */
    private @Nullable Unit rival = registration == null ? coveredLast : null;

    /** The following unit, if that has taken effect and may be the registration's real target. */
    private @Nullable Unit challenger;

    /** The best cover of this unit or of a saga around it. */
    Cover cover() {
      Cover outer = saga == null ? Cover.NONE : saga.cover();
      boolean isContested = challenger != null && challenger.registration == null;
      if (registration == null || isContested || outer == Cover.COMPLETED) {
        return outer;
      }
      return registration.isCompleted ? Cover.COMPLETED : Cover.REGISTERED;
    }

    void markMayNeedNone() {
      mayNeedNone = true;
    }

    /** Called once the unit may have taken effect, so that no failure uses up a shared one. */
    void shareRegistration() {
      for (Coverage each = forkedFrom; each != null && registration == null; ) {
        registration = each.spare.poll();
        each = each.forkedFrom;
      }
      if (rival != null && !mayNeedNone) {
        rival.challenger = this;
      }
      rival = null;
    }
  }

  /** The saga as a unit of its enclosing saga, or null. */
  private final @Nullable Unit saga;

  private final @Nullable Coverage forkedFrom;

  /** The registrations that await their unit, newest first. Forked branches take from it too. */
  private final Deque<Registration> spare = new ConcurrentLinkedDeque<>();

  /** The units that a registration would be next to, newest first. A join has several. */
  private final Deque<Unit> previous = new ArrayDeque<>(1);

  /** The latest unit, if a registration has followed it. */
  private @Nullable Unit coveredLast;

  /** The steps whose latest call has failed, by name. */
  private final Map<String, Unit> failed = new HashMap<>();

  private Coverage(@Nullable Unit saga, @Nullable Coverage forkedFrom) {
    this.saga = saga;
    this.forkedFrom = forkedFrom;
  }

  static Coverage ofSaga(@Nullable Unit saga) {
    if (saga != null) {
      saga.markMayNeedNone();
    }
    return new Coverage(saga, null);
  }

  Coverage fork() {
    return new Coverage(saga, this);
  }

  /** Takes over what is unpaired in a branch whose result the code receives. */
  void join(Coverage branch) {
    branch.spare.reversed().forEach(spare::push);
    branch.previous.reversed().forEach(previous::push);
  }

  /** Pairs a registration. The preceding units that are in {@code together} all get it. */
  void register(Registration registration, List<Unit> together) {
    Unit unit = previous.poll();
    while (unit != null && unit.registration != null) {
      unit = previous.poll();
    }
    if (unit == null || unit.mayNeedNone) {
      spare.push(registration);
    }
    if (unit == null) {
      return;
    }
    unit.registration = registration;
    coveredLast = unit;
    for (Unit other : together) {
      if (other.registration == null && previous.contains(other)) {
        other.registration = registration;
      }
    }
  }

  /** Returns the branch's next unit. */
  Unit next() {
    previous.clear();
    Unit unit = new Unit();
    coveredLast = null;
    return unit;
  }

  /** Returns the unit of a step's call, which has ended. */
  Unit nextCall(String step, boolean hasFailed) {
    Unit unit = next();
    Unit earlier = hasFailed ? failed.put(step, unit) : failed.remove(step);
    if (unit.registration == null && earlier != null && earlier.registration != null) {
      unit.registration = earlier.registration;
      unit.rival = null;
    }
    return unit;
  }

  /** Called where the code could register a unit's compensation afterwards. */
  void offer(Unit unit) {
    previous.push(unit);
  }

  void withdraw(Unit unit) {
    previous.remove(unit);
  }
}
