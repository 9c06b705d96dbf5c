package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.IOException;
import java.net.ConnectException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** An exception from an annotated side effect can be caught by type and keeps its data. */
class CaughtExceptionsTest {
  enum Reason {
    LIMIT,
    STOLEN
  }

  /** Has no constructor that takes only a message. */
  static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;
    final int code;
    final Reason reason;

    @SuppressWarnings("serial") // the list is serializable
    private final List<Duration> waits;

    Declined(int code, Reason reason, List<Duration> waits) {
      super("declined with " + code);
      this.code = code;
      this.reason = reason;
      this.waits = List.copyOf(waits);
    }

    List<Duration> waits() {
      return waits;
    }
  }

  /** Imitates a library exception with a field that cannot be serialized. */
  static final class Broken extends IOException {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // as in libraries
    final Thread thread = Thread.currentThread();

    Broken(int code) {
      super("broken " + code);
    }
  }

  static final class Unavailable extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Unavailable(Throwable cause) {
      super("unavailable", cause);
    }
  }

  /** Its JDK superclass has no constructor that takes only a message. */
  static final class Malformed extends ParseException {
    private static final long serialVersionUID = 1L;
    final int code;

    Malformed(String message) {
      this(message, 0);
    }

    Malformed(String message, int code) {
      super(message, 0);
      this.code = code;
    }
  }

  static class Rejected extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final int status;
    final String body;

    Rejected(String message) {
      this(0, 0);
    }

    Rejected(int status, int bodyChars) {
      this.status = status;
      this.body = "x".repeat(bodyChars);
    }
  }

  static final class Disconnected extends Rejected {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // as in libraries
    final Thread thread = Thread.currentThread();

    Disconnected(String message) {
      super(message);
    }

    Disconnected(int status) {
      super(status, 2);
    }
  }

  /** Fails in the way that its input names. */
  @DistributedWorkflow
  public static class Shop {
    public String run(String how) throws Exception {
      try {
        fail(how);
        return "nothing";
      } catch (Unavailable unavailable) {
        Throwable cause = Objects.requireNonNull(unavailable.getCause());
        Throwable root = Objects.requireNonNull(cause.getCause());
        return unavailable.getMessage()
            + ", "
            + ((Declined) cause).code
            + ", "
            + root
            + ", "
            + root.getStackTrace()[0].getMethodName();
      } catch (Declined declined) {
        return declined.getMessage()
            + ", "
            + declined.code
            + " "
            + declined.reason
            + " "
            + declined.waits();
      } catch (SQLIntegrityConstraintViolationException taken) {
        return taken.getMessage() + ", " + taken.getSQLState() + " " + taken.getErrorCode();
      } catch (Malformed malformed) {
        return "code " + malformed.code;
      } catch (Rejected rejected) {
        Rejected root = rejected.getCause() instanceof Rejected cause ? cause : rejected;
        return root.status + root.body;
      } catch (Broken broken) {
        return "not to be had";
      } catch (SideEffectFailedException failed) {
        return failed.failureType()
            + " "
            + failed.isA(IOException.class)
            + " "
            + failed.isA(IllegalStateException.class);
      }
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 1))
    void fail(String how) throws Exception {
      switch (how) {
        case "declined" -> throw new Declined(51, Reason.STOLEN, List.of(Duration.ofSeconds(3)));
        case "unavailable" -> {
          Declined cause = new Declined(52, Reason.LIMIT, List.of());
          cause.initCause(new ConnectException("refused"));
          throw new Unavailable(cause);
        }
        case "lost" -> throw new NoSuchElementException("lost", new ConnectException("refused"));
        case "taken" -> throw new SQLIntegrityConstraintViolationException("taken", "23505", 7);
        case "malformed" -> throw new Malformed("malformed", 51);
        case "large" -> throw new Rejected(429, 70_000);
        case "large cause" ->
            throw (Rejected) new Rejected(1, 1).initCause(new Rejected(502, 40_000));
        case "disconnected" -> throw new Disconnected(503);
        default -> throw new Broken(3);
      }
    }
  }

  private static TestCluster runShop(String how) {
    TestCluster cluster =
        TestCluster.of(3, Registration.of(Shop.class, true, LintPolicy.parse("warning")));
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("Shop", "w", "\"" + how + "\"");
    cluster.settle();
    return cluster;
  }

  private static String result(String how) {
    TestCluster cluster = runShop(how);
    String result = String.valueOf(cluster.describe(3, "w").result());
    assertThat(cluster.describe(1, "w").result()).isEqualTo(result);
    assertThat(cluster.node(2).blocked).isEmpty();
    return result;
  }

  @Test
  void anExceptionKeepsItsFieldsAndMessage() {
    assertThat(result("declined")).isEqualTo("\"declined with 51, 51 STOLEN [PT3S]\"");
  }

  @Test
  void anExceptionThatNeedsItsOwnConstructorStillGetsItsFields() {
    assertThat(result("malformed")).isEqualTo("\"code 51\"");
  }

  @Test
  void aFieldThatCannotBeStoredDoesNotAffectTheOthers() {
    assertThat(result("disconnected")).isEqualTo("\"503xx\"");
    assertThat(result("large")).isEqualTo("\"429\"");
    assertThat(result("large cause")).isEqualTo("\"502\"");
  }

  @Test
  void causesKeepTheirTypes() {
    assertThat(result("unavailable"))
        .isEqualTo("\"unavailable, 52, java.net.ConnectException: refused, fail\"");
  }

  @Test
  void anUncaughtExceptionReportsEffectAndWorkflowStackFrames() {
    String trace = String.valueOf(runShop("lost").describe(2, "w").failureTrace());
    assertThat(trace)
        .startsWith("java.util.NoSuchElementException: lost")
        .containsSubsequence(
            "Shop.fail(",
            "Shop.run(",
            "Caused by: java.net.ConnectException: refused",
            "Shop.fail(")
        .doesNotContain("SideEffectFailed");
  }

  @Test
  void anSqlExceptionKeepsItsSqlState() {
    assertThat(result("taken")).isEqualTo("\"taken, 23505 7\"");
  }

  @Test
  void aNonSerializableExceptionIsReportedByClassName() {
    assertThat(result("broken")).isEqualTo("\"" + Broken.class.getName() + " true false\"");
  }

  @Test
  void strictRegistrationRejectsANonSerializableException() {
    assertThatThrownBy(() -> Registration.of(Shop.class, true, LintPolicy.parse("error")))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("cannot store field thread of CaughtExceptionsTest.Broken, a Thread");
  }
}
