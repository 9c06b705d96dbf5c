package io.raftoral.workflow.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.junit.jupiter.api.Test;

/** Tests the one-line description of a failure and its causes. */
class FailureTextTest {
  @Test
  void aCauseThatRepeatsTheMessageIsPrintedOnce() {
    IOException refused = new IOException("refused", new IllegalStateException("closed"));
    assertThat(Result.Failure.of(new UncheckedIOException(refused)).causes())
        .isEqualTo(
            "java.io.UncheckedIOException: java.io.IOException: refused; caused by java.lang.IllegalStateException: closed");
    assertThat(Result.Failure.of(new IllegalArgumentException("payment", refused)).causes())
        .isEqualTo(
            "java.lang.IllegalArgumentException: payment; caused by java.io.IOException: refused; caused by "
                + "java.lang.IllegalStateException: closed");
  }
}
