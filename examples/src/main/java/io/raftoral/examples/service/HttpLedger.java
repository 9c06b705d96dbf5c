package io.raftoral.examples.service;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * Posts each call as JSON to an external server, where any 2xx status means that it was recorded.
 * If the server is unreachable, overloaded or failing, the request is retried for a while; other
 * responses are rejections. The idempotency key is in the body, because it may contain characters
 * that headers cannot. The header {@value #CALL_HEADER} is unique per execution.
 */
public final class HttpLedger implements Ledger {
  private static final Logger LOG = LoggerFactory.getLogger(HttpLedger.class);

  /** Distinguishes a repeated execution from a retried HTTP request. */
  static final String CALL_HEADER = "Raftoral-Call";

  private static final int MAX_TRIES = 40;
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  private final URI url;
  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(REQUEST_TIMEOUT)
          .build();

  /**
   * Creates a ledger that posts to a URL.
   *
   * @throws IllegalArgumentException if it is not an {@code http} or {@code https} URL
   */
  public HttpLedger(String url) {
    URI parsed = URI.create(url);
    boolean http = "http".equals(parsed.getScheme()) || "https".equals(parsed.getScheme());
    if (!http || parsed.getHost() == null) {
      throw new IllegalArgumentException("not an HTTP URL: " + url);
    }
    this.url = parsed;
  }

  @Override
  public void record(ServiceCall call) throws IOException, InterruptedException {
    String body = JsonMapper.shared().writeValueAsString(call);
    HttpRequest request =
        HttpRequest.newBuilder(url)
            .timeout(REQUEST_TIMEOUT)
            .header("Content-Type", "application/json")
            .header(CALL_HEADER, UUID.randomUUID().toString())
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    String problem = "";
    for (int attempt = 1; attempt <= MAX_TRIES; attempt++) {
      try {
        int status = client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
        if (status / 100 == 2) {
          return;
        }
        problem = "answered with status " + status;
        if (status < 500 && status != 429) {
          throw new LedgerRefusedException(
              url + " " + problem + " to " + call.step() + " of " + call.workflow());
        }
      } catch (LedgerRefusedException e) {
        throw e;
      } catch (IOException e) {
        problem = e.toString();
      }
      if (attempt == 1) {
        LOG.warn("{}: {}; retrying", url, problem);
      }
      Thread.sleep(RETRY_DELAY);
    }
    throw new IOException(url + ": " + problem + ", " + MAX_TRIES + " times");
  }

  @Override
  public void close() {
    client.shutdownNow();
  }

  /** The server has rejected the call. */
  static final class LedgerRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    LedgerRefusedException(String message) {
      super(message);
    }
  }
}
