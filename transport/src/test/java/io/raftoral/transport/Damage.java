package io.raftoral.transport;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/** A corruption of bytes in transit. Its position is a fraction of their length. */
sealed interface Damage {
  double position();

  record Flip(double position, int bit) implements Damage {}

  record Overwrite(double position, byte[] replacement) implements Damage {}

  record Insert(double position, byte[] insertion) implements Damage {}

  record CutOff(double position) implements Damage {}

  /** Returns a corrupted copy. Both the input and the result have at least one byte. */
  default byte[] applyTo(byte[] bytes) {
    int at = (int) (position() * bytes.length);
    return switch (this) {
      case Flip flip -> {
        byte[] damaged = bytes.clone();
        damaged[at] ^= (byte) (1 << flip.bit());
        yield damaged;
      }
      case Overwrite overwrite -> {
        byte[] damaged = bytes.clone();
        System.arraycopy(
            overwrite.replacement(),
            0,
            damaged,
            at,
            Math.min(overwrite.replacement().length, damaged.length - at));
        yield damaged;
      }
      case Insert insert ->
          ByteBuffer.allocate(bytes.length + insert.insertion().length)
              .put(bytes, 0, at)
              .put(insert.insertion())
              .put(bytes, at, bytes.length - at)
              .array();
      case CutOff _ -> Arrays.copyOf(bytes, Math.max(1, at));
    };
  }

  static byte[] applyAll(List<Damage> damages, byte[] bytes) {
    byte[] damaged = bytes;
    for (Damage damage : damages) {
      damaged = damage.applyTo(damaged);
    }
    return damaged;
  }

  static Arbitrary<Double> arbitraryPosition() {
    return Arbitraries.doubles().between(0, true, 1, false);
  }

  static Arbitrary<List<Damage>> arbitraryList() {
    Arbitrary<byte[]> bytes = Arbitraries.bytes().array(byte[].class).ofMinSize(1).ofMaxSize(40);
    Arbitrary<Damage> damage =
        Arbitraries.oneOf(
            Combinators.combine(arbitraryPosition(), Arbitraries.integers().between(0, 7))
                .as(Flip::new),
            Combinators.combine(arbitraryPosition(), bytes).as(Overwrite::new),
            Combinators.combine(arbitraryPosition(), bytes).as(Insert::new),
            arbitraryPosition().map(CutOff::new));
    return damage.list().ofMinSize(1).ofMaxSize(3);
  }
}
