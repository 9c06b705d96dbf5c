package io.raftoral.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.zip.DeflaterOutputStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

@NullMarked
class SampleOrdersTest {
  @ParameterizedTest
  @ValueSource(ints = {32, 256, 4096})
  void ordersAreReproducibleAndHaveTheRequestedSize(int bytes) {
    SampleOrders orders = new SampleOrders(bytes);
    SampleOrders again = new SampleOrders(bytes);
    for (int i = 0; i < 50; i++) {
      assertThat(JsonMapper.shared().writeValueAsBytes(orders.next()))
          .hasSize(bytes)
          .isEqualTo(again.nextJson());
    }
  }

  @Test
  void ordersCompressLikeOrdinaryJson() throws IOException {
    SampleOrders orders = new SampleOrders(256);
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (DeflaterOutputStream out = new DeflaterOutputStream(compressed)) {
      for (int i = 0; i < 1_000; i++) {
        out.write(orders.nextJson());
      }
    }
    assertThat(compressed.size() / 256_000.0).isBetween(0.2, 0.5);
  }
}
