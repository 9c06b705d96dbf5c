package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.SideEffectFailedException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@SuppressWarnings("serial")
@Isolated // replaces System.err
class ExceptionValuesTest {
  private static final Payloads OLD = Payloads.of(6);
  private static final Payloads NEW = Payloads.of(7).rejectingLoss().trusted();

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
        new WithGetters("m"),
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

  static class WithGetters extends Exception {
    private int status = 402;
    private String card = "41111234";
    transient int reads;

    WithGetters(String message) {
      super(message);
    }

    public int getHttpStatus() {
      return status;
    }

    public String getCard() {
      return "****" + card.substring(4);
    }

    public int getReads() {
      return reads;
    }

    @Override
    public String getLocalizedMessage() {
      return "abgelehnt";
    }
  }

  static class WithSetter extends Exception {
    private @Nullable Object detail;

    public WithSetter(String message) {
      super(message);
    }

    public @Nullable Object getDetail() {
      return detail;
    }

    public void setDetail(Object detail) {
      this.detail = detail;
    }
  }

  static Stream<Exception> writableBefore() {
    Exception many = new Exception();
    Exception repeated = stackless(new WithGetters("again"));
    for (int i = 0; i < 20; i++) {
      many.addSuppressed(repeated);
    }
    return Stream.of(
            new WithGetters("m"),
            new WithSetter("m"),
            new Stolen(),
            new IOException("m", repeated),
            many)
        .map(ExceptionValuesTest::stackless);
  }

  @ParameterizedTest
  @MethodSource("writableBefore")
  void everyPropertyOfTheOlderFormatIsStillWritten(Exception error) {
    assertContains(
        JsonTrees.parse(NEW.encode("it", Err.class, new Err(error))),
        JsonTrees.parse(OLD.encode("it", Err.class, new Err(error))));
  }

  private static void assertContains(@Nullable Object actual, Object expected) {
    if (actual instanceof Map<?, ?> all && expected instanceof Map<?, ?> some) {
      some.forEach((name, value) -> assertContains(all.get(name), value));
    } else if (actual instanceof List<?> all && expected instanceof List<?> some) {
      assertThat(all).hasSameSizeAs(some);
      for (int i = 0; i < some.size(); i++) {
        assertContains(all.get(i), some.get(i));
      }
    } else {
      assertThat(actual).isEqualTo(expected);
    }
  }

  @Test
  void fieldsAreRestoredAndComparedInsteadOfGetters() {
    WithGetters error = new WithGetters("m");
    byte[] json = NEW.encode("it", Exception.class, error);
    TypedValue typed = new TypedValue(NEW, Exception.class, error);

    assertThat(((WithGetters) Objects.requireNonNull(NEW.decode("it", Exception.class, json))).card)
        .isEqualTo("41111234");
    error.reads++;
    assertThat(typed.differsOnlyInProperties(NEW.encode("it", Exception.class, error), json))
        .isTrue();
    error.card = "55551234";
    assertThat(typed.differsOnlyInProperties(NEW.encode("it", Exception.class, error), json))
        .isFalse();
  }

  @Test
  void aSetterOfTheDeclaredClassStillRestoresItsProperty() {
    WithSetter error = new WithSetter("m");
    error.setDetail("why");

    assertThat(
            NEW.decode(
                "it", WithSetter.class, NEW.encode("it", WithSetter.class, stackless(error))))
        .hasFieldOrPropertyWithValue("detail", "why");
  }

  record Filtered(@JsonIgnoreProperties({"stackTrace", "card"}) Exception e) {}

  @Test
  void theEnclosingPropertyStillHidesFields() {
    assertThat(Payloads.text(NEW.encode("it", Filtered.class, new Filtered(new WithGetters("m")))))
        .contains("httpStatus")
        .doesNotContain("1234");
  }

  private static final AtomicBoolean INITIALIZED = new AtomicBoolean();

  static class Undeclared extends Exception {
    static {
      INITIALIZED.set(true);
    }
  }

  @Test
  void aSenderCannotInitializeAnUndeclaredClass() {
    String name = Undeclared.class.getName();
    for (Payloads codec :
        List.of(Payloads.ofRequests(), Payloads.of(7), Payloads.of(7).rejectingLoss())) {
      for (String position :
          List.of(
              "X",
              "{'@exception':'java.lang.Exception','cause':X}",
              "{'@exception':'java.lang.Exception','suppressed':[X]}")) {
        String json = position.replace("X", "{'@exception':'" + name + "'}").replace('\'', '"');
        assertThat(codec.decode("it", Exception.class, Payloads.bytes(json)))
            .isExactlyInstanceOf(Exception.class);
      }
    }
    Exception reported =
        new RecordedException(name, List.of(), "m", List.of(), null, Map.of("x", "}"));

    assertThat(NEW.decode("it", Exception.class, NEW.encode("it", Exception.class, reported)))
        .isInstanceOf(RecordedException.class)
        .hasToString(name + ": m");
    assertThat(INITIALIZED).isFalse();
  }

  @Test
  void aSenderMayUseTheDeclaredClassOrASealedTypesSubclass() {
    Payloads codec = Payloads.ofRequests();

    assertThat(codec.decode("it", Refusal.class, codec.encode("it", Refusal.class, new Expired())))
        .isInstanceOf(Expired.class);
    assertThat(
            codec.decode(
                "it", Declined.class, codec.encode("it", Declined.class, new Declined(51, null))))
        .hasFieldOrPropertyWithValue("code", 51);
  }

  static class Untyped extends Exception {
    final Object detail;

    Untyped(Object detail) {
      this.detail = detail;
    }
  }

  @Test
  void theFallbackWarningNamesTheFieldAndTheConstructors() {
    assertThat(
            ComputedFieldsTest.logOf(() ->
                NEW.decode("it", Err.class, NEW.encode("it", Err.class, new Err(new Untyped(1))))))
        .contains("Untyped", "[detail]", "constructor (String)");
  }

  static class Prefixed extends Exception {
    private int mCode;

    public int getCode() {
      return mCode;
    }

    public void setCode(int code) {
      mCode = code;
    }
  }

  @Test
  void aRequestThatOlderReleasesCouldSendPassesTheirStrictCheck() {
    Prefixed error = new Prefixed();
    error.setCode(51);
    byte[] json = Payloads.ofRequests().encode("it", Prefixed.class, stackless(error));

    for (Payloads reader : List.of(OLD, Payloads.of(7))) {
      reader.checkFields("it", Prefixed.class, json);
      assertThat(reader.decode("it", Prefixed.class, json)).hasFieldOrPropertyWithValue("code", 51);
    }
  }

  static class WithTransient extends Exception {
    private final transient int hint;

    WithTransient(int hint) {
      super("m", new IOException());
      this.hint = hint;
    }

    public int getHint() {
      return hint;
    }
  }

  record Declared(WithTransient e) {}

  @Test
  void registrationAcceptsACauseAndAGetterOfTransientState() {
    assertThat(NEW.roundTrip(Declared.class)).isEmpty();
    assertThat(Payloads.of(7).roundTrip(Declared.class)).isEmpty();
  }
}
