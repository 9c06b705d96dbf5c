package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ValueReferenceTest {
  private static final ValueReference REFERENCE =
      new ValueReference("values/c1/17-" + "a".repeat(32), 20_000_000, "b".repeat(64), "k1");

  @Test
  void aCorruptReferenceNeverPointsOutsideThePayloadStore() {
    Random random = new Random(1);
    for (int round = 0; round < 10_000; round++) {
      byte[] bytes = REFERENCE.encode();
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      ValueReference parsed =
          ValueReference.of(round % 4 == 0 ? Arrays.copyOf(bytes, random.nextInt(600)) : bytes);
      if (parsed != null) {
        assertThat(parsed.name()).startsWith("values/").doesNotContain(".");
        assertThat(ValueReference.of(parsed.encode())).isEqualTo(parsed);
      }
    }
  }

  @Test
  void aReferenceIsFoundAnywhereInBinaryRecords() {
    Random random = new Random(1);
    byte[] encoded = REFERENCE.encode();
    for (int at = 0; at <= 100; at++) {
      byte[] records = new byte[encoded.length + 100];
      random.nextBytes(records);
      System.arraycopy(encoded, 0, records, at, encoded.length);
      List<ValueReference> found = new ArrayList<>();
      ValueReference.forEachIn(records, found::add);
      assertThat(found).containsExactly(REFERENCE);
    }
  }
}
