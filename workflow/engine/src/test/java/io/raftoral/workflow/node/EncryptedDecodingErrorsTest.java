package io.raftoral.workflow.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.payload.Envelopes;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.function.Consumer;
import org.assertj.core.api.SoftAssertions;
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

  @DistributedWorkflow(name = "account", edition = 2)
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

    @Query
    public int balance(LocalDate date) {
      return 0;
    }
  }

  @Test
  void onlyPlaintextIsQuoted(@TempDir Path data) {
    ValueCodec codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32]));
    try (RaftoralNode node =
            Raftoral.node("n1")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(data)
                .valueCodec(codec)
                .register(Account.class)
                .start();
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
        requests.forEach(
            request ->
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
}
