package incident;

import io.raftoral.workflow.Workflow;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** The client of the warehouse, the bank and the carrier, which share one ledger. */
public final class Services {
  /** Tells the ledger which release sent a request. */
  private static final String JAR =
      Workflow.class.getProtectionDomain().getCodeSource().getLocation().toString();

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final URI ledger;

  Services(URI ledger) {
    this.ledger = ledger;
  }

  /** Books an entry under a key, and returns its receipt. */
  String book(String entry, String key) throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(ledger)
            .header("Idempotency-Key", key)
            .header("Jar", JAR)
            .POST(HttpRequest.BodyPublishers.ofString(entry))
            .build();
    try {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException("status " + response.statusCode());
      }
      return response.body();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while booking " + entry);
    }
  }
}
