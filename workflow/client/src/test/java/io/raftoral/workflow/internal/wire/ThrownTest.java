package io.raftoral.workflow.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileNotFoundException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ThrownTest {
  @Test
  void theLibrarysExceptionsAreStoredUnderTheirReleasedNames() {
    Result.Failure failure = Thrown.describe(new UnknownCommandException("a command"));

    assertThat(failure.type()).isEqualTo("io.raftoral.workflow.wire.UnknownCommandException");
  }

  @Test
  void aFailureThatIsRecordedAgainKeepsItsSupertypesButNotItsMarkers() {
    Result.Failure first =
        TaskProtocol.unrecordable(Thrown.describe(new FileNotFoundException("gone")));
    Result.Failure second = Thrown.describe(Thrown.recorded(first));

    assertThat(Thrown.recorded(second).isA(IOException.class)).isTrue();
    assertThat(second.supertypes()).containsExactly("java.io.IOException", "java.lang.Exception");
  }
}
