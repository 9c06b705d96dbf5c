package com.example.instrumented;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.TestEffect;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class CheckoutTest {
  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Checkout.class).build();

  @Test
  void onlyTheNodeThatExecutesASideEffectCreatesItsSpan() {
    PrintStream original = System.err;
    ByteArrayOutputStream exported = new ByteArrayOutputStream();
    System.setErr(new PrintStream(exported, true, UTF_8));
    try {
      assertEquals("PAID", cluster.start(Checkout::run, "o-1", "o-1").result());
      cluster.advance(Duration.ofSeconds(1));
    } finally {
      System.setErr(original);
    }

    List<String> spans =
        exported.toString(UTF_8).lines().filter(line -> line.contains("'charge-card'")).toList();
    assertEquals(1, spans.size(), exported.toString(UTF_8));
    for (String attribute : List.of("order=o-1", "cents=100", "attempt=1")) {
      assertTrue(spans.getFirst().contains(attribute), spans.getFirst());
    }
  }

  @Test
  void anEmptyOrderIsRejected() {
    assertEquals("REJECTED", cluster.start(Checkout::run, "o-2", "").result());
  }

  @Test
  void aSideEffectRunsWithoutACluster() {
    assertEquals("PAID", TestEffect.of("o-3").call(() -> new Checkout().charge("o-3", 1)));
  }
}
