package io.raftoral.spring.ai.manual;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import org.jspecify.annotations.Nullable;
import org.springframework.web.client.HttpClientErrorException;

/** The examples of docs/values.md that need Spring's HTTP client. */
interface AnnotationsPage {
  record Order(String id) {}

  record Receipt(String id) {}

  interface BankClient {
    Receipt post(Order order, String key);
  }

  final class Declined extends Exception {
    private static final long serialVersionUID = 1;

    Declined(int status, @Nullable String message) {
      super(status + " " + message);
    }
  }

  @DistributedWorkflow
  class TranslatesTheException {
    private final BankClient client;

    TranslatesTheException(BankClient client) {
      this.client = client;
    }

    public Receipt run(Order order) throws Declined {
      return charge(order);
    }

    @SideEffect(timeout = "10s", notOn = Declined.class)
    Receipt charge(Order order) throws Declined {
      try {
        return client.post(order, Workflow.idempotencyKey());
      } catch (HttpClientErrorException e) {
        if (e.getStatusCode().value() != 402) throw e;
        throw new Declined(e.getStatusCode().value(), e.getMessage());
      }
    }
  }
}
