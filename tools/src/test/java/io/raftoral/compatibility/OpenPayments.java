package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps runs of {@code shop.Payments} open during an upgrade. The {@link Bank} has booked a step of
 * each run without replying, so the step is either in flight or retrying.
 */
final class OpenPayments implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Bank bank = new Bank();
  private final RaftoralClient client;
  private final List<String> workflowIds = new ArrayList<>();
  private final List<String> unanswered = new ArrayList<>();

  OpenPayments(RaftoralClient client) throws IOException {
    this.client = client;
  }

  /**
   * Starts a run of each type whose reply is held, and one whose replies are lost. Waits until the
   * bank has booked those steps.
   *
   * @return the editions of the runs
   */
  List<Integer> start(String prefix) {
    List<Integer> editions = new ArrayList<>();
    for (String type : List.of("payment-1", "payment-2", "payment-3")) {
      for (String fault : List.of(Bank.HELD, Bank.LOST)) {
        String payment = type + " " + prefix + fault;
        String id = payment.substring(0, payment.lastIndexOf(' '));
        client.start(type, id, "\"" + bank.url() + "\"");
        workflowIds.add(id);
        unanswered.add(payment);
        editions.add(client.edition(id, client.describe(id).summary().run()));
      }
    }
    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(bank.ledger()).containsAll(unanswered));
    return editions;
  }

  /**
   * Lets the bank reply once the current program has repeated every unanswered step, and checks the
   * results and the ledger.
   */
  void finishAndCheckLedger() {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(unanswered)
                .allSatisfy(payment -> assertThat(bank.senders(payment)).contains("current")));
    bank.repair();

    List<String> expected = new ArrayList<>();
    for (String id : workflowIds) {
      List<String> steps = List.of(id + " reserve", id + " charge");
      assertThat(client.handle(id, String.class).result(TIMEOUT))
          .isEqualTo(String.join(", ", steps));
      expected.addAll(steps);
    }
    assertThat(bank.ledger()).containsExactlyInAnyOrderElementsOf(expected);
  }

  @Override
  public void close() {
    bank.close();
  }
}
