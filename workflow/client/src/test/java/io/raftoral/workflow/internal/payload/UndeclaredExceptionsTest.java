package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.commons.util.ExceptionUtils.throwAsUncheckedException;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.internal.support.Sha256;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A codec or store that is written in Kotlin throws checked exceptions without declaring them. */
class UndeclaredExceptionsTest {
  private static final byte[] JSON = {'1'};

  private record FailingStore(Exception failure) implements ObjectStore {
    @Override
    public void put(String name, byte[] content) {
      throw throwAsUncheckedException(failure);
    }

    @Override
    public Optional<byte[]> get(String name) {
      throw throwAsUncheckedException(failure);
    }

    @Override
    public List<String> list(String prefix, String after, int limit) {
      throw throwAsUncheckedException(failure);
    }

    @Override
    public void delete(String name) {
      throw throwAsUncheckedException(failure);
    }
  }

  static List<Exception> failures() {
    return List.of(new TimeoutException(), new InterruptedException());
  }

  @ParameterizedTest
  @MethodSource("failures")
  void anyExceptionOfAKeySupplierIsAnOutage(Exception failure) {
    Envelopes envelopes =
        Envelopes.of(
            AesGcm.of(() -> {
              throw throwAsUncheckedException(failure);
            }));

    assertOutage(failure, () -> envelopes.seal(JSON));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void anyExceptionOfAStoreIsAnOutage(Exception failure) {
    LargeValues values = LargeValues.of(PayloadStore.of(new FailingStore(failure)));
    var reference = new ValueReference("transfers/1-" + "0".repeat(32), 1, Sha256.hex(JSON), "");

    assertOutage(failure, () -> values.upload(LargeValues.tag("c", "w"), JSON, 1, ""));
    assertOutage(failure, () -> values.download("a value", reference));
  }

  private static void assertOutage(Exception failure, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            PayloadException.class, thrown -> assertThat(Envelopes.isCodecOutage(thrown)).isTrue());
    assertThat(Thread.interrupted()).isEqualTo(failure instanceof InterruptedException);
  }
}
