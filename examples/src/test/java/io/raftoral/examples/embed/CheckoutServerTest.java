package io.raftoral.examples.embed;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests over HTTP that the service handles orders and still has them after a restart. */
@Timeout(60)
class CheckoutServerTest {
  private final HttpClient http = HttpClient.newHttpClient();
  @TempDir private Path data;

  @Test
  void servesOrdersAndRemembersThemAfterARestart() throws Exception {
    String receipt;
    try (CheckoutServer server = start()) {
      CompletableFuture<HttpResponse<String>> other = order(server, "41", "500");
      HttpResponse<String> answer = order(server, "42", "1999").join();
      assertThat(answer.statusCode()).isEqualTo(200);
      receipt = answer.body();
      assertThat(receipt).startsWith("receipt for 1999 cents");
      assertThat(other.join().body()).startsWith("receipt for 500 cents");
    }
    try (CheckoutServer server = start()) {
      assertThat(order(server, "42", "1999").join().body()).as("charged once").isEqualTo(receipt);
      assertThat(order(server, "42", "1").join().statusCode())
          .as("another price for the same order")
          .isEqualTo(409);
      assertThat(order(server, "43", "much").join().statusCode()).isEqualTo(400);
    }
  }

  private CheckoutServer start() throws IOException {
    return new CheckoutServer(new CheckoutService("n1", "127.0.0.1:0", "n1=127.0.0.1:0", data), 0);
  }

  private CompletableFuture<HttpResponse<String>> order(
      CheckoutServer server, String id, String cents) {
    URI uri = URI.create("http://127.0.0.1:" + server.port() + "/orders/" + id);
    return http.sendAsync(
        HttpRequest.newBuilder(uri).POST(BodyPublishers.ofString(cents)).build(),
        BodyHandlers.ofString());
  }
}
