package io.raftoral.workflow.internal.spi;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import org.junit.jupiter.api.Test;

/** Tests the error for a service implementation that is missing from the class path. */
class ProvidersTest {
  /** Something that no library provides. */
  interface Absent {}

  @Test
  void aMissingArtifactIsNamedEachTime() {
    var part = new Providers.Part<>(Absent.class, "raftoral-absent");
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(part::get)
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining("add the dependency io.raftoral:raftoral-absent");
    }
  }
}
