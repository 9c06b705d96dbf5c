package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a value may refer to, as far as {@link StateTrace} knows. A {@link Target} is a piece of a
 * run's state, such as a field or a replicated variable. Immutable.
 */
record Aliases(Set<Alias> all) {
  static final Aliases NONE = new Aliases(Set.of());

  /** One thing that a value may be. */
  sealed interface Alias {}

  /** The object that is stored in the target, or one that is reachable from it. */
  record Part(Target target) implements Alias {}

  /** A new object, such as a copy or a stream, whose elements are parts of the target. */
  record Copy(Target target) implements Alias {}

  /** A replicated variable, list or map, which records the changes that are made through it. */
  record Handle(Target target) implements Alias {}

  /** A value computed from the read of a target, which is the event with this index. */
  record Loaded(Target target, int event) implements Alias {}

  /** An object whose constructor has stored the given one without copying it. */
  record Wrapper(Part wrapped) implements Alias {}

  /** The array in a field, as opposed to one of its elements. */
  record FieldArray(Target target) implements Alias {}

  /** The workflow object, in a query. */
  record Self() implements Alias {}

  /** A string constant. */
  record Literal(String text) implements Alias {}

  /** An object that the code has created. */
  record Instance(String type) implements Alias {}

  /** A lambda or method reference that implements the interface {@code type}. */
  record Closure(String type, DirectMethodHandleDesc method, List<Aliases> captured)
      implements Alias {}

  /** A constructor argument or an unmodifiable collection. */
  record Setting() implements Alias {}

  static Aliases of(Alias alias) {
    return new Aliases(Set.of(alias));
  }

  static Aliases union(List<Aliases> values) {
    return values.stream().reduce(NONE, Aliases::or);
  }

  Aliases or(Aliases other) {
    if (all.containsAll(other.all)) {
      return this;
    }
    Set<Alias> both = new LinkedHashSet<>(all);
    both.addAll(other.all);
    return new Aliases(both);
  }

  <T extends Alias> List<T> only(Class<T> kind) {
    return all.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /** The objects in the fields of this value. */
  Aliases parts() {
    return map(alias -> alias instanceof Part ? alias : null);
  }

  /**
   * Keeps only the {@link Loaded} aliases, because no others apply to a primitive or immutable
   * value.
   */
  Aliases loads() {
    return map(alias -> alias instanceof Loaded ? alias : null);
  }

  /** The elements of this collection, array or variable. */
  Aliases elements() {
    return retarget(Part::new);
  }

  /** A new collection with the same elements. */
  Aliases copy() {
    return retarget(Copy::new);
  }

  /** Whether the value is, or contains, a part of the target. */
  boolean derivesFrom(Target target) {
    return elements().all.contains(new Part(target));
  }

  private Aliases retarget(Function<Target, Alias> kind) {
    return map(alias ->
        switch (alias) {
          case Part part -> kind.apply(part.target);
          case Copy copy -> kind.apply(copy.target);
          case Handle handle -> kind.apply(handle.target);
          case Closure _, Setting _, Self _ -> alias;
          case Literal _, Instance _, Loaded _, Wrapper _, FieldArray _ -> null;
        });
  }

  /** Replaces each alias, and drops it if the function returns null. */
  Aliases map(Function<Alias, @Nullable Alias> change) {
    Set<Alias> changed = new LinkedHashSet<>();
    for (Alias alias : all) {
      Alias result = change.apply(alias);
      if (result != null) {
        changed.add(result);
      }
    }
    return new Aliases(changed);
  }
}
