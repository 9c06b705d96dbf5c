package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Decides how a simulated cluster stores workflow values. Some seeds get an encrypting codec, a
 * payload store that fails at random, or both.
 */
final class ValueStorage {
  private static final int THRESHOLD_BYTES = 1 << 10;
  private static final String PADDING = " ".repeat(THRESHOLD_BYTES);

  private final SimRandom random;
  private final Marks marks;
  private final boolean encrypted;
  private final boolean offloaded;
  private final TreeMap<String, byte[]> objects = new TreeMap<>();
  private double failureChance;

  ValueStorage(SimRandom random, Marks marks) {
    this.random = random;
    this.marks = marks;
    encrypted = random.chance(0.25);
    offloaded = random.chance(0.3);
    failureChance = random.pick(0.0, 0.1);
  }

  boolean isEncrypted() {
    return encrypted;
  }

  /** Returns the value encoding for nodes, whose payload store may fail. */
  Envelopes withOutages() {
    return envelopes(true);
  }

  /** Returns the value encoding for checks, whose payload store never fails. */
  Envelopes withoutOutages() {
    return envelopes(false);
  }

  private Envelopes envelopes(boolean mayFail) {
    return Envelopes.of(encrypted ? new Codec() : null)
        .withStore(
            offloaded
                ? PayloadStore.of(new Store(mayFail)).withThresholdBytes(THRESHOLD_BYTES)
                : null);
  }

  /** Makes half of all values large, with trailing spaces. Equal values stay equal. */
  String pad(String value) {
    return (encrypted || offloaded) && value.hashCode() % 2 == 0 ? value + PADDING : value;
  }

  /** Whether stored records contain a padded value, which must be encrypted or offloaded. */
  boolean containsPlainValue(byte[] records) {
    return new String(records, StandardCharsets.ISO_8859_1).contains(PADDING);
  }

  /** Whether a response holds exactly this string. */
  boolean holds(byte[] stored, String expected) {
    return Arrays.equals(
        withoutOutages().open("a response", stored), OperationGenerator.json(expected));
  }

  void heal() {
    failureChance = 0;
  }

  /** A fake cipher. Like a real one, it encodes equal values differently. */
  private final class Codec implements ValueCodec {
    @Override
    public Encoded encode(byte[] value) {
      byte mask = (byte) random.between(1, 255);
      return new Encoded("key", xor(value, value.length + 1, mask));
    }

    @Override
    public byte[] decode(Encoded value) {
      int length = value.bytes().length - 1;
      return xor(value.bytes(), length, value.bytes()[length]);
    }

    /** Bytes beyond the source become the mask itself. */
    private static byte[] xor(byte[] source, int length, byte mask) {
      byte[] result = Arrays.copyOf(source, length);
      for (int i = 0; i < length; i++) {
        result[i] ^= mask;
      }
      return result;
    }
  }

  private final class Store implements ObjectStore {
    private final boolean mayFail;

    Store(boolean mayFail) {
      this.mayFail = mayFail;
    }

    @Override
    public void put(String name, byte[] content) throws IOException {
      maybeFail();
      objects.put(name, content);
    }

    @Override
    public Optional<byte[]> get(String name) throws IOException {
      maybeFail();
      return Optional.ofNullable(objects.get(name));
    }

    @Override
    public List<String> list(String prefix, String after, int limit) {
      return objects.tailMap(after, false).keySet().stream()
          .filter(name -> name.startsWith(prefix))
          .limit(limit)
          .toList();
    }

    @Override
    public void delete(String name) {
      objects.remove(name);
    }

    private void maybeFail() throws IOException {
      if (mayFail && random.chance(failureChance)) {
        marks.hit(Mark.PAYLOAD_STORE_FAILED);
        throw new IOException("simulated outage");
      }
    }

    @Override
    public String toString() {
      return "the simulated store";
    }
  }
}
