package io.raftoral.workflow.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ThrownTest {
  @Test
  void theLibrarysExceptionsAreStoredUnderTheirReleasedNames() {
    Result.Failure failure = Thrown.describe(new UnknownCommandException("a command"));

    assertThat(failure.type()).isEqualTo("io.raftoral.workflow.wire.UnknownCommandException");
  }
}
