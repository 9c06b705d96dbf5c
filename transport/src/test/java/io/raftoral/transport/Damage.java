package io.raftoral.transport;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/** A corruption of bytes in transit. Its position is a fraction of their length. */
sealed interface Damage {
  double place();

  record Flip(double place, int bit) implements Damage {}

  record Overwrite(double place, byte[] with) implements Damage {}

  record Insert(double place, byte[] what) implements Damage {}

  record CutOff(double place) implements Damage {}

  /** Returns a corrupted copy. Both the input and the result have at least one byte. */
  default byte[] to(byte[] bytes) {
    int at = (int) (place() * bytes.length);
    return switch (this) {
      case Flip flip -> {
        byte[] damaged = bytes.clone();
        damaged[at] ^= (byte) (1 << flip.bit());
        yield damaged;
      }
      case Overwrite over -> {
        byte[] damaged = bytes.clone();
        System.arraycopy(
            over.with(), 0, damaged, at, Math.min(over.with().length, damaged.length - at));
        yield damaged;
      }
      case Insert insert ->
          ByteBuffer.allocate(bytes.length + insert.what().length)
              .put(bytes, 0, at)
              .put(insert.what())
              .put(bytes, at, bytes.length - at)
              .array();
      case CutOff _ -> Arrays.copyOf(bytes, Math.max(1, at));
    };
  }

  static byte[] toAll(List<Damage> damages, byte[] bytes) {
    byte[] damaged = bytes;
    for (Damage damage : damages) {
      damaged = damage.to(damaged);
    }
    return damaged;
  }

  static Arbitrary<Double> anywhere() {
    return Arbitraries.doubles().between(0, true, 1, false);
  }

  static Arbitrary<List<Damage>> some() {
    Arbitrary<byte[]> bytes = Arbitraries.bytes().array(byte[].class).ofMinSize(1).ofMaxSize(40);
    Arbitrary<Damage> damage =
        Arbitraries.oneOf(
            Combinators.combine(anywhere(), Arbitraries.integers().between(0, 7)).as(Flip::new),
            Combinators.combine(anywhere(), bytes).as(Overwrite::new),
            Combinators.combine(anywhere(), bytes).as(Insert::new),
            anywhere().map(CutOff::new));
    return damage.list().ofMinSize(1).ofMaxSize(3);
  }
}
