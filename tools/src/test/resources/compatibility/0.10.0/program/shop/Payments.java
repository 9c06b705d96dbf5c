package shop;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/** One payment workflow per edition. Its input is the URL of a bank that deduplicates requests by their keys. */
final class Payments {
  /** Tells the bank which program sent a request. */
  private static final String PROGRAM = "0.10.0";

  private static final RetryPolicy EVERY_SECOND = RetryPolicy.exponential(10_000, Duration.ofSeconds(1)).withMaxBackoff(Duration.ofSeconds(1));

  static final List<WorkflowType<?, ?>> ALL =
      List.of(
          WorkflowType.of("payment-1", 1, String.class, String.class, Payments::withOperationKey).withEdition(1),
          WorkflowType.of("payment-2", 1, String.class, String.class, Payments::withOperationKey).withEdition(2),
          WorkflowType.of("payment-3", 1, String.class, String.class, Payments::withIdempotencyKey).withEdition(3));

  private Payments() {}

  /** Before edition 3, each attempt has its own idempotency key, so a retried step sends the operation key. */
  private static String withOperationKey(WorkflowContext context, String bank) {
    return pay(context, bank, EffectContext::operationKey);
  }

  private static String withIdempotencyKey(WorkflowContext context, String bank) {
    return pay(context, bank, EffectContext::idempotencyKey);
  }

  private static String pay(WorkflowContext context, String bank, Function<EffectContext, String> retriedKey) {
    String reserved =
        context
            .sideEffect("reserve", String.class, effect -> book(bank, effect, effect.idempotencyKey()))
            .withTimeout(Duration.ofHours(1))
            .withRetry(RetryPolicy.NONE)
            .call();
    String charged =
        context
            .sideEffect("charge", String.class, effect -> book(bank, effect, retriedKey.apply(effect)))
            .withTimeout(Duration.ofHours(1))
            .withRetry(EVERY_SECOND)
            .call();
    return reserved + ", " + charged;
  }

  private static String book(String bank, EffectContext effect, String key) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(bank))
            .header("Idempotency-Key", key)
            .header("Program", PROGRAM)
            .POST(HttpRequest.BodyPublishers.ofString(effect.workflowId() + " " + effect.effect()))
            .build();
    return Http.CLIENT.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  /** Creates the client on first use. */
  private static final class Http {
    static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  }
}
