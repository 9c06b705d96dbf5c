package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest
@AutoConfigureRaftoral(resetRuns = true, simulateInterceptors = true)
class OrdersTest {
  @Autowired private Orders orders;

  @Test
  void anOrderThatIsSentTwiceIsChargedOnce() {
    String receipt = orders.order("o-1", 4200);
    assertThat(orders.order("o-1", 4200)).isEqualTo(receipt).startsWith("R-");
    assertThat(orders.status("o-1")).isEqualTo("SHIPPED");
  }

  /** Earlier code, as a deployment test would keep it. The application does not register it. */
  @DistributedWorkflow(name = "Checkout", edition = 2)
  static class CheckoutBefore {
    public String run(String order, int cents) {
      return "free";
    }
  }
}
