package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Completion;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.Code;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.internal.wire.CompletionToken;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link Completion}: a workflow gives a token to an external system, and waits until that
 * system uses the token to send a result.
 */
@SuppressWarnings("NullAway.Init") // each test starts its own cluster
class CompletionTest {
  record Report(int findings) {}

  private static final Duration HOUR = Duration.ofHours(1);
  static final TypeRef<List<Report>> REPORTS = new TypeRef<>() {};

  /** The tokens that the external system has received, by job. */
  private final Map<String, String> tokens = new ConcurrentHashMap<>();

  private SimulatedCluster cluster;
  private RaftoralClient client;

  @AfterEach
  void close() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private WorkflowHandle<String> start(WorkflowCode<Integer, String> code) {
    WorkflowType<Integer, String> type =
        WorkflowType.of("scan", 1, Integer.class, String.class, code);
    cluster = SimulatedCluster.of(3).register(type).build().open();
    client = cluster.client();
    WorkflowHandle<String> run = client.start(type, "file/ü 1", 0);
    cluster.advance(Duration.ofSeconds(1));
    return run;
  }

  private Completion<Report> submit(WorkflowContext context, String job) {
    Completion<Report> scan = context.completion("scan", Report.class);
    context
        .sideEffect("submit", String.class, effect -> tokens.put(job, scan.token()))
        .withTimeout(Duration.ofHours(1))
        .call();
    return scan;
  }

  private String token(String job) {
    return Objects.requireNonNull(tokens.get(job));
  }

  private static void assertRefused(Code code, String message, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.code()).isEqualTo(code))
        .hasMessageContaining(message);
  }

  @Test
  void anEarlyResponseIsKeptAcrossARestartAndTheFirstOneWins() {
    WorkflowHandle<String> run =
        start((context, input) -> {
          Completion<Report> scan = submit(context, "a");
          context.sleep(Duration.ofMinutes(2));
          Report report = scan.await();
          context.sleep(Duration.ofMinutes(2));
          return report + " " + scan.await(HOUR).orElseThrow();
        });

    client.complete(token("a"), new Report(1));
    cluster.restartAll();
    client.complete(token("a"), new Report(1));
    assertRefused(
        Code.ID_IN_USE,
        "already has a different response",
        () -> client.complete(token("a"), new Report(2)));
    assertRefused(
        Code.ID_IN_USE, "already has a different response", () -> client.fail(token("a"), "no"));
    cluster.advance(Duration.ofMinutes(3));
    cluster.restartAll();

    assertThat(run.result()).isEqualTo("Report[findings=1] Report[findings=1]");
    client.complete(token("a"), new Report(1));
  }

  @Test
  void aLateResponseNeverCompletesALaterWait() {
    WorkflowHandle<String> run =
        start((context, input) ->
            submit(context, "a").await(Duration.ofMinutes(1)) + " " + submit(context, "b").await());
    cluster.advance(Duration.ofMinutes(2));

    client.complete(token("a"), new Report(1));
    cluster.restartAll();
    client.complete(token("b"), new Report(2));

    assertThat(run.result()).isEqualTo("Optional.empty Report[findings=2]");
  }

  @Test
  void responsesToAnEarlierRunNeitherCompleteNorAccumulateInLaterRuns() {
    WorkflowHandle<String> run =
        start((context, round) -> {
          Completion<Report> scan = submit(context, "job" + round);
          if (round == 2) {
            return scan.await().toString();
          }
          context.sleep(Duration.ofMinutes(1));
          return context.continueAsNew(round + 1);
        });

    client.complete(token("job0"), new Report(0));
    assertThat(run.describe().signals()).hasSize(1);
    cluster.advance(Duration.ofSeconds(150));
    assertThat(run.describe().signals()).isEmpty();
    client.complete(token("job0"), new Report(0));
    assertRefused(
        Code.RUN_ENDED, "continued as new", () -> client.complete(token("job1"), new Report(1)));
    assertRefused(Code.RUN_ENDED, "continued as new", () -> client.fail(token("job1"), "no"));
    cluster.restartAll();
    client.complete(token("job2"), new Report(2));

    assertThat(run.result()).isEqualTo("Report[findings=2]");
  }

  @Test
  void aRestartKeepsOnlyTheTokensThatItsJournalHas() {
    WorkflowHandle<String> run =
        start((context, input) -> {
          Completion<Report> first = submit(context, "a");
          Completion<Report> second = submit(context, "b");
          return first.await().findings() + " " + second.await().findings();
        });
    String discardedToken = token("b");
    client.restart(run.id(), 2, LaterSignals.DROP, "restart");
    cluster.advance(Duration.ofSeconds(1));

    assertRefused(
        Code.RUN_ENDED, "restarted", () -> client.complete(discardedToken, new Report(9)));
    client.complete(token("a"), new Report(1));
    client.complete(token("b"), new Report(2));

    assertThat(client.handle(run.id()).result()).isEqualTo("\"1 2\"");
  }

  @Test
  void aTokenIsRefusedAfterItsWorkflowIdWasReused() {
    WorkflowHandle<String> run =
        start((context, input) -> submit(context, "job" + input).await().toString());
    client.terminate(run.id(), "test");
    var _ = client.start("scan", run.id(), "1", StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED));

    assertRefused(
        Code.RUN_ENDED, "started again", () -> client.complete(token("job0"), new Report(1)));
  }

  @Test
  void completionsWithTheSameNameMayBePendingConcurrently() {
    WorkflowHandle<String> run =
        start((context, input) -> {
          Completion<Report> first = submit(context, "a");
          Completion<Report> second = submit(context, "b");
          List<Integer> parallel =
              context.all(List.of("c", "d"), job -> submit(context, job).await().findings());
          return first.await().findings() + " " + second.await().findings() + " " + parallel;
        });

    for (String job : List.of("d", "b", "c", "a")) {
      client.complete(token(job), new Report(job.charAt(0) - 'a'));
    }

    assertThat(run.result()).isEqualTo("0 1 [2, 3]");
  }

  @Test
  void aTokenStaysValidAfterATimeoutAndAFailureReachesTheWorkflow() {
    WorkflowHandle<String> run =
        start((context, input) -> {
          Completion<Report> scan = submit(context, "a");
          try {
            return scan.await(Duration.ofSeconds(5)).orElseGet(scan::await).toString();
          } catch (SideEffectFailedException failed) {
            return failed.failureMessage();
          }
        });
    cluster.advance(Duration.ofMinutes(1));

    client.fail(token("a"), "the \"file\" is encrypted");

    assertThat(run.result()).isEqualTo("the \"file\" is encrypted");
  }

  @Test
  void badResponsesAreRefusedWhileTheRunSleepsAndDoNotUseUpTheToken() {
    WorkflowHandle<String> run = start((context, input) -> submit(context, "a").await().toString());
    cluster.advance(Duration.ofMinutes(5));
    String token = token("a");

    assertRefused(
        Code.BAD_REQUEST, "findings", () -> client.completeJson(token, "{\"findings\":\"many\"}"));
    assertRefused(
        Code.BAD_REQUEST, "JSON", () -> client.completeJson(token, "{},\"failure\":\"x\""));
    assertRefused(
        Code.BAD_REQUEST,
        "declares \"findings\"",
        () -> client.completeJson(token, "{\"Findings\":1}"));
    assertRefused(Code.BAD_REQUEST, "null", () -> client.completeJson(token, "null"));
    assertRefused(
        Code.BAD_REQUEST,
        "\"finding\"",
        () -> client.strict().completeJson(token, "{\"finding\":1}"));
    assertRefused(
        Code.BAD_REQUEST,
        "truncated",
        () -> client.completeJson(token.substring(0, token.length() - 2), "{}"));
    assertThatThrownBy(() -> client.fail(token, "x".repeat(RunLimits.DEFAULT.maxPayloadBytes())))
        .hasMessageContaining("bytes");
    client.completeJson(token, "{\"findings\":3}");

    assertThat(run.result()).isEqualTo("Report[findings=3]");
  }

  @Test
  void anUnreadableResponseThatNoNodeCouldCheckFailsTheWait() {
    WorkflowHandle<String> run =
        start((context, input) -> {
          Completion<Report> scan = submit(context, "a");
          // With two result types under one name, the nodes cannot tell which one applies.
          var _ = context.completion("scan", String.class);
          context.sleep(Duration.ofMinutes(10));
          return scan.await().toString();
        });
    cluster.advance(Duration.ofMinutes(5));

    client.completeJson(token("a"), "[1]");

    assertThatThrownBy(run::result)
        .hasMessageContaining("completion scan received an unreadable response");
  }

  @Test
  void anEncryptedUnreadableResponseThrowsTheSameMessageDuringReplay() {
    WorkflowCode<Integer, String> code =
        (context, _) -> {
          var status = context.replicated("status", String.class, "");
          Completion<Report> scan = submit(context, "a");
          var _ = context.completion("scan", String.class);
          context.sleep(Duration.ofMinutes(10));
          try {
            return scan.await().toString();
          } catch (PayloadException unreadable) {
            status.set(String.valueOf(unreadable.getMessage()));
            context.sleep(HOUR);
            return status.get();
          }
        };
    var type = WorkflowType.of("scan", 1, Integer.class, String.class, code);
    ValueCodec codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    cluster = SimulatedCluster.of(3).register(type).valueCodec(codec).build().open();
    SimulatedRun<String> run = cluster.start(type, "w", 0);
    cluster.advance(Duration.ofMinutes(5));

    cluster.client().completeJson(token("a"), "[1]");

    assertThat(run.result()).contains("unreadable response", "cannot be read from its JSON");
  }

  @Test
  void aResponseAfterTheEndOfTheRunIsRefused() {
    WorkflowHandle<String> run =
        start((context, input) -> submit(context, "a").await(Duration.ofSeconds(5)).toString());
    assertThat(run.result()).isEqualTo("Optional.empty");

    assertRefused(Code.RUN_ENDED, "file/ü 1", () -> client.complete(token("a"), new Report(1)));
  }

  @DistributedWorkflow
  public static class Annotated {
    @Replicated String token = "";

    public int run() {
      Completion<List<Report>> scans = Workflow.context().completion("scans", REPORTS);
      token = scans.token();
      return scans.await().getFirst().findings();
    }
  }

  @Test
  void anAnnotatedWorkflowReceivesAnEncryptedResultOfAGenericType() {
    ValueCodec codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    cluster = SimulatedCluster.of(3).register(Annotated.class).valueCodec(codec).build().open();
    WorkflowHandle<Integer> run = cluster.client().start(Annotated::run, "a");
    cluster.advance(Duration.ofSeconds(1));
    String token = run.query("token", String.class);

    cluster.client().complete(token, List.of(new Report(7)));
    cluster.client().complete(token, List.of(new Report(7)));

    assertThat(run.result()).isEqualTo(7);
  }

  @Test
  void aDamagedTokenIsRefusedOrStillNamesItsCompletion() {
    Random random = new Random(1);
    CompletionToken token = new CompletionToken("é".repeat(128), "n".repeat(64), new UUID(1, 2));
    assertThat(CompletionToken.parse(token.encode())).isEqualTo(token);
    for (int i = 0; i < 5_000; i++) {
      StringBuilder text = new StringBuilder(token.encode());
      text.setCharAt(random.nextInt(text.length()), (char) random.nextInt(130));
      text.setLength(random.nextBoolean() ? text.length() : random.nextInt(text.length()));
      try {
        assertThat(CompletionToken.parse(text.toString())).isEqualTo(token);
      } catch (RefusedException refused) {
        assertThat(refused.code()).isEqualTo(Code.BAD_REQUEST);
      }
    }
  }
}
