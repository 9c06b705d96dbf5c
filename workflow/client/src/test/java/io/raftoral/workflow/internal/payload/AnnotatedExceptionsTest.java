package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TypeRef;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Exceptions with Jackson annotations inside values. */
@SuppressWarnings("serial")
class AnnotatedExceptionsTest {
  private static final Payloads EIGHTH = Payloads.of(8).rejectingLoss().trusted();
  private static final Payloads NINTH = Payloads.of(9).rejectingLoss().trusted();

  record Err(Exception e) {}

  record Exact(Declined e) {}

  record Stackless(@JsonIgnoreProperties("stackTrace") Declined e) {}

  public static class Declined extends RuntimeException {
    private String token = "";
    @JsonIgnore public String pin = "";

    @JsonProperty private int status;

    public Declined(String message) {
      super(message);
    }

    @JsonIgnore
    public String getToken() {
      return token;
    }
  }

  private static Declined declined() {
    Declined declined = new Declined("no");
    declined.token = "secret";
    declined.pin = "secret";
    declined.status = 402;
    return declined;
  }

  private static <T> T copy(Class<T> type, T value) {
    byte[] json = NINTH.encodeStable("it", type, value);
    assertThat(Payloads.text(json)).doesNotContain("secret");
    return type.cast(Objects.requireNonNull(NINTH.decode("it", type, json)));
  }

  @Test
  void itKeepsItsClassAndAllButItsIgnoredFieldsInEveryPosition() {
    Exception suppressing = new Exception("outer");
    suppressing.addSuppressed(declined());
    for (Throwable copy :
        List.of(
            copy(Err.class, new Err(declined())).e(),
            copy(Exact.class, new Exact(declined())).e(),
            copy(Err.class, new Err(new Exception(declined()))).e().getCause(),
            copy(Err.class, new Err(suppressing)).e().getSuppressed()[0],
            copy(Exception.class, declined()))) {
      assertThat(copy)
          .hasMessage("no")
          .isInstanceOfSatisfying(Declined.class, each -> assertThat(each.status).isEqualTo(402));
    }
    Set<Err> set = Set.of(new Err(declined()), new Err(new Exception(declined())));
    assertThat(NINTH.encodeStable("it", new TypeRef<Set<Err>>() {}.type(), set)).isNotEmpty();
  }

  @Test
  void olderRunsStillRefuseIt() {
    assertThatThrownBy(() -> EIGHTH.encode("it", Err.class, new Err(new Exception(declined()))))
        .isInstanceOf(PayloadException.class);
  }

  @Test
  void whatOlderRunsCanStoreKeepsItsJson() {
    Stackless value = new Stackless(declined());
    assertThat(Payloads.of(9).encode("it", Stackless.class, value))
        .isEqualTo(Payloads.of(8).encode("it", Stackless.class, value));
  }
}
