package io.raftoral.workflow.internal.engine.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.internal.engine.operation.AttemptFacts.Body;
import io.raftoral.workflow.internal.engine.operation.AttemptFacts.Verdict;
import io.raftoral.workflow.internal.wire.Result;
import java.net.ConnectException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AttemptFactsTest {
  private static final RetryPolicy POLICY =
      RetryPolicy.NONE
          .notOn(List.of(IllegalArgumentException.class))
          .notExecutedOn(List.of(ConnectException.class));

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # body,      cancelled, timed out, at least once, at most once
          NOT_STARTED, true,  false, CANCELLED_BEFORE_START, CANCELLED_BEFORE_START
          NOT_STARTED, false, true,  EXPIRED_BEFORE_START,   EXPIRED_BEFORE_START
          NOT_STARTED, true,  true,  CANCELLED_BEFORE_START, CANCELLED_BEFORE_START
          LOST,        false, false, UNKNOWN,                UNKNOWN
          FAILED,      true,  false, CANCELLED_IN_FLIGHT,    UNKNOWN
          FAILED,      true,  true,  CANCELLED_IN_FLIGHT,    UNKNOWN
          FAILED,      false, true,  FAILURE,                UNKNOWN
          RETURNED,    false, false, VALUE,                  VALUE
          RETURNED,    true,  false, VALUE,                  VALUE
          """)
  void theEndOfTheBodyDecidesTheOutcome(
      Body body, boolean cancelled, boolean timedOut, Verdict atLeastOnce, Verdict atMostOnce) {
    AttemptFacts facts = new AttemptFacts(body, cancelled, timedOut, null);

    assertThat(facts.verdict(Delivery.AT_LEAST_ONCE, false)).isEqualTo(atLeastOnce);
    assertThat(facts.verdict(Delivery.AT_MOST_ONCE, false)).isEqualTo(atMostOnce);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # exception and its causes, at most once, may take effect later, for restarts
          lang.IllegalStateException,       FAILURE, false, KIND_UNCERTAIN
          lang.IllegalArgumentException,    FAILURE, false, KIND_REJECTED
          net.ConnectException,             FAILURE, false, KIND_REJECTED
          io.IOException,          REPORTED_FAILURE, true,  KIND_UNCERTAIN
          net.SocketTimeoutException,       UNKNOWN, true,  KIND_UNCERTAIN
          util.concurrent.TimeoutException, UNKNOWN, true,  KIND_UNCERTAIN
          net.http.HttpTimeoutException,                    DOUBTFUL_FAILURE, true, KIND_UNCERTAIN
          lang.RuntimeException net.SocketTimeoutException, DOUBTFUL_FAILURE, true, KIND_UNCERTAIN
          io.IOException net.SocketException,               DOUBTFUL_FAILURE, true, KIND_UNCERTAIN
          io.IOException io.EOFException,                   DOUBTFUL_FAILURE, true, KIND_UNCERTAIN
          io.IOException net.ConnectException,              FAILURE,          false, KIND_UNCERTAIN
          net.http.HttpConnectTimeoutException,             FAILURE,          false, KIND_UNCERTAIN
          """)
  void anExceptionShowsWhetherTheStepMayHaveTakenEffect(
      String chain, Verdict atMostOnce, boolean mayTakeEffectLater, FailedCall.Kind kind)
      throws Exception {
    Throwable thrown = null;
    for (String name : List.of(chain.split(" ")).reversed()) {
      thrown =
          Class.forName("java." + name)
              .asSubclass(Throwable.class)
              .getConstructor(String.class)
              .newInstance("failed")
              .initCause(thrown);
    }
    FailureFacts failure =
        new FailureFacts(Result.Failure.of(Objects.requireNonNull(thrown)), POLICY);
    AttemptFacts facts = new AttemptFacts(Body.FAILED, false, false, failure);

    assertThat(facts.verdict(Delivery.AT_LEAST_ONCE, false)).isEqualTo(Verdict.FAILURE);
    assertThat(facts.verdict(Delivery.AT_MOST_ONCE, false)).isEqualTo(atMostOnce);
    assertThat(failure.mayTakeEffectLater(false)).isEqualTo(mayTakeEffectLater);
    assertThat(failure.kind(true, false, true)).isEqualTo(kind);
  }
}
