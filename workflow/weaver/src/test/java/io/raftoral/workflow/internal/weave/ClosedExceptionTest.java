package io.raftoral.workflow.internal.weave;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.internal.wire.Result;
import org.junit.jupiter.api.Test;

/** The exception has a field in a package that is not open, and no constructor for its message. */
class ClosedExceptionTest {
  private final Rebuilder rebuilder = new Rebuilder(ClassLoader.getSystemClassLoader());
  private final Result.Failure failure =
      Result.Failure.of(new IllegalConnectorArgumentsException("invalid", "port"));
  private final SideEffectFailedException failed =
      failure.explain(new SideEffectFailedException("effect", failure.type(), failure.message()));

  @Test
  void itIsRebuiltWithItsFields() {
    assertThat(rebuilder.forRun(true, true).rebuild(failed, true))
        .isInstanceOfSatisfying(
            IllegalConnectorArgumentsException.class,
            rebuilt -> assertThat(rebuilt.argumentNames()).containsExactly("port"));
    assertThat(rebuilder.forRun(true, true).canRebuild(failed, 6)).isTrue();
  }

  @Test
  void aStoredEdition1RunStillThrowsTheWrapper() {
    assertThat(rebuilder.forRun(true, false).rebuild(failed, true)).isSameAs(failed);
    assertThat(rebuilder.forRun(false, false).canRebuild(failed, 5)).isFalse();
  }
}
