package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.lint.Rule;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the determinism lint's {@link Scan} knows about a run-time value. Each property is tracked,
 * and merged between control flow paths, separately. {@link #ANY} is the unknown value.
 *
 * @param wide whether it is a long or double, which takes two stack slots
 * @param type its internal class name or array descriptor; empty if unknown
 * @param ordered whether it is an ordered collection, regardless of its declared type
 * @param nondeterminism how it depends on an undefined order
 * @param inner the same for the collections that it contains
 * @param holder the static field that holds it
 * @param injectedType its declared type, if it is a service that was injected into the workflow's
 *     constructor
 * @param taint the rule violation in a static initializer that produced it
 * @param known the constant, lambda or collector that it is known to be
 * @param identity whether its contents depend on object identity
 * @param place what it derives from in an unordered loop; see {@link UnorderedLoops}
 * @param sharedByBranches whether parallel branches share it
 */
record Value(
    boolean wide,
    String type,
    boolean ordered,
    @Nullable Nondeterminism nondeterminism,
    @Nullable Nondeterminism inner,
    @Nullable String holder,
    @Nullable String injectedType,
    @Nullable Finding taint,
    @Nullable Known known,
    Identity identity,
    String place,
    boolean sharedByBranches) {

  /** How much of a value depends on an order that is not defined. */
  enum Degree {
    /**
     * Only the iteration order, as in a hash set or map. That is harmless until the code iterates.
     */
    BAG,
    /** The order of its elements, which sorting restores. */
    SEQUENCE,
    /** The whole value, such as a joined string or a first element. */
    CHOICE
  }

  /**
   * How a value is nondeterministic. It is reported only when it reaches a result, a side effect or
   * a branch condition.
   *
   * @param rule the rule to report
   * @param source the cause, such as "HashSet" or "Set.of()"
   * @param origin the cause's method and line, which deduplicates findings; empty if unknown
   */
  record Nondeterminism(Rule rule, Degree degree, String source, String origin) {
    Nondeterminism(Degree degree, String source) {
      this(Rule.UNORDERED, degree, source, "");
    }

    Nondeterminism from(String place) {
      return origin.isEmpty() ? new Nondeterminism(rule, degree, source, place) : this;
    }

    Nondeterminism named(String other) {
      return new Nondeterminism(rule, degree, other, origin);
    }

    Nondeterminism as(Degree other) {
      return degree == other ? this : new Nondeterminism(rule, other, source, origin);
    }

    static @Nullable Nondeterminism join(
        @Nullable Nondeterminism one, @Nullable Nondeterminism other) {
      if (one == null || other == null) {
        return one == null ? other : one;
      }
      return other.degree.compareTo(one.degree) > 0 ? other : one;
    }
  }

  /** Why {@code hashCode} and {@code toString} depend on object identity; empty if they do not. */
  record Identity(String hash, String text) {
    static final Identity NONE = new Identity("", "");

    Identity join(Identity other) {
      return new Identity(hash.isEmpty() ? other.hash : hash, text.isEmpty() ? other.text : text);
    }
  }

  /** Specific knowledge about a value. */
  sealed interface Known {
    /** A string constant. */
    record Text(String text) implements Known {}

    /** A number, boolean or null literal. */
    enum Constant implements Known {
      ONE,
      /** {@code Long.MAX_VALUE}. */
      LONG_MAX,
      OTHER
    }

    /** A floating-point number converted from an integer, whose addition is exact. */
    enum Whole implements Known {
      WHOLE
    }

    /**
     * A lambda or method reference.
     *
     * @param site its declaration, which distinguishes two references to one method
     * @param function the interface that it implements
     * @param parameters the types that it is called with
     */
    record Lambda(
        String site,
        DirectMethodHandleDesc target,
        List<Value> captured,
        String function,
        List<String> parameters)
        implements Known {}

    /**
     * A stream collector.
     *
     * @param result the nondeterminism of its result
     * @param always whether that also applies to ordered input
     * @param inner the downstream collector, or null
     */
    record Collects(@Nullable Nondeterminism result, boolean always, @Nullable Collects inner)
        implements Known {
      /** Returns the result's nondeterminism, given that of the input. */
      @Nullable Nondeterminism of(@Nullable Nondeterminism elements) {
        if (elements != null && elements.degree() == Degree.CHOICE) {
          return elements;
        }
        return always || result == null
            ? result
            : elements == null ? null : elements.as(result.degree());
      }

      /** Like {@link #of}, for the collections nested in the result. */
      @Nullable Nondeterminism inside(@Nullable Nondeterminism elements) {
        Nondeterminism nondeterminism = inner == null ? null : inner.of(elements);
        return nondeterminism;
      }
    }

    /** The result of a log level check. */
    record Level(String levelCheck) implements Known {}

    /** A comparator that may call different elements equal. */
    enum Ties implements Known {
      TIES
    }
  }

  static final Value ANY =
      new Value(false, "", false, null, null, null, null, null, null, Identity.NONE, "", false);
  static final Value WIDE =
      new Value(true, "", false, null, null, null, null, null, null, Identity.NONE, "", false);

  /** A new object whose constructor has not been called. */
  static final Value UNINITIALIZED = ANY.typed("new");

  static final Value CONSTANT = ANY.known(Known.Constant.OTHER);
  static final Value ONE = ANY.known(Known.Constant.ONE);
  static final Value WIDE_CONSTANT = WIDE.known(Known.Constant.OTHER);
  static final Value LONG_MAX = WIDE.known(Known.Constant.LONG_MAX);

  static Value known(boolean wide) {
    return wide ? WIDE : ANY;
  }

  Value typed(String name) {
    return name.equals(type) ? this : copyWith(draft -> draft.type = name);
  }

  Value ordered(boolean isOrdered) {
    return copyWith(draft -> {
      draft.ordered = isOrdered;
      draft.nondeterminism = isOrdered ? null : nondeterminism;
    });
  }

  Value nondeterminism(@Nullable Nondeterminism newValue) {
    return Objects.equals(newValue, nondeterminism)
        ? this
        : copyWith(draft -> {
          draft.ordered = ordered && newValue == null;
          draft.nondeterminism = newValue;
        });
  }

  /** Returns a copy with additional nested nondeterminism. */
  Value containing(@Nullable Nondeterminism more) {
    Nondeterminism all = Nondeterminism.join(inner, more);
    return Objects.equals(all, inner) ? this : copyWith(draft -> draft.inner = all);
  }

  Value heldBy(@Nullable String cause) {
    return copyWith(draft -> draft.holder = cause);
  }

  Value injectedType(@Nullable String declaredType) {
    return copyWith(draft -> draft.injectedType = declaredType);
  }

  Value tainted(@Nullable Finding cause) {
    return Objects.equals(cause, taint) ? this : copyWith(draft -> draft.taint = cause);
  }

  Value known(@Nullable Known newValue) {
    return copyWith(draft -> draft.known = newValue);
  }

  Value with(Identity contents) {
    return contents.equals(identity) ? this : copyWith(draft -> draft.identity = contents);
  }

  Value at(String newValue) {
    return newValue.equals(place) ? this : copyWith(draft -> draft.place = newValue);
  }

  Value shared() {
    return sharedByBranches ? this : copyWith(draft -> draft.sharedByBranches = true);
  }

  /** Returns a copy whose nondeterminism has this origin, unless it already has one. */
  Value from(String place) {
    return nondeterminism == null ? this : nondeterminism(nondeterminism.from(place));
  }

  /** Whether the whole value depends on an undefined order. */
  boolean isOrderDependent() {
    return nondeterminism != null && nondeterminism.degree == Degree.CHOICE;
  }

  /** The lambda that it is, or null. */
  Known.@Nullable Lambda lambda() {
    return known instanceof Known.Lambda lambda ? lambda : null;
  }

  /** Merges the values of two control flow paths conservatively. */
  Value join(Value other) {
    if (equals(other)) {
      return this;
    }
    // Null is compatible with every type and order.
    boolean isNull = known instanceof Known.Constant;
    boolean isOtherNull = other.known instanceof Known.Constant;
    return new Value(
        wide || other.wide,
        type.equals(other.type) || isOtherNull ? type : isNull ? other.type : "",
        isNull ? other.ordered : isOtherNull ? ordered : ordered && other.ordered,
        Nondeterminism.join(nondeterminism, other.nondeterminism),
        Nondeterminism.join(inner, other.inner),
        holder == null ? other.holder : holder,
        injectedType == null ? other.injectedType : injectedType,
        taint == null ? other.taint : taint,
        known == null || !known.equals(other.known)
            ? isNull ? other.known : isOtherNull ? known : null
            : known,
        identity.join(other.identity),
        place.equals(other.place) ? place : "",
        sharedByBranches || other.sharedByBranches);
  }

  /** Returns the properties that remain valid in another method or in a field. */
  Value outside() {
    boolean isPlainKnown = known != null && !(known instanceof Known.Lambda);
    String externalPlace = UnorderedLoops.outside(place);
    return externalPlace.equals(place) && !isPlainKnown
        ? this
        : copyWith(draft -> {
          draft.known = isPlainKnown ? null : known;
          draft.place = externalPlace;
        });
  }

  private Value copyWith(Consumer<Draft> change) {
    Draft draft = new Draft();
    change.accept(draft);
    return new Value(
        draft.wide,
        draft.type,
        draft.ordered,
        draft.nondeterminism,
        draft.inner,
        draft.holder,
        draft.injectedType,
        draft.taint,
        draft.known,
        draft.identity,
        draft.place,
        draft.sharedByBranches);
  }

  /** A mutable copy of the components, so that a change names only those that differ. */
  private final class Draft {
    boolean wide = Value.this.wide;
    String type = Value.this.type;
    boolean ordered = Value.this.ordered;
    @Nullable Nondeterminism nondeterminism = Value.this.nondeterminism;
    @Nullable Nondeterminism inner = Value.this.inner;
    @Nullable String holder = Value.this.holder;
    @Nullable String injectedType = Value.this.injectedType;
    @Nullable Finding taint = Value.this.taint;
    @Nullable Known known = Value.this.known;
    Identity identity = Value.this.identity;
    String place = Value.this.place;
    boolean sharedByBranches = Value.this.sharedByBranches;
  }
}
