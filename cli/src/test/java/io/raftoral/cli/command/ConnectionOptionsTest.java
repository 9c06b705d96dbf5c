package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectionOptionsTest {
  @Test
  void peerNamesAreOptional() {
    assertThat(ConnectionOptions.addresses("n1=127.0.0.1:7101, n2=host:7102,[::1]:7103"))
        .containsExactly("127.0.0.1:7101", "host:7102", "[::1]:7103");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "n1=a:1;n2=b:2",
        "n1=a:1 n2=b:2",
        "n1 = a:1 ; n2 = b:2",
        "n1=a:1\r\nn2=b:2\r\n",
        "\tn1=a:1,\n n2=b:2",
        "\"n1=a:1,n2=b:2\"",
        "'a:1 b:2'"
      })
  void peersAreParsedWithAnySeparator(String peers) {
    assertThat(ConnectionOptions.addresses(peers)).containsExactly("a:1", "b:2");
  }

  @Test
  void peersWithoutAPortAreRefused() {
    assertThatThrownBy(() -> ConnectionOptions.addresses("n1=127.0.0.1"))
        .isInstanceOf(UsageException.class)
        .hasMessage("--peers: \"n1=127.0.0.1\" is not host:port or name=host:port");
    for (String incompleteList : List.of("a:1,,b:2", "a:1,", " ")) {
      assertThatThrownBy(() -> ConnectionOptions.addresses(incompleteList))
          .isInstanceOf(UsageException.class)
          .hasMessageContaining("\"" + incompleteList + "\" has an empty entry");
    }
  }
}
