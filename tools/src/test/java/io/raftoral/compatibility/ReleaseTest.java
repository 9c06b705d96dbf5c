package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReleaseTest {
  @Test
  void versionsAreOrderedByTheirNumbers() {
    assertThat(Release.oldestFirst(Stream.of("0.10.0", "1.0.0", "0.2.0", "0.9.0")))
        .extracting(Release::name)
        .containsExactly("0.2.0", "0.9.0", "0.10.0", "1.0.0");
  }
}
