package io.raftoral.workflow.internal.engine.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunMatches;
import org.junit.jupiter.api.Test;

class FailureDictionaryTest {
  @Test
  void aFullDictionaryGivesASuccessfulRunNoFailure() {
    FailureDictionary dictionary = new FailureDictionary();
    for (int i = 0; i < 10_000; i++) {
      var _ = dictionary.intern("failure " + i);
    }

    assertThat(dictionary.text(dictionary.intern("another"))).isEqualTo(RunMatches.OTHER_FAILURES);
    assertThat(dictionary.intern("")).isEqualTo(FailureDictionary.NONE);
  }
}
