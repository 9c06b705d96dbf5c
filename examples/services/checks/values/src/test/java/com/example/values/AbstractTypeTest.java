package com.example.values;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.JacksonModules;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.module.SimpleModule;

/** Without its module, javac and registration would both reject the interface. */
class AbstractTypeTest {
  interface Sku {
    String code();
  }

  record PlainSku(String code) implements Sku {}

  public static class Modules implements JacksonModules {
    @Override
    public List<JacksonModule> modules() {
      return List.of(new SimpleModule("skus").addAbstractTypeMapping(Sku.class, PlainSku.class));
    }
  }

  @DistributedWorkflow
  public static class Lookup {
    public String run(List<Sku> skus, Sku last) {
      return skus.getFirst().code() + last.code();
    }
  }

  @Test
  void theLintAcceptsAnInterfaceThatAModuleReads() {
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(Lookup.class).build().open()) {
      Sku sku = new PlainSku("a");
      assertEquals("aa", cluster.start(Lookup::run, "a", List.of(sku), sku).result());
    }
  }

  static class SoldOut extends RuntimeException {
    final Sku sku;

    SoldOut(Sku sku) {
      this.sku = sku;
    }
  }

  @DistributedWorkflow
  public static class Reservation {
    public String run(String code) {
      try {
        reserve(code);
        return "reserved";
      } catch (SoldOut e) {
        return e.sku.code();
      }
    }

    @SideEffect(timeout = "1m", notOn = SoldOut.class)
    private void reserve(String code) {
      throw new SoldOut(new PlainSku(code));
    }
  }

  @Test
  void theLintAcceptsAnExceptionFieldThatAModuleReads() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(Reservation.class).build().open()) {
      assertEquals("a", cluster.start(Reservation::run, "a", "a").result());
    }
  }
}
