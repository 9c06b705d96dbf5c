package io.raftoral.workflow.internal.payload;

import static io.raftoral.workflow.internal.base.RecordedRule.ORDERED_VALUES;
import static io.raftoral.workflow.internal.payload.Codec.Capability.ANNOTATED_EXCEPTIONS;
import static io.raftoral.workflow.internal.payload.Codec.Capability.CHECKED_TYPES;
import static io.raftoral.workflow.internal.payload.Codec.Capability.EXACT_DECIMALS;
import static io.raftoral.workflow.internal.payload.Codec.Capability.EXACT_INTEGERS;
import static io.raftoral.workflow.internal.payload.Codec.Capability.EXACT_UNTYPED_NUMBERS;
import static io.raftoral.workflow.internal.payload.Codec.Capability.EXCEPTION_CLASSES;
import static io.raftoral.workflow.internal.payload.Codec.Capability.EXCEPTION_FALLBACKS;
import static io.raftoral.workflow.internal.payload.Codec.Capability.FIRST_CHECKS;
import static io.raftoral.workflow.internal.payload.Codec.Capability.FOR_REQUESTS;
import static io.raftoral.workflow.internal.payload.Codec.Capability.INSERTION_ORDER;
import static io.raftoral.workflow.internal.payload.Codec.Capability.LOSSLESS;
import static io.raftoral.workflow.internal.payload.Codec.Capability.STABLE_SETS;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * The table of the ways in which releases have encoded values. Replicas compare a run's JSON byte
 * by byte, and workflow code can catch a refusal, so a released row never changes. A fix is a new
 * {@link Capability} in a new row.
 *
 * <p>Each row has the capabilities of the row that it extends, and those that it lists. It also
 * names the mapper that writes its JSON, and the one that reads it if that is another.
 */
@SuppressWarnings("ImmutableEnumChecker") // The mappers and sets are never modified.
enum Codec {
  // The codecs of runs, named after the first cluster format that uses them.
  FORMAT_1(null, Mappers.FORMAT_1),
  FORMAT_2(FORMAT_1, Mappers.FORMAT_2, CHECKED_TYPES, EXACT_DECIMALS),
  FORMAT_6(FORMAT_2, Mappers.FORMAT_6, LOSSLESS),
  FORMAT_7(FORMAT_6, Mappers.FORMAT_7, EXCEPTION_CLASSES),
  FORMAT_8(FORMAT_7, Mappers.FORMAT_8, EXACT_INTEGERS, STABLE_SETS, EXCEPTION_FALLBACKS),
  FORMAT_9(FORMAT_8, Mappers.FORMAT_8, ANNOTATED_EXCEPTIONS),
  EDITION_3(FORMAT_9, () -> Mappers.FORMAT_8, () -> Mappers.Edition3.RUNS, EXACT_UNTYPED_NUMBERS),
  FORMAT_11(EDITION_3, () -> Mappers.Format11.RUNS, () -> Mappers.Format11.RUNS, INSERTION_ORDER),

  // The codecs of clients, and of the signals that runs send.
  FORMAT_7_REQUESTS(FORMAT_7, Mappers.FORMAT_7_REQUESTS, FOR_REQUESTS),
  FORMAT_8_REQUESTS(FORMAT_8, Mappers.FORMAT_8_REQUESTS, FOR_REQUESTS),
  FORMAT_9_REQUESTS(FORMAT_9, Mappers.FORMAT_8_REQUESTS, FOR_REQUESTS),
  EDITION_3_REQUESTS(
      EDITION_3, () -> Mappers.FORMAT_8_REQUESTS, () -> Mappers.Edition3.REQUESTS, FOR_REQUESTS),
  FORMAT_11_REQUESTS(
      FORMAT_11, () -> Mappers.Format11.REQUESTS, () -> Mappers.Format11.REQUESTS, FOR_REQUESTS),

  // The codecs that replay the refusals of release 0.6.0, for a run's values and for its signals.
  RELEASE_0_6(FORMAT_6, Mappers.FORMAT_6, FIRST_CHECKS),
  RELEASE_0_6_SIGNALS(
      RELEASE_0_6, () -> Mappers.Release06.SIGNALS, () -> Mappers.Release06.SIGNALS);

  /** A difference between codecs. It is implemented by their mappers, or by code that tests it. */
  enum Capability {
    /**
     * A subclass whose state the declared type would drop, or a map key that is lost, is refused.
     */
    CHECKED_TYPES,

    /** A decimal keeps its scale, also where a general type such as {@code Number} is declared. */
    EXACT_DECIMALS,

    /**
     * Decoding restores properties without a setter, and encoding reports any state that it loses.
     */
    LOSSLESS,

    /** An exception is stored with its class and fields. */
    EXCEPTION_CLASSES,

    /** A fraction is refused for an integer, instead of being truncated. */
    EXACT_INTEGERS,

    /** A set has the same order on every replica. */
    STABLE_SETS,

    /** An exception that cannot be fully rebuilt is read as far as possible, instead of refused. */
    EXCEPTION_FALLBACKS,

    /** An exception with Jackson annotations can be stored with its stack trace. */
    ANNOTATED_EXCEPTIONS,

    /**
     * A number that is read as {@code Object}, {@code Number} or {@code JsonNode} keeps its digits.
     */
    EXACT_UNTYPED_NUMBERS,

    /** Maps and sets keep their order, and an untyped optional keeps every decimal. */
    INSERTION_ORDER,

    /** The JSON leaves its run or client, so runs of every format must be able to read it. */
    FOR_REQUESTS,

    /** Lost state is detected and worded as in release 0.6.0. */
    FIRST_CHECKS
  }

  /** The oldest run, and the oldest journal, that use a codec. */
  private record Since(int runFormat, int journalFormat, Codec codec) {}

  /** Newest first. */
  private static final List<Since> OF_RUNS =
      List.of(
          new Since(ORDERED_VALUES.since(), ORDERED_VALUES.since(), FORMAT_11),
          new Since(9, 9, FORMAT_9),
          new Since(8, 8, FORMAT_8),
          // Release 0.7.0 also used its codec for the restarts of format 6 runs.
          new Since(7, 6, FORMAT_7),
          new Since(6, 6, FORMAT_6),
          new Since(2, 0, FORMAT_2),
          new Since(1, 0, FORMAT_1));

  // Suppliers, because a mapper is expensive to build, and few processes need the rare ones.
  private final Supplier<JsonMapper> encoder;
  private final Supplier<JsonMapper> decoder;
  private final Set<Capability> capabilities = EnumSet.noneOf(Capability.class);

  Codec(@Nullable Codec base, JsonMapper mapper, Capability... added) {
    this(base, () -> mapper, () -> mapper, added);
  }

  Codec(
      @Nullable Codec base,
      Supplier<JsonMapper> encoder,
      Supplier<JsonMapper> decoder,
      Capability... added) {
    this.encoder = encoder;
    this.decoder = decoder;
    capabilities.addAll(base == null ? Set.of() : base.capabilities);
    capabilities.addAll(List.of(added));
  }

  /** Returns the codec of a run. Its journal is older than the run if a restart has copied it. */
  static Codec ofRun(int runFormat, int journalFormat) {
    for (Since since : OF_RUNS) {
      if (runFormat >= since.runFormat && journalFormat >= since.journalFormat) {
        return since.codec;
      }
    }
    // The format is unknown.
    return FORMAT_2;
  }

  boolean has(Capability capability) {
    return capabilities.contains(capability);
  }

  JsonMapper encoder() {
    return encoder.get();
  }

  JsonMapper decoder() {
    return decoder.get();
  }

  /** Returns the codec that an edition 3 run uses in place of this one. */
  Codec inEdition3() {
    return switch (this) {
      case FORMAT_9 -> EDITION_3;
      case FORMAT_9_REQUESTS -> EDITION_3_REQUESTS;
      default -> this;
    };
  }

  /** Returns the codec that a run of an earlier edition uses in place of this one. */
  Codec beforeEdition3() {
    return switch (this) {
      case FORMAT_11 -> FORMAT_9;
      case FORMAT_11_REQUESTS -> FORMAT_9_REQUESTS;
      default -> this;
    };
  }

  /** Returns the codec with which a run that has this one encodes its signals to other runs. */
  Codec forSignals() {
    return switch (this) {
      case FORMAT_11, FORMAT_11_REQUESTS -> FORMAT_11_REQUESTS;
      case FORMAT_9, FORMAT_9_REQUESTS, EDITION_3, EDITION_3_REQUESTS -> FORMAT_9_REQUESTS;
      case FORMAT_8, FORMAT_8_REQUESTS -> FORMAT_8_REQUESTS;
      case FORMAT_1,
          FORMAT_2,
          FORMAT_6,
          FORMAT_7,
          FORMAT_7_REQUESTS,
          RELEASE_0_6,
          RELEASE_0_6_SIGNALS ->
          FORMAT_7_REQUESTS;
    };
  }

  /** Returns the codec that release 0.6.0 used in place of this one. */
  Codec inRelease06() {
    return has(FOR_REQUESTS) ? RELEASE_0_6_SIGNALS : RELEASE_0_6;
  }
}
