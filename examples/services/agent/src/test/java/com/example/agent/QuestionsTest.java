package com.example.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.RaftoralClient;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.http.HttpStatus;
import org.springframework.test.web.servlet.assertj.MockMvcTester;

/** Follows the README, with the scripted model. */
@SpringBootTest
@AutoConfigureRaftoral
class QuestionsTest {
  @Autowired private Questions questions;
  @Autowired private RaftoralClient client;
  @Autowired private Shop shop;

  @Test
  void aRefundIsPaidOnlyAfterAPersonHasApprovedItsAmount() {
    MockMvcTester http = MockMvcTester.of(questions);
    var run = client.start(SupportAgent::run, "q-1", "ada", "My teapot is broken.");
    await().atMost(Duration.ofMinutes(1)).until(() -> run.query(SupportAgent::pending) != null);
    assertThat(http.get().uri("/questions/q-1/pending-refund"))
        .bodyJson()
        .isEqualTo("{\"order\": \"ada-1\", \"cents\": 1999}");

    assertThat(http.post().uri("/questions/q-1/approvals/ada-1?cents=500"))
        .hasStatus(HttpStatus.CONFLICT);
    assertThat(shop.refunds()).isEmpty();

    assertThat(http.post().uri("/questions/q-1/approvals/ada-1?cents=1999")).hasStatusOk();
    assertThat(run.result()).contains("refunded 1999 cents");
    assertThat(shop.refunds()).isEqualTo(Map.of("refund-ada-1", 1_999));
  }
}
