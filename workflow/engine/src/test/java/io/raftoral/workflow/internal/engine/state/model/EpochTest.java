package io.raftoral.workflow.internal.engine.state.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EpochTest {
  @Test
  void aRepeatedLookupReusesTheInstance() {
    // Other tests share the cache, but their epochs are small and do not displace this one.
    long value = (1L << 40) - 7;

    assertThat(Epoch.of(value)).isSameAs(Epoch.of(value));
  }

  @Test
  void epochsWithTheSameLowBitsKeepTheirValues() {
    for (long value : new long[] {5, 5 + (1L << 20), 5 + (1L << 40), 5 + Long.MIN_VALUE, 5}) {
      assertThat(Epoch.of(value).value()).isEqualTo(value);
    }
  }

  @Test
  void zeroIsNoEpoch() {
    assertThat(Epoch.of(0)).isEqualTo(Epoch.NONE);
    assertThat(Epoch.of(0).isNone()).isTrue();
    assertThat(Epoch.of(1).isNone()).isFalse();
  }
}
