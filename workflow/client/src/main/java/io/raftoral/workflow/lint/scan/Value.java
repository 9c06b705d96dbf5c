package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.lint.Rule;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the scan knows of a value: an element of a product of small lattices, each of which answers one question. Nothing is
 * known of {@link #ANY}.
 *
 * @param wide whether it is a long or a double, which instructions of the stack count twice
 * @param type its class with slashes, or an array's descriptor; empty if it is not known
 * @param ordered whether it is a collection with an order of its own, whatever the type of its variable
 * @param nondeterminism what is random about it because something had no order
 * @param inner the same of the collections that it contains
 * @param holder the static field that holds it
 * @param given the type as which the workflow's constructor was given it, if it is no value
 * @param taint the call that made it, which breaks a rule; known while static fields are filled
 * @param known what it is, if that matters
 * @param identity in which its contents have none but their addresses
 * @param place the variable or field whose old content is in it; known in loops without an order
 * @param common whether parallel branches share it
 */
record Value(
    boolean wide,
    String type,
    boolean ordered,
    @Nullable Nondeterminism nondeterminism,
    @Nullable Nondeterminism inner,
    @Nullable String holder,
    @Nullable String given,
    @Nullable Finding taint,
    @Nullable Known known,
    Identity identity,
    String place,
    boolean common) {

  /** How much of a value depends on an order that is not defined. */
  enum Degree {
    /** Nothing yet: a set or map that is iterated in any order. */
    BAG,
    /** The order of its elements, which sorting restores. */
    SEQUENCE,
    /** All of it: a text, a first element. */
    CHOICE
  }

  /**
   * What is random about a value. It does no harm until something comes of it: a result, an effect, a decision.
   *
   * @param rule the one that is broken then: most often the order that was lost
   * @param source of the randomness: "HashSet", "Set.of()"
   * @param origin the method and line where that is, of whose consequences one is reported; empty if it is not known
   * @param isWarnOnly whether it is at most a warning at registration, since release 0.1.0 did not follow it so far
   */
  record Nondeterminism(Rule rule, Degree degree, String source, String origin, boolean isWarnOnly) {
    Nondeterminism(Degree degree, String source, boolean isWarnOnly) {
      this(Rule.UNORDERED, degree, source, "", isWarnOnly);
    }

    Nondeterminism from(String place) {
      return origin.isEmpty() ? new Nondeterminism(rule, degree, source, place, isWarnOnly) : this;
    }

    Nondeterminism named(String other) {
      return new Nondeterminism(rule, degree, other, origin, isWarnOnly);
    }

    Nondeterminism as(Degree other) {
      return degree == other ? this : new Nondeterminism(rule, other, source, origin, isWarnOnly);
    }

    Nondeterminism warnOnly() {
      return isWarnOnly ? this : new Nondeterminism(rule, degree, source, origin, true);
    }

    static @Nullable Nondeterminism join(@Nullable Nondeterminism one, @Nullable Nondeterminism other) {
      if (one == null || other == null) {
        return one == null ? other : one;
      }
      return other.degree.compareTo(one.degree) > 0 ? other : one;
    }
  }

  /** Reasons why hash code or text are those of an address; empty if they are not. */
  record Identity(String hash, String text) {
    static final Identity NONE = new Identity("", "");

    Identity join(Identity other) {
      return new Identity(hash.isEmpty() ? other.hash : hash, text.isEmpty() ? other.text : text);
    }
  }

  /** What a value is. */
  sealed interface Known {
    /** A text. */
    record Text(String text) implements Known {}

    /** A number, a truth value or null that is written there. */
    enum Constant implements Known {
      ONE,
      /** {@code Long.MAX_VALUE}. */
      MOST,
      OTHER
    }

    /** A floating-point number that was a whole one, so that adding it rounds nothing. */
    enum Whole implements Known {
      WHOLE
    }

    /**
     * A lambda or method reference.
     *
     * @param site where it is written: two of the same method are two
     * @param function the interface that it implements
     * @param parameters the types that it is called with
     */
    record Lambda(
        String site, DirectMethodHandleDesc target, List<Value> captured, String function, List<String> parameters)
        implements Known {}

    /**
     * A collector.
     *
     * @param result what its result loses
     * @param always whether it does so with elements that have an order too
     * @param inner the collector of what its result contains, or null
     */
    record Collects(@Nullable Nondeterminism result, boolean always, @Nullable Collects inner) implements Known {
      /** What the result has lost of elements that have lost this. */
      @Nullable Nondeterminism of(@Nullable Nondeterminism elements) {
        if (elements != null && elements.degree() == Degree.CHOICE) {
          return elements;
        }
        return always || result == null ? result : elements == null ? null : elements.as(result.degree());
      }

      /** The same for the collections in it. */
      @Nullable Nondeterminism inside(@Nullable Nondeterminism elements) {
        Nondeterminism nondeterminism = inner == null ? null : inner.of(elements);
        return nondeterminism == null ? null : nondeterminism.warnOnly();
      }
    }

    /** Whether a log level is on. */
    record Level(String question) implements Known {}

    /** A comparator that may call different elements equal. */
    enum Ties implements Known {
      TIES
    }
  }

  static final Value ANY =
      new Value(false, "", false, null, null, null, null, null, null, Identity.NONE, "", false);
  static final Value WIDE = new Value(true, "", false, null, null, null, null, null, null, Identity.NONE, "", false);

  /** A new object whose constructor has not been called. */
  static final Value FRESH = ANY.typed("new");

  static final Value CONSTANT = ANY.known(Known.Constant.OTHER);
  static final Value ONE = ANY.known(Known.Constant.ONE);
  static final Value WIDE_CONSTANT = WIDE.known(Known.Constant.OTHER);
  static final Value MOST = WIDE.known(Known.Constant.MOST);

  static Value known(boolean wide) {
    return wide ? WIDE : ANY;
  }

  Value typed(String name) {
    return name.equals(type)
        ? this
        : new Value(wide, name, ordered, nondeterminism, inner, holder, given, taint, known, identity, place, common);
  }

  Value ordered(boolean is) {
    return new Value(wide, type, is, is ? null : nondeterminism, inner, holder, given, taint, known, identity, place, common);
  }

  Value nondeterminism(@Nullable Nondeterminism now) {
    return Objects.equals(now, nondeterminism)
        ? this
        : new Value(wide, type, ordered && now == null, now, inner, holder, given, taint, known, identity, place, common);
  }

  /** The same, containing such collections too. */
  Value containing(@Nullable Nondeterminism more) {
    Nondeterminism all = Nondeterminism.join(inner, more);
    return Objects.equals(all, inner)
        ? this
        : new Value(wide, type, ordered, nondeterminism, all, holder, given, taint, known, identity, place, common);
  }

  Value held(@Nullable String by) {
    return new Value(wide, type, ordered, nondeterminism, inner, by, given, taint, known, identity, place, common);
  }

  Value given(@Nullable String as) {
    return new Value(wide, type, ordered, nondeterminism, inner, holder, as, taint, known, identity, place, common);
  }

  Value tainted(@Nullable Finding by) {
    return Objects.equals(by, taint)
        ? this
        : new Value(wide, type, ordered, nondeterminism, inner, holder, given, by, known, identity, place, common);
  }

  Value known(@Nullable Known now) {
    return new Value(wide, type, ordered, nondeterminism, inner, holder, given, taint, now, identity, place, common);
  }

  Value with(Identity contents) {
    return contents.equals(identity)
        ? this
        : new Value(wide, type, ordered, nondeterminism, inner, holder, given, taint, known, contents, place, common);
  }

  Value at(String now) {
    return now.equals(place)
        ? this
        : new Value(wide, type, ordered, nondeterminism, inner, holder, given, taint, known, identity, now, common);
  }

  Value shared() {
    return common ? this : new Value(wide, type, ordered, nondeterminism, inner, holder, given, taint, known, identity, place, true);
  }

  /** The same, with the place where something random came into it, unless that is known. */
  Value from(String place) {
    return nondeterminism == null ? this : nondeterminism(nondeterminism.from(place));
  }

  /** Whether all of it depends on an order that was lost. */
  boolean isChosen() {
    return nondeterminism != null && nondeterminism.degree == Degree.CHOICE;
  }

  /** The lambda that it is, or null. */
  Known.@Nullable Lambda lambda() {
    return known instanceof Known.Lambda lambda ? lambda : null;
  }

  /** What is known where two ways meet: what either has to be suspected of. */
  Value join(Value other) {
    if (equals(other)) {
      return this;
    }
    // Null has every type and order.
    boolean isNull = known instanceof Known.Constant;
    boolean isOtherNull = other.known instanceof Known.Constant;
    return new Value(
        wide || other.wide,
        type.equals(other.type) || isOtherNull ? type : isNull ? other.type : "",
        isNull ? other.ordered : isOtherNull ? ordered : ordered && other.ordered,
        Nondeterminism.join(nondeterminism, other.nondeterminism),
        Nondeterminism.join(inner, other.inner),
        holder == null ? other.holder : holder,
        given == null ? other.given : given,
        taint == null ? other.taint : taint,
        known == null || !known.equals(other.known) ? isNull ? other.known : isOtherNull ? known : null : known,
        identity.join(other.identity),
        place.equals(other.place) ? place : "",
        common || other.common);
  }

  /** What matters of it to another method, or in a field. */
  Value outside() {
    boolean isPlainKnown = known != null && !(known instanceof Known.Lambda);
    String there = UnorderedLoops.outside(place);
    return there.equals(place) && !isPlainKnown
        ? this
        : new Value(
            wide, type, ordered, nondeterminism, inner, holder, given, taint, isPlainKnown ? null : known, identity,
            there, common);
  }
}
