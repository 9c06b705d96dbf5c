package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class MessageHashTest {
  private static final List<String> SCALARS = List.of("1", "2", "'a'", "'a,b'", "'b,a'", "'\\'}'");

  private static byte[] json(String text) {
    return Payloads.bytes(text.replace('\'', '"'));
  }

  private static MessageHash hash(String text) {
    return MessageHash.of(json(text));
  }

  /** Writes the value that {@code shape} selects, with properties in the order of {@code order}. */
  private static String value(Random shape, Random order, int depth) {
    int kind = depth == 0 ? 0 : shape.nextInt(3);
    if (kind == 0) {
      return SCALARS.get(shape.nextInt(SCALARS.size()));
    }
    List<String> items = new ArrayList<>();
    for (int i = shape.nextInt(4); i > 0; i--) {
      items.add((kind == 1 ? "" : "'p" + i + "':") + value(shape, order, depth - 1));
    }
    if (kind == 1) {
      return "[" + String.join(",", items) + "]";
    }
    Collections.shuffle(items, order);
    return "{" + String.join(",", items) + "}";
  }

  @Test
  void valuesHaveOneHashExactlyIfTheyDifferOnlyInTheOrderOfProperties() {
    Map<MessageHash, Object> seen = new HashMap<>();
    Random order = new Random(1);
    for (long seed : new Random(2).longs(3_000).toArray()) {
      String text = value(new Random(seed), order, 3);
      assertThat(hash(value(new Random(seed), order, 3))).as(text).isEqualTo(hash(text));

      Object tree = JsonMapper.shared().readTree(json(text));
      assertThat(seen.computeIfAbsent(hash(text), _ -> tree)).isEqualTo(tree);
    }
  }

  @Test
  void theOrderOfAnArrayMayMatter() {
    MessageHash one = hash("{'to':[['a'],['b']]}");
    MessageHash other = hash("{'to':[['b'],['a']]}");
    assertThat(one.differsFrom(other)).isFalse();
    assertThat(one.mayDifferFrom(other)).isTrue();
    assertThat(hash("[[1,2],[3,4]]").differsFrom(hash("[[1,3],[2,4]]"))).isTrue();
  }

  @Test
  void anyBytesAreHashed() {
    Random random = new Random(3);
    for (int i = 0; i < 5_000; i++) {
      StringBuilder text = new StringBuilder();
      random.ints(i % 12, 0, 10).forEach(each -> text.append("{}[]'\\,:aé".charAt(each)));
      assertThat(hash(" " + text)).isEqualTo(hash(text.toString()));
    }
    assertThat(hash("[".repeat(500_000))).isNotEqualTo(hash("[".repeat(500_001)));
  }

  @Test
  void theStoredHashNeverChanges() {
    assertThat(hash("{'a':[1,'b'],'c':null}"))
        .isEqualTo(new MessageHash(1, 6191021095759330260L, 721709918));
  }

  @Test
  void aDigestComparesOnlyMessagesWithOneRequestIdAndKey() {
    List<Envelopes> keys =
        IntStream.of(1, 2)
            .mapToObj(i -> EncryptionKeys.NONE.withEncrypting("k" + i, new byte[32]))
            .map(key -> Envelopes.of(AesGcm.of(key)))
            .toList();
    MessageHash first = MessageHash.of(keys.get(0).sealMessage("r", json("true")));

    assertThat(MessageHash.of(keys.get(0).sealMessage("r", json("true")))).isEqualTo(first);
    assertThat(MessageHash.of(keys.get(0).sealMessage("s", json("true")))).isNotEqualTo(first);
    assertThat(first.mayDifferFrom(MessageHash.of(keys.get(1).sealMessage("r", json("true")))))
        .isFalse();
    assertThat(first.mayDifferFrom(hash("true"))).isFalse();
  }

  @Test
  void referencesAreComparedByTheirChecksums() {
    MessageHash first = reference(100, "a");
    assertThat(first.mayDifferFrom(reference(100, "a"))).isFalse();
    assertThat(first.mayDifferFrom(reference(100, "b"))).isTrue();
    assertThat(first.differsFrom(reference(101, "b"))).isTrue();
  }

  private static MessageHash reference(int size, String digit) {
    return MessageHash.of(
        new ValueReference("transfers/1-" + "0".repeat(32), size, digit.repeat(64), "").encode());
  }
}
