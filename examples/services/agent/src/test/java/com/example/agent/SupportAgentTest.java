package com.example.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.RaftoralClient;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest
@AutoConfigureRaftoral
class SupportAgentTest {
  @Autowired private RaftoralClient client;
  @Autowired private ScriptedProvider provider;
  @Autowired private Shop shop;

  @Test
  void aRefundIsPaidAfterHumanApproval() {
    var run = client.start(SupportAgent::run, "q-1", "ada", "My teapot is broken.");
    run.signal(SupportAgent::approve, "ada-1");
    assertThat(run.result()).contains("refunded");
    assertThat(shop.refunds()).isEqualTo(Map.of("refund-ada-1", 1_999));
    assertThat(provider.requests()).hasSize(3);
  }
}
