package io.raftoral.examples.payments;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.workflow.RetryLaterException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A client for a payment API that is modelled on Stripe's payment intents. Every method is safe to
 * repeat with the same key, and throws {@link PaymentRejectedException} only for a final answer.
 *
 * <p>The provider replays the first response to a key, even a 500 for a payment that succeeded. The
 * methods that move money therefore read the payment before they change it.
 */
public class Payments {
  /** A bank debit can take four business days. The default policy's 30 attempts cover nine days. */
  private static final Duration POLL_INTERVAL = Duration.ofHours(8);

  /** These errors mean that the payment has changed since it was read. A retry reads it again. */
  private static final Set<String> STALE_READS =
      Set.of("payment_intent_unexpected_state", "charge_already_refunded");

  /** No browser takes part. Otherwise the provider may demand a return URL to confirm. */
  private static final String NO_REDIRECTS =
      "&automatic_payment_methods[enabled]=true&automatic_payment_methods[allow_redirects]=never";

  private final HttpClient http;
  private final URI provider;
  private final String apiKey;

  public Payments(HttpClient http, URI provider, String apiKey) {
    this.http = http;
    this.provider = provider;
    this.apiKey = apiKey;
  }

  /** Creates a payment that moves no money until it is confirmed, and returns its ID. */
  public String create(Order order, String key) {
    String form =
        "amount=%s&currency=usd&payment_method=%s&metadata[order]=%s"
            .formatted(order.cents(), encode(order.paymentMethod()), encode(order.id()));
    return post("/v1/payment_intents", form + NO_REDIRECTS + "&metadata[key]=" + encode(key), key)
        .required("id")
        .asString();
  }

  /** Charges the customer, and returns only if the payment has succeeded. */
  public void confirm(String id, String key) {
    JsonNode payment = get("/v1/payment_intents/" + id);
    if (status(payment).equals("requires_confirmation")) {
      payment = post("/v1/payment_intents/" + id + "/confirm", "", key);
    }
    switch (status(payment)) {
      case "succeeded" -> {}
      case "processing" -> throw pollAgain(id + " is still processing");
      case "requires_payment_method", "requires_action", "canceled" ->
          throw new PaymentRejectedException(id + " was not paid: " + status(payment));
      default -> throw new IllegalStateException(id + " has the status " + status(payment));
    }
  }

  /** Returns once the customer has paid nothing, and the provider rejects any confirmation. */
  public void cancelOrRefund(String id, String key) {
    JsonNode payment = get("/v1/payment_intents/" + id);
    switch (status(payment)) {
      case "canceled" -> {}
      case "processing" -> throw pollAgain(id + " cannot be cancelled while it is processing");
      case "succeeded" -> refund(id, payment.required("amount").asLong(), key);
      default -> post("/v1/payment_intents/" + id + "/cancel", "", key);
    }
  }

  /** A refunded payment keeps the status {@code succeeded}, so only its refunds show the result. */
  private void refund(String id, long cents, String key) {
    if (refundedCents(id, Set.of("succeeded", "pending")) < cents) {
      post("/v1/refunds", "payment_intent=" + id, key);
    }
    if (refundedCents(id, Set.of("succeeded")) < cents) {
      throw pollAgain("the refund of " + id + " is pending or has failed");
    }
  }

  private long refundedCents(String id, Set<String> statuses) {
    return get("/v1/refunds?limit=100&payment_intent=" + id)
        .required("data")
        .valueStream()
        .filter(refund -> statuses.contains(status(refund)))
        .mapToLong(refund -> refund.required("amount").asLong())
        .sum();
  }

  private JsonNode get(String path) {
    return parse(send(request(path).build()));
  }

  /** The hash is a valid header for any workflow ID, and gives each path of a step its own key. */
  JsonNode post(String path, String form, String key) {
    String header = UUID.nameUUIDFromBytes((key + path).getBytes(UTF_8)).toString();
    return parse(
        send(
            request(path)
                .header("Idempotency-Key", header)
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(form))
                .build()));
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(provider.resolve(path))
        .header("Authorization", "Bearer " + apiKey);
  }

  /** Sets no timeout, because the side effect's timeout interrupts the call. */
  HttpResponse<String> send(HttpRequest request) {
    try {
      return http.send(request, BodyHandlers.ofString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(new InterruptedIOException(request + " was interrupted"));
    }
  }

  /** Returns the body of a successful response, and otherwise decides whether to retry. */
  private static JsonNode parse(HttpResponse<String> response) {
    int status = response.statusCode();
    if (status == 200) {
      return JsonMapper.shared().readTree(response.body());
    }
    String message = response.request() + " returned " + status + ": " + response.body();
    if (status == 402 || (status == 400 && isInvalidRequest(response.body()))) {
      throw new PaymentRejectedException(message);
    }
    var failure = new IllegalStateException(message);
    String seconds = response.headers().firstValue("Retry-After").orElse("");
    throw seconds.matches("\\d{1,6}")
        ? new RetryLaterException(Duration.ofSeconds(Long.parseLong(seconds)), failure)
        : failure;
  }

  /** An {@code idempotency_error} is no rejection: the key's first request may have succeeded. */
  private static boolean isInvalidRequest(String body) {
    JsonNode error = JsonMapper.shared().readTree(body).path("error");
    return error.path("type").asString("").equals("invalid_request_error")
        && !STALE_READS.contains(error.path("code").asString(""));
  }

  private static RetryLaterException pollAgain(String reason) {
    return new RetryLaterException(POLL_INTERVAL, new IllegalStateException(reason));
  }

  private static String status(JsonNode object) {
    return object.required("status").asString();
  }

  private static String encode(String value) {
    return URLEncoder.encode(value, UTF_8);
  }
}
