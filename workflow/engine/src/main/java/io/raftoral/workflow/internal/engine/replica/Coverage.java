package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.replica.WorkFacts.Cover;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the compensations of one saga with its <i>units</i>: steps, children and inner sagas.
 *
 * <p>A unit inside {@code Saga.step} has that call's compensation. One of {@code compensateWith}
 * covers the units directly before and after it, which are several around a fork. A step that has
 * failed is no unit. Each branch has an instance, which is confined to its thread.
 */
final class Coverage {
  /** A compensation. */
  static final class Registration {
    volatile Cover cover;

    Registration(Cover cover) {
      this.cover = cover;
    }
  }

  /** A step, a child or an inner saga. */
  final class Unit {
    private final @Nullable Registration before = nextRegistration();
    private volatile @Nullable Registration after;

    /** The best cover of this unit or of a saga around it. */
    Cover cover() {
      return best(best(outerCover(), before), after);
    }
  }

  /** The registrations that no unit has followed yet, newest first. Branches share the tail. */
  private record Spare(Registration registration, @Nullable Spare older) {}

  /** The saga as a unit of its enclosing saga, or null. */
  private final @Nullable Unit saga;

  /** The compensation of the enclosing call of {@code Saga.step}, or null. */
  @Nullable Registration pairing;

  private @Nullable Spare spare;
  private boolean hasChangedSpare;

  /** The units that a registration would follow. */
  private final List<Unit> previous = new ArrayList<>(1);

  Coverage(@Nullable Unit saga) {
    this.saga = saga;
  }

  private static Cover best(Cover cover, @Nullable Registration other) {
    return other == null || other.cover.compareTo(cover) < 0 ? cover : other.cover;
  }

  private Cover outerCover() {
    return saga == null ? Cover.NONE : saga.cover();
  }

  private @Nullable Registration nextRegistration() {
    return pairing != null || spare == null ? pairing : spare.registration;
  }

  /** Whether a compensation that needs no result would cover the next unit. */
  boolean coversNext() {
    return pairing == null && spare != null || outerCover() != Cover.NONE;
  }

  Coverage fork() {
    Coverage branch = new Coverage(saga);
    branch.pairing = pairing;
    branch.spare = spare;
    return branch;
  }

  /** Takes over what is unpaired in a branch whose result the code receives. */
  void join(Coverage branch) {
    if (branch.hasChangedSpare) {
      setSpare(branch.spare);
    }
    previous.addAll(branch.previous);
  }

  private void setSpare(@Nullable Spare changed) {
    spare = changed;
    hasChangedSpare = true;
  }

  void register(Registration registration) {
    previous.forEach(unit -> unit.after = registration);
    previous.clear();
    setSpare(new Spare(registration, spare));
  }

  /** Returns the unit of a step in doubt, which leaves its registration to the next call too. */
  Unit peek() {
    previous.clear();
    return new Unit();
  }

  /** Returns the branch's next unit. */
  Unit next() {
    Unit unit = peek();
    if (pairing == null && spare != null) {
      setSpare(spare.older);
    }
    return unit;
  }

  /** Called where the code could register a unit's compensation afterwards. */
  void offer(Unit unit) {
    previous.add(unit);
  }

  void withdraw(Unit unit) {
    previous.removeIf(unit::equals);
  }
}
