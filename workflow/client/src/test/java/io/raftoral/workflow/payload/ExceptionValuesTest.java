package io.raftoral.workflow.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.SideEffectFailedException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@SuppressWarnings("serial")
class ExceptionValuesTest {
  private static final Payloads OLD = Payloads.of(6);
  private static final Payloads NEW = Payloads.of(7).inEdition(2);

  record Err(Exception e) {}

  static class Declined extends Exception {
    final int code;

    Declined(int code, @Nullable Throwable cause) {
      super(null, cause);
      this.code = code;
    }
  }

  static class Stolen extends Declined {
    final String message = String.valueOf("card");

    Stolen() {
      super(43, null);
    }
  }

  static class Decorated extends RuntimeException {
    Decorated(int attempt) {
      super("attempt " + attempt);
    }

    @Override
    public String getMessage() {
      return "[bank] " + super.getMessage() + "!";
    }
  }

  abstract static sealed class Refusal extends Exception {}

  static final class Expired extends Refusal {
    int year = 2020;
  }

  static Stream<Exception> exceptions() {
    Exception withSuppressed = new IllegalStateException();
    withSuppressed.addSuppressed(new Stolen());
    return Stream.of(
        new IOException("busy \ud800"),
        new Declined(51, new SQLException("gone", "08006", 7)),
        new Stolen(),
        new Decorated(1),
        new Expired(),
        withSuppressed,
        new SideEffectFailedException("effect pay", "Gone", "gone"));
  }

  @ParameterizedTest
  @MethodSource("exceptions")
  void anExceptionKeepsItsClassFieldsAndCausesUnderEveryDeclaredType(Exception error) {
    for (Class<?> type = error.getClass(); type != Object.class; type = type.getSuperclass()) {
      byte[] json = NEW.encodeStable("it", type, error);
      Object copy = NEW.decodeResult(() -> "it", type, json);

      assertThat(NEW.roundTrip(type)).isEmpty();
      assertThat(copy).hasSameClassAs(error).hasToString(error.toString());
      assertThat(Payloads.text(NEW.encodeStable("it", type, copy))).isEqualTo(Payloads.text(json));
    }
  }

  @Test
  void eachFormatReadsTheOthersJsonAsTheOlderOneDid() {
    Err value = new Err(stackless(new IOException("busy", stackless(new Stolen()))));
    assertThat(Payloads.text(OLD.encode("it", Err.class, value))).doesNotContain("@exception");
    for (Object copy :
        Arrays.asList(
            OLD.decodeResult(() -> "it", Err.class, NEW.encode("it", Err.class, value)),
            NEW.decodeResult(() -> "it", Err.class, OLD.encode("it", Err.class, value)))) {
      assertThat(((Err) Objects.requireNonNull(copy)).e())
          .isExactlyInstanceOf(Exception.class)
          .hasMessage("busy")
          .hasCauseInstanceOf(Throwable.class);
    }
  }

  @Test
  void replicasCompareEverythingButStackTraces() {
    Err value = new Err(stackless(new Declined(51, null)));
    TypedValue typed = new TypedValue(NEW, Err.class, value);
    byte[] json = NEW.encode("it", Err.class, value);
    Declined moved = new Declined(51, null);
    moved.setStackTrace(
        new StackTraceElement[] {new StackTraceElement("Shop", "run", "Shop.java", 1)});

    assertThat(typed.differsOnlyInProperties(json, NEW.encode("it", Err.class, new Err(moved))))
        .isTrue();
    assertThat(typed.differsOnlyInProperties(json, OLD.encode("it", Err.class, value))).isTrue();
    assertThat(
            typed.differsOnlyInProperties(
                json, NEW.encode("it", Err.class, new Err(new Declined(52, null)))))
        .isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"com.example.Missing", "java.lang.StringBuilder", "java.sql.SQLException"})
  void onlySubclassesOfTheDeclaredTypeAreInstantiated(String name) {
    assertThat(
            NEW.decode(
                "it",
                IOException.class,
                Payloads.bytes("{\"@exception\":\"" + name + "\",\"message\":\"m\"}")))
        .hasToString("java.io.IOException: m");
  }

  @Test
  void aCycleOfCausesIsCut() {
    Exception first = new Exception("first");
    first.initCause(new Exception("second", first));

    assertThat(
            (Exception) NEW.decode("it", Exception.class, NEW.encode("it", Exception.class, first)))
        .hasRootCauseMessage("second");
  }

  @JsonIgnoreProperties("stackTrace")
  static class Annotated extends Exception {
    @JsonIgnore public String secret = "hunter2";
  }

  @Test
  void jacksonAnnotationsStillApply() {
    assertThat(Payloads.text(NEW.encode("it", Err.class, new Err(new Exception(new Annotated())))))
        .doesNotContain("hunter2");
  }

  @Test
  void anyPropertyOfTheWrongTypeIsReadOrRejected() {
    for (String name : List.of("message", "cause", "suppressed", "stackTrace", "code")) {
      for (String value : List.of("null", "1", "\"x\"", "[]", "[null]", "[{}]", "{}", "{")) {
        String json =
            "{\"@exception\":\"%s\",\"%s\":%s}".formatted(Declined.class.getName(), name, value);
        Throwable thrown =
            catchThrowable(() -> NEW.decode("it", Exception.class, Payloads.bytes(json)));
        assertThat(thrown == null || thrown instanceof PayloadException)
            .as("%s: %s", json, thrown)
            .isTrue();
      }
    }
  }

  /** Older formats cannot write stack frames. */
  private static Exception stackless(Exception error) {
    error.setStackTrace(new StackTraceElement[0]);
    return error;
  }
}
