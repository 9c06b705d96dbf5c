package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.PayloadException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AbsentPrimitivesTest {
  record All(
      boolean z,
      byte b,
      char c,
      short s,
      int i,
      long j,
      float f,
      double d,
      @Nullable Integer boxed) {}

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void anAbsentPrimitiveIsZeroButNullIsRejected(int format) {
    Payloads payloads = Payloads.of(format);
    assertThat(payloads.decode("value", All.class, Payloads.bytes("{}")))
        .isEqualTo(new All(false, (byte) 0, '\0', (short) 0, 0, 0, 0, 0, null));
    assertThatThrownBy(() -> payloads.decode("value", All.class, Payloads.bytes("{\"i\":null}")))
        .isInstanceOf(PayloadException.class);
  }
}
