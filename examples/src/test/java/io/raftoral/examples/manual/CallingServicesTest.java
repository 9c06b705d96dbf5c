package io.raftoral.examples.manual;

import static io.raftoral.workflow.Delivery.AT_MOST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks what docs/calling-services.md says about services without keys, and changed requests. */
class CallingServicesTest {
  private final Mail mail = new Mail();

  static final class MailRejectedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MailRejectedException(String message) {
      super(message);
    }
  }

  /** Records each request, and then throws the next of its failures. */
  static final class Mail {
    final List<String> requests = new ArrayList<>();
    final Queue<Exception> failures = new ArrayDeque<>();

    void send(String request) throws IOException {
      requests.add(request);
      Exception failure = failures.poll();
      if (failure instanceof IOException io) throw io;
      if (failure instanceof RuntimeException unchecked) throw unchecked;
    }
  }

  @DistributedWorkflow
  static class Notice {
    private final Mail mail;

    Notice(Mail mail) {
      this.mail = mail;
    }

    public void run(String address) throws IOException {
      Workflow.shielded(() -> send(address));
    }

    @SideEffect(
        delivery = AT_MOST_ONCE,
        timeout = "10s",
        notOn = MailRejectedException.class,
        notExecutedOn = RetryLaterException.class,
        retry = @Retry(attempts = 30, maxBackoff = "10m", thenWait = true))
    private void send(String address) throws IOException {
      mail.send(address);
    }
  }

  @DistributedWorkflow
  static class VerifiedNotice {
    private final Mail mail;

    VerifiedNotice(Mail mail) {
      this.mail = mail;
    }

    public String run() throws IOException {
      return send();
    }

    @SideEffect(delivery = AT_MOST_ONCE, timeout = "10s", verify = "find")
    private String send() throws IOException {
      try {
        mail.send("first");
      } catch (IOException e) {
        mail.send("the client's own retry");
      }
      return "sent";
    }

    Verified<String> find() {
      return Verified.happened("found");
    }
  }

  /** {@link Changed} before the change. One compilation cannot annotate a type twice. */
  @SuppressWarnings("NullAway") // the value of Void is null
  private WorkflowType<Void, Void> original() {
    return WorkflowType.of(
        "letter",
        1,
        Void.class,
        Void.class,
        (ctx, _) ->
            ctx.sideEffect(
                    "send",
                    Void.class,
                    _ -> {
                      mail.send("old request");
                      return null;
                    })
                .withTimeout(Duration.ofSeconds(10))
                .call());
  }

  @DistributedWorkflow(name = "letter")
  static class Changed {
    private final Mail mail;

    Changed(Mail mail) {
      this.mail = mail;
    }

    public void run() throws IOException {
      if (Workflow.changed("new-request")) {
        sendNew();
      } else {
        send();
      }
    }

    @SideEffect(timeout = "10s")
    private void send() throws IOException {
      mail.send("old request");
    }

    @SideEffect(timeout = "10s")
    private void sendNew() throws IOException {
      mail.send("new request");
    }
  }

  @Test
  void aRefusedConnectionIsNotRetriedBecauseItMayFollowARedirect() {
    mail.failures.add(new ConnectException("refused"));

    assertNoticeEnds(RunStatus.FAILED);
    assertThat(mail.requests).hasSize(1);
  }

  @Test
  void aRateLimitIsRetriedWithoutAWarning() {
    mail.failures.add(new RetryLaterException(Duration.ofMinutes(1), new IOException("429")));

    assertNoticeEnds(RunStatus.COMPLETED);
    assertThat(mail.requests).hasSize(2);
  }

  static Stream<Exception> doubtfulFailures() {
    return Stream.of(
        new IOException("connection reset"),
        new IllegalStateException("503"),
        new NumberFormatException("the response's Retry-After is a date"));
  }

  @ParameterizedTest
  @MethodSource("doubtfulFailures")
  void aFailureThatMayHaveTakenEffectIsReportedAndNotRetried(Exception failure) {
    mail.failures.add(failure);

    assertNoticeEnds(RunStatus.FAILED, RunWarning.OUTCOME_UNKNOWN);
    assertThat(mail.requests).hasSize(1);
  }

  @Test
  void aRejectionIsNeitherReportedNorRetried() {
    mail.failures.add(new MailRejectedException("no such address"));

    assertNoticeEnds(RunStatus.FAILED);
    assertThat(mail.requests).hasSize(1);
  }

  @Test
  void aSecondRequestThatCannotConnectIsVerifiedToo() {
    VirtualCluster.of(3)
        .register(VerifiedNotice.class, mail)
        .run(cluster -> {
          mail.failures.addAll(List.of(new IOException("reset"), new IOException("reset")));
          assertThat(cluster.start(VerifiedNotice::run, "a").result()).isEqualTo("found");

          mail.failures.addAll(List.of(new IOException("reset"), new ConnectException()));
          assertThat(cluster.start(VerifiedNotice::run, "b").result()).isEqualTo("found");
        });
  }

  @Test
  @SuppressWarnings("NullAway") // the value of Void is null
  void aMarkerKeepsTheRequestOfAStepThatIsRetrying() {
    Stream.generate(() -> new IOException("reset")).limit(12).forEach(mail.failures::add);
    var original = original();
    VirtualCluster.of(3)
        .register(original)
        .run(cluster -> {
          var retrying = cluster.client().start(original, "a", null);
          cluster.advance(Duration.ofSeconds(5));
          cluster.deploy(Changed.class, mail);
          assertThat(mail.failures).isNotEmpty();

          retrying.result();
          assertThat(mail.requests).containsOnly("old request");
          cluster.start(Changed::run, "b").result();
          assertThat(mail.requests).endsWith("new request");
        });
  }

  private void assertNoticeEnds(RunStatus status, String... warnings) {
    VirtualCluster.of(3)
        .register(Notice.class, mail)
        .run(cluster -> {
          var run = cluster.start(Notice::run, "n", "ann@example.com");

          assertThat(Runs.end(run::result)).isEqualTo(status);
          assertThat(cluster.client().warnings("n", run.describe().summary().run()))
              .extracting(RunWarning::kind)
              .containsExactly(warnings);
        });
  }
}
