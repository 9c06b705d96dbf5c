package com.example.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.example.values.configured.Point;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import lombok.Builder;
import lombok.Data;
import lombok.EqualsAndHashCode;
import lombok.Getter;
import lombok.NonNull;
import lombok.Singular;
import lombok.Value;
import lombok.experimental.SuperBuilder;
import lombok.extern.jackson.Jacksonized;
import org.junit.jupiter.api.Test;

/** This project is compiled without {@code -parameters}. */
class LombokTest {
  @Data
  static class Cart {
    private final List<Integer> prices = new ArrayList<>();
    private boolean isOpen;
  }

  @Value
  @Builder
  static class Built<T> {
    @NonNull T content;

    @JsonProperty("full_name")
    String name;

    boolean isActive;
    @Builder.Default int count = 3;
    @Singular Map<String, Long> limits;
  }

  @Value
  @Builder(setterPrefix = "with")
  @Jacksonized
  static class ForJackson2 {
    @NonNull
    @JsonProperty("order_id")
    String orderId;
  }

  @Data
  @SuperBuilder
  abstract static class Event {
    private final String id;
  }

  @Getter
  @EqualsAndHashCode(callSuper = true)
  @SuperBuilder
  static class Paid extends Event {
    private final long cents;
  }

  record All(Built<Cart> built, ForJackson2 jacksonized, Paid paid, Point point) {}

  @DistributedWorkflow
  public static class Echo {
    public All run(All input) {
      return input;
    }
  }

  @Test
  void commonClassesRoundTrip() {
    Cart cart = new Cart();
    cart.getPrices().add(70);
    cart.setOpen(true);
    All all =
        new All(
            Built.<Cart>builder()
                .content(cart)
                .name("Ada")
                .isActive(true)
                .count(0)
                .limit("day", 5L)
                .build(),
            ForJackson2.builder().withOrderId("o-1").build(),
            Paid.builder().id("e-1").cents(70).build(),
            new Point(1, true));
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(Echo.class).build().open()) {
      assertEquals(all, cluster.start(Echo::run, "a", all).result());
    }
  }

  @Value
  static class Unnamed {
    int x;
    int y;
  }

  @DistributedWorkflow
  public static class NeedsNames {
    public void run(Unnamed input) {}
  }

  @Test
  void aConstructorWithoutParameterNamesIsRejectedWithTheBuildSettings() {
    String message =
        assertThrows(
                ConfigurationException.class, () -> Raftoral.node("n1").register(NeedsNames.class))
            .getMessage();
    assertTrue(
        message.contains("-parameters")
            && message.contains("lombok.anyConstructor.addConstructorProperties"),
        message);
  }
}
