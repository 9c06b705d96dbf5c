package io.raftoral.spring.boot.test.billing;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.Schedules;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.web.servlet.assertj.MockMvcTester;

/** The application's controller, outbox and schedules reach the simulated cluster of each test. */
@SpringBootTest(properties = "raftoral.transactions.create-tables=true")
@AutoConfigureRaftoral(injectBuilder = true)
@AutoConfigureMockMvc
class BillingTest {
  @Autowired private MockMvcTester mvc;
  @Autowired private JdbcClient jdbc;
  @Autowired private Schedules schedules;

  @BeforeEach
  void clearTables() {
    jdbc.sql("DELETE FROM invoices; DELETE FROM entries").update();
  }

  private void subscribe(String id, int cents) {
    assertThat(mvc.put().uri("/subscriptions/{id}?cents={cents}", id, cents)).hasStatusOk();
  }

  private void changePrice(String id, String eventId, int cents) {
    assertThat(
            mvc.post().uri("/subscriptions/{id}/price?eventId={e}&cents={c}", id, eventId, cents))
        .hasStatusOk();
  }

  private void assertPrice(String id, int cents) {
    assertThat(mvc.get().uri("/subscriptions/{id}/price", id)).hasBodyTextEqualTo("" + cents);
  }

  private List<Integer> invoices() {
    return jdbc.sql("SELECT cents FROM invoices ORDER BY cents")
        .query((row, _) -> row.getInt(1))
        .list();
  }

  private int entries(String kind) {
    return jdbc.sql("SELECT count(*) FROM entries WHERE kind = ?")
        .param(kind)
        .query(Integer.class)
        .single();
  }

  @RepeatedTest(2)
  @Tag("long")
  void aSubscriptionIsBilledEveryMonth(SimulatedCluster cluster) {
    subscribe("ann", 900);
    assertPrice("ann", 900);

    cluster.advance(Duration.ofDays(61));

    assertThat(invoices()).containsExactly(900, 900);
    assertThat(entries("mail")).isEqualTo(2);
    assertThat(entries("close")).isEqualTo(61);
    assertThat(entries("report")).isEqualTo(9);
  }

  @Test
  void aUsedIdIsRefusedInTheTransaction(SimulatedCluster cluster) {
    subscribe("ann", 900);
    cluster.advance(Duration.ofMinutes(1));
    subscribe("ann", 900);

    assertThat(mvc.put().uri("/subscriptions/ann?cents=500"))
        .failure()
        .hasMessageContaining("choose another id");
  }

  @Test
  @Tag("long")
  void theInvoicesAreRightUnderFaults(SimulatedCluster.Builder builder) {
    builder.reset(this::clearTables);
    for (long seed = 0; seed < 3; seed++) {
      builder
          .faults(FaultPlan.fromSeed(seed).without("client"))
          .run(cluster -> {
            schedules.pause("close");
            subscribe("ann", 900);
            cluster.advance(Duration.ofDays(45));
            changePrice("ann", "event-1", 1200);
            changePrice("ann", "event-1", 1200);
            cluster.advance(Duration.ofDays(30));
            cluster.endFaults();
            assertThat(invoices()).containsExactly(900, 1200);
            assertThat(entries("mail")).isEqualTo(2);
          });
    }
  }

  @RepeatedTest(2)
  void theEmptyNodeServesTheApplicationAfterASimulation(
      RepetitionInfo repetition, SimulatedCluster.Builder builder) {
    builder.run(_ -> subscribe("ann", 1));
    subscribe("ann", 100 * repetition.getCurrentRepetition());

    assertPrice("ann", 100 * repetition.getCurrentRepetition());
    assertThat(schedules.describe("close").paused()).isFalse();
  }
}
