package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RetryLaterException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProviderFailureTest {
  /** Imitates the HTTP exceptions of the OpenAI and Anthropic libraries. */
  static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;
    private final transient Map<String, List<String>> headers;

    Refusal(int status, Map<String, List<String>> headers) {
      super("refused");
      this.status = status;
      this.headers = headers;
    }

    public int statusCode() {
      return status;
    }

    public Headers headers() {
      return new Headers(headers);
    }
  }

  /** Response headers, by name. */
  public record Headers(Map<String, List<String>> all) {
    public List<String> values(String name) {
      return all.getOrDefault(name, List.of());
    }
  }

  private static ProviderFailure failure(int status, String header, String value) {
    return ProviderFailure.of(
        new IllegalStateException("wrapped", new Refusal(status, Map.of(header, List.of(value)))));
  }

  @Test
  void theRetryDelayIsReadFromHeaders() {
    assertThat(failure(429, "retry-after", "20"))
        .isEqualTo(new ProviderFailure(429, Duration.ofSeconds(20)));
    assertThat(failure(503, "retry-after-ms", "1500.5"))
        .isEqualTo(new ProviderFailure(503, Duration.ofMillis(1500)));
    assertThat(failure(429, "retry-after", "soon")).isEqualTo(new ProviderFailure(429, null));
    String date =
        DateTimeFormatter.RFC_1123_DATE_TIME.format(
            Instant.now().plusSeconds(600).atOffset(ZoneOffset.UTC));
    assertThat(failure(429, "retry-after", date).delay())
        .isBetween(Duration.ofSeconds(500), Duration.ofSeconds(600));
  }

  @Test
  void theRetryDelayIsReadFromTheMessageIfThereAreNoHeaders() {
    assertThat(ProviderFailure.inText("Rate limit reached. Please try again in 1m2.5s. Visit …"))
        .isEqualTo(Duration.ofMillis(62_500));
    assertThat(ProviderFailure.inText("Please try again in 370ms."))
        .isEqualTo(Duration.ofMillis(370));
    assertThat(ProviderFailure.inText("please try again in 2h5m0s"))
        .isEqualTo(Duration.ofMinutes(125));
    assertThat(ProviderFailure.inText("{\"@type\": \"RetryInfo\", \"retryDelay\": \"34s\"}"))
        .isEqualTo(Duration.ofSeconds(34));
    assertThat(ProviderFailure.inText("please try again in a while")).isNull();
    assertThat(ProviderFailure.inText("no such model")).isNull();
  }

  @Test
  void onlyTransientErrorsAreRetried() {
    IOException reset = new IOException("connection reset");
    assertThat(ProviderFailure.of(reset).toEngineException(reset)).isSameAs(reset);
    Refusal wrongKey = new Refusal(401, Map.of());
    assertThat(ProviderFailure.of(wrongKey).toEngineException(wrongKey))
        .isInstanceOf(ModelRefusedException.class)
        .hasMessageContaining("401");
    Refusal busy = new Refusal(429, Map.of("retry-after", List.of("999999999")));
    assertThat(ProviderFailure.of(busy).toEngineException(busy))
        .isInstanceOfSatisfying(
            RetryLaterException.class,
            later -> assertThat(later.delay()).isEqualTo(ProviderFailure.MAX_DELAY));
  }
}
