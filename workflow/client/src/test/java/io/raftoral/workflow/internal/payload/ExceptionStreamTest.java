package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Field;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

@SuppressWarnings("serial") // as in applications
class ExceptionStreamTest {
  record Detail(String text) {}

  static class Primitives extends SQLException {
    boolean z = true;
    byte b = -1;
    char c = 'c';
    short s = -2;
    int i = 51;
    long j = Long.MIN_VALUE;
    float f = 1.5f;
    double d = 2.5;
  }

  static final class References extends Primitives {
    final Detail detail = new Detail("not Serializable");
    final Integer boxed = 7;
    final int[] array = {1, 2};
    final @Nullable String absent = null;
  }

  static final class Replaced extends Exception {
    final int code;

    Replaced(int code) {
      this.code = code;
    }

    Object readResolve() {
      return new Replaced(0);
    }
  }

  @Test
  void fieldsOfEveryKindAndSuperclassAreAssigned() throws Exception {
    References original = new References();
    Map<Field, Object> values = new HashMap<>();
    for (Class<?> type : List.of(Primitives.class, References.class)) {
      for (Field field : type.getDeclaredFields()) {
        values.put(field, field.get(original));
      }
    }

    References created =
        (References)
            ExceptionStream.create(References.class, new SQLException("same", "same", 7), values);

    for (Field field : values.keySet()) {
      assertThat(field.get(created)).as(field.getName()).isEqualTo(field.get(original));
    }
    assertThat(created.getMessage()).isEqualTo("same").isEqualTo(created.getSQLState());
    assertThat(created.getErrorCode()).isEqualTo(7);
  }

  @Test
  void noConstructorRunsAndCausesCanBeAdded() throws Exception {
    Exception created = ExceptionStream.create(References.class, new SQLException("m"), Map.of());
    created.initCause(new IOException("cause"));
    created.addSuppressed(new IOException("suppressed"));

    assertThat(((References) created).i).isZero();
    assertThat(created).hasRootCauseMessage("cause");
    assertThat(created.getSuppressed()).hasSize(1);
    assertThat(created.getStackTrace()).isNotEmpty();
  }

  @Test
  void serializationHooksDoNotRun() {
    assertThat(
            ExceptionFields.make(
                Replaced.class, "m", ExceptionFields.of(new Replaced(51)), Payloads.of(2)))
        .hasFieldOrPropertyWithValue("code", 51);
  }
}
