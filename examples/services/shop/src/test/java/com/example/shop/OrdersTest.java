package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;

import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.http.HttpStatus;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.test.web.servlet.assertj.MockMvcTester;

@SpringBootTest
@AutoConfigureRaftoral(resetRuns = true, simulateInterceptors = true)
class OrdersTest {
  @MockitoSpyBean private Bank bank;
  private final MockMvcTester http;

  OrdersTest(@Autowired Orders orders) {
    http = MockMvcTester.of(orders);
  }

  @Test
  void anOrderThatIsSentTwiceIsChargedOnce() throws Exception {
    String receipt =
        http.put().uri("/orders/o-1?cents=4200").exchange().getResponse().getContentAsString();

    assertThat(http.put().uri("/orders/o-1?cents=4200")).hasStatusOk().hasBodyTextEqualTo(receipt);
    assertThat(http.get().uri("/orders/o-1")).hasBodyTextEqualTo("SHIPPED");
    verify(bank).charge(eq("o-1"), eq(4200), any());
  }

  @Test
  void anOrderIdWithAnotherPriceIsAConflict() throws Exception {
    assertThat(http.put().uri("/orders/o-1?cents=4200")).hasStatusOk();

    assertThat(http.put().uri("/orders/o-1?cents=1")).hasStatus(HttpStatus.CONFLICT);
    verify(bank, never()).charge(any(), eq(1), any());
  }

  @Test
  void aDeclinedOrderIsCancelled() {
    assertThat(http.put().uri("/orders/o-1?cents=2000000")).hasStatus(HttpStatus.CONFLICT);
    assertThat(http.get().uri("/orders/o-1")).hasBodyTextEqualTo("CANCELLED");
  }

  @Test
  void aNegativePriceStartsNoOrder() {
    assertThat(http.put().uri("/orders/o-1?cents=-1")).hasStatus(HttpStatus.BAD_REQUEST);
    assertThat(http.get().uri("/orders/o-1")).hasStatus(HttpStatus.NOT_FOUND);
  }

  /** Earlier code, as a deployment test would keep it. The application does not register it. */
  @DistributedWorkflow(name = "Checkout")
  static class CheckoutBefore {
    public String run(String order, int cents) {
      return "free";
    }
  }
}
