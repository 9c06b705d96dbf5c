package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.payload.Codec.Capability;
import io.raftoral.workflow.internal.wire.Format;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CodecTest {
  /** The table cannot refer to the run features, because their package depends on this one. */
  @Test
  void aRunHasTheCapabilitiesOfItsFeatures() {
    Map<RecordedRule, Capability> capabilities =
        Map.of(
            RecordedRule.DECLARED_TYPES, Capability.CHECKED_TYPES,
            RecordedRule.LOSSLESS_VALUES, Capability.LOSSLESS,
            RecordedRule.EIGHTH_CODEC, Capability.STABLE_SETS);
    for (int run = Format.FIRST; run <= Format.NEWEST; run++) {
      for (int journal = 0; journal <= run; journal++) {
        for (Map.Entry<RecordedRule, Capability> each : capabilities.entrySet()) {
          assertThat(Codec.ofRun(run, journal).has(each.getValue()))
              .as(
                  "%s in a run of format %d with a journal of format %d",
                  each.getValue(), run, journal)
              .isEqualTo(each.getKey().appliesTo(RecordedRule.CURRENT_EDITION, run, journal));
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void signalsAreEncodedAsRequestsOfTheSendersFormat(Codec sender) {
    Codec signals = sender.forSignals();

    assertThat(signals.has(Capability.FOR_REQUESTS)).isTrue();
    assertThat(signals.has(Capability.EXACT_INTEGERS))
        .isEqualTo(sender.has(Capability.EXACT_INTEGERS));
    assertThat(signals.has(Capability.ANNOTATED_EXCEPTIONS))
        .isEqualTo(sender.has(Capability.ANNOTATED_EXCEPTIONS));
  }
}
