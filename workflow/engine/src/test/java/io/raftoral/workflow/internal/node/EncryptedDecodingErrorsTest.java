package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.internal.payload.DecodingErrors;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A caller without the key can send a copied ciphertext, so a refusal must not quote its value. */
class EncryptedDecodingErrorsTest {
  public record Amount(int cents) {
    public Amount {
      if (cents < 0) {
        throw new IllegalArgumentException("must be at least 0");
      }
    }
  }

  @DistributedWorkflow(name = "account")
  public static class Account {
    public void run(int number) {
      Workflow.sleep(Duration.ofDays(1));
    }

    @Signal
    public void payOn(DayOfWeek day) {}

    @Signal
    public void pay(Amount amount) {}

    @Update
    public void limit(int cents) {}

    @Update
    public void refund(Amount amount) {}

    @Query
    public int quote(Amount amount) {
      return 0;
    }

    @Query
    public int balance(LocalDate date) {
      return 0;
    }

    @Query
    public int reject(String text) {
      throw new IllegalArgumentException(text);
    }

    @Query
    public int refuse(String text) {
      throw new RefusedException(RefusedException.Code.BAD_REQUEST, text);
    }

    @Query
    public int giveUp(String text) {
      throw new RequestOutcomeUnknownException(text);
    }
  }

  private final ValueCodec codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32]));

  private RaftoralNode start(Path data) {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(data)
        .valueCodec(codec)
        .register(Account.class)
        .start();
  }

  @Test
  void onlyAClientWithTheKeyReadsTheMessageOfAFailedQuery(@TempDir Path data) {
    try (RaftoralNode node = start(data);
        RaftoralClient keyless =
            RaftoralClient.connect(List.of(node.address()), Duration.ofMinutes(1));
        RaftoralClient keyed =
            RaftoralClient.connect(
                ClientOptions.of(List.of(node.address()))
                    .withTimeout(Duration.ofMinutes(1))
                    .withValueCodec(codec))) {
      var _ = keyless.start("account", "a", "1");
      for (String text :
          List.of("mia is not authorized: 4111", "n1 cannot read the request: 4111")) {
        String json = '"' + text + '"';
        String copied = Envelopes.of(codec).seal(json);
        Map.of(
                "refuse",
                text,
                "reject",
                "query reject of a failed: java.lang.IllegalArgumentException: " + text)
            .forEach((query, message) -> {
              for (RaftoralClient client : List.of(keyed, keyed.strict(), node.client())) {
                var refused =
                    assertThrows(RefusedException.class, () -> client.query("a", query, json));
                assertThat(refused).hasMessage(message).hasNoCause();
                assertThat(refused.code()).isEqualTo(RefusedException.Code.BAD_REQUEST);
                assertThat(RefusalDetail.of(refused)).isEqualTo(RefusalDetail.NONE);
              }
              assertThatThrownBy(() -> keyless.query("a", query, copied))
                  .hasMessageContaining("encrypted (key k")
                  .hasMessageNotContaining("4111");
            });
        assertThatThrownBy(() -> node.client().query("a", "giveUp", json))
            .isExactlyInstanceOf(RequestOutcomeUnknownException.class)
            .hasMessage(text);
      }
    }
  }

  @Test
  @Tag("long")
  void onlyPlaintextIsQuoted(@TempDir Path data) {
    try (RaftoralNode node = start(data);
        RaftoralClient keyless =
            RaftoralClient.connect(List.of(node.address()), Duration.ofMinutes(1))) {
      var _ = keyless.start("account", "a", "1");
      List<Consumer<String>> requests =
          List.of(
              json -> keyless.start("account", "b", json),
              json -> keyless.signal("a", "payOn", "r", json),
              json -> keyless.update("a", "limit", json, json),
              json -> keyless.query("a", "balance", json),
              json ->
                  keyless
                      .schedules()
                      .create(
                          "s",
                          ScheduleTiming.every(Duration.ofDays(1)),
                          "account",
                          json,
                          ScheduleOptions.DEFAULT));
      SoftAssertions softly = new SoftAssertions();
      for (String value :
          List.of("\"x4111111111111111\"", "x4111111111111111", "4111111111111111")) {
        String copied = Envelopes.of(codec).seal(value);
        requests.forEach(request ->
            softly
                .assertThatThrownBy(() -> request.accept(copied))
                .message()
                .doesNotContain("41111111"));
      }
      softly.assertAll();

      assertThatThrownBy(() -> keyless.signal("a", "payOn", "r", "\"MONDY\""))
          .hasMessageContaining("MONDY");
      assertThatThrownBy(() -> node.client().signal("a", "pay", "r", "{\"cents\":-1}"))
          .hasMessageContaining("must be at least 0");
      assertThatThrownBy(() -> node.client().signal("a", "pay", "r", "{\"cents\":\"x\"}"))
          .hasMessageContaining("field cents");
    }
  }

  @Test
  void aCopiedCiphertextRevealsNoNamesOrMessages(@TempDir Path data) {
    try (RaftoralNode node = start(data);
        RaftoralClient keyless =
            RaftoralClient.connect(List.of(node.address()), Duration.ofMinutes(1))) {
      var _ = keyless.start("account", "a", "1");
      Map.of(
              "{\"cents\":-1}", "must be at least 0",
              "{\"cents\":1,\"diagnosis\":2}", "diagnosis",
              "{\"cents\":\"x\"}", "cents")
          .forEach((json, secret) -> {
            String copied = Envelopes.of(codec).seal(json);
            List<BiConsumer<RaftoralClient, String>> requests =
                List.of(
                    (client, value) -> client.signal("a", "pay", "r", value),
                    (client, value) -> client.update("a", "refund", value, value),
                    (client, value) -> client.query("a", "quote", value));
            for (BiConsumer<RaftoralClient, String> request : requests) {
              assertThatThrownBy(() -> request.accept(keyless.strict(), copied))
                  .hasMessageContaining("encrypted (key k")
                  .hasMessageNotContaining(secret);
              assertThatThrownBy(() -> request.accept(node.client().strict(), json))
                  .hasMessageContaining(secret);
            }
          });
    }
  }

  @Test
  void aClientDecryptsNothingElseThatARefusalQuotes() {
    Envelopes envelopes = Envelopes.of(codec);
    String quoted = "the encrypted value is not valid: " + envelopes.seal("4111");
    assertThat(DecodingErrors.open("there is no queue " + quoted, envelopes))
        .doesNotContain("4111");
  }
}
