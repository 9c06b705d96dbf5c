package com.example.values;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ReplayReport;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.Worker;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.javamoney.moneta.Money;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShippingTest {
  private static final Order ORDER =
      Order.builder().id("o-1").item("tea").total(Money.of(new BigDecimal("4.55"), "EUR")).build();
  private static final Shipping.Shipment SHIPMENT =
      new Shipping.Shipment(
          Parcel.newBuilder().setOrderId("o-1").addItems("tea").putGrams("gross", 250).build(),
          ORDER.getTotal());

  @Test
  void aSimulatedClusterUsesTheModule() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(Shipping.class)
            .worker(worker -> worker.handle(Shipping.APPRAISE, (amount, effect) -> amount))
            .build()
            .open()) {
      assertEquals(SHIPMENT, cluster.start(Shipping::run, "o-1", ORDER).result());
    }
  }

  @Test
  void aNodeAClientAWorkerAndTheReplayerUseTheModule(@TempDir Path directory) {
    Path backup = directory.resolve("backup");
    try (RaftoralNode node =
            Raftoral.node("n1")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(directory.resolve("data"))
                .register(Shipping.class)
                .start();
        RaftoralClient client =
            RaftoralClient.connect(List.of(node.address()), Duration.ofMinutes(1))) {
      var run = client.start(Shipping::run, "o-1", ORDER);
      client.backup(backup, false);
      try (Worker _ =
          client.worker().handle(Shipping.APPRAISE, (amount, effect) -> amount).start()) {
        assertEquals(SHIPMENT, run.result());
      }
    }
    ReplayReport report = Replayer.ofBackup(backup).register(Shipping.class).replay();
    assertEquals(new ReplayReport(1, 0, List.of()), report);
  }
}
