package io.raftoral.workflow.internal.base;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:oracle:thin:shop/hunter2@db",
        "amqp://shop:hunter2@broker",
        "redis://:hunter2@cache:6379",
        "Server=db;Password=hunter2",
        "{\"user\":\"shop\",\"password\": \"hunter2\"}"
      })
  void aQuotedPasswordIsRemoved(String quoted) {
    assertThat(Texts.withoutPasswords("cannot connect to " + quoted))
        .startsWith("cannot connect to ")
        .doesNotContain("hunter2");
  }

  @Test
  void aMessageWithoutAPasswordIsUnchanged() {
    String message = "https://db:8443/runs: password authentication failed for user \"shop\"";
    assertThat(Texts.withoutPasswords(message)).isEqualTo(message);
  }
}
