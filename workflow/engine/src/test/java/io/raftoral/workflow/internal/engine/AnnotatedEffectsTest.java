package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.lint.LintPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Timeouts, verifiers and limits configured through {@code @SideEffect}. */
@Tag("quick")
class AnnotatedEffectsTest {
  private static final List<String> EVENTS = new ArrayList<>();

  private static TestCluster cluster = TestCluster.of(1);

  @BeforeEach
  void clear() {
    EVENTS.clear();
  }

  private static void run(Class<?> type) {
    cluster = TestCluster.of(3, Registration.of(type, true, LintPolicy.NONE));
    cluster.elect(1);
    cluster.settle();
    cluster.submit(type.getSimpleName(), "w", "7");
    cluster.settle();
  }

  private static String result() {
    return String.valueOf(cluster.describe(cluster.leader(), "w").result());
  }

  private static void waitForever() {
    try {
      cluster.runtime.block();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @DistributedWorkflow
  static class Pays {
    private final String till = "till 1";

    public String run(int cents) {
      return pay(cents) + ", " + close();
    }

    @SideEffect(timeout = "1h", delivery = Delivery.AT_MOST_ONCE, verify = "findPayment")
    private int pay(int cents) {
      EVENTS.add("pay " + Workflow.idempotencyKey());
      waitForever();
      return cents;
    }

    public Verified<Integer> findPayment(int cents) {
      EVENTS.add("find " + cents + " in " + till + " by " + Workflow.idempotencyKey());
      return Verified.happened(cents + 1);
    }

    @SideEffect(timeout = "1h", delivery = Delivery.AT_MOST_ONCE, verify = "isClosed")
    private static String close() {
      return "closed";
    }

    static Verified<String> isClosed() {
      return Verified.unknown();
    }
  }

  @Test
  void theVerifyMethodRecoversAnOutcomeLostInALeaderCrash() {
    run(Pays.class);
    String key = EVENTS.getFirst().substring("pay ".length());
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();

    assertThat(result()).isEqualTo("\"8, closed\"");
    assertThat(EVENTS).containsExactly("pay " + key, "find 7 in till 1 by " + key);
  }

  @DistributedWorkflow
  static class Closes {
    public String run(int till) {
      try {
        return close();
      } catch (OutcomeUnknownException unknown) {
        return "unknown";
      }
    }

    @SideEffect(timeout = "1h", delivery = Delivery.AT_MOST_ONCE, verify = "isClosed")
    private static String close() {
      waitForever();
      return "closed";
    }

    static Verified<String> isClosed() {
      EVENTS.add("asked");
      return Verified.unknown();
    }
  }

  @Test
  void aVerifierMayHaveNoParametersAndReturnUnknown() {
    run(Closes.class);
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();

    assertThat(result()).isEqualTo("\"unknown\"");
    assertThat(EVENTS).containsExactly("asked");
  }

  @DistributedWorkflow
  static class Fails {
    public String run(int cents) {
      try {
        return "" + pay();
      } catch (IllegalStateException failed) {
        return String.valueOf(failed.getMessage());
      }
    }

    @SideEffect(
        totalTimeout = "1m",
        retry = @Retry(attempts = 1000, backoff = "10s", maxBackoff = "10s"))
    private int pay() {
      EVENTS.add("pay");
      throw new IllegalStateException("closed");
    }
  }

  @Test
  void noAttemptStartsAfterTheTotalTimeout() {
    run(Fails.class);
    cluster.advance(120_000);
    assertThat(result()).isEqualTo("\"closed\"");
    assertThat(EVENTS).hasSizeBetween(3, 7);
  }

  @DistributedWorkflow
  static class Copies {
    public String run(int files) throws Exception {
      try {
        return "" + copy();
      } catch (TimeoutException silent) {
        return String.valueOf(silent.getMessage());
      }
    }

    @SideEffect(heartbeatTimeout = "30s", retry = @Retry(attempts = 1))
    private int copy() throws TimeoutException {
      Workflow.progress().report(1);
      waitForever();
      return 1;
    }
  }

  @Test
  void anAttemptThatReportsNoProgressIsInterrupted() {
    run(Copies.class);
    cluster.advance(20_000);
    assertThat(result()).isEqualTo("null");
    cluster.advance(20_000);
    assertThat(result()).isEqualTo("\"no progress\"");
  }

  @DistributedWorkflow
  static class Calls {
    public String run(int files) {
      return call();
    }

    @SideEffect(timeout = "1h", limit = "bank")
    private String call() {
      return "called";
    }
  }

  @Test
  void aLimitedEffectWaitsInItsQueue() {
    run(Calls.class);
    cluster.announceAll();
    cluster.advance(20_000);
    assertThat(result()).isEqualTo("null");
    var _ =
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.PutQueue("bank", QueueLimits.atMost(1), false, "r"));
    cluster.advance(5_000);
    assertThat(result()).isEqualTo("\"called\"");
  }

  record Transfer(String account, int cents) {}

  @DistributedWorkflow
  static class Transfers {
    private String branch = "";

    public List<String> run(int cents) {
      branch = "branch " + cents;
      return Workflow.all(
          List.of(0, 1, 2, 3),
          4,
          part ->
              switch (part) {
                case 0 -> send(new Transfer("ada", cents), 1);
                case 1 -> audit(cents);
                case 2 -> refund(new Transfer("bob", cents));
                default -> close(cents);
              });
    }

    @SideEffect(timeout = "1h", limit = "bank", limitKey = "accountOf", limitPriority = 2)
    String send(Transfer transfer, long times) {
      return "sent";
    }

    public String accountOf(Transfer transfer, long times) {
      return transfer.account() + " " + times;
    }

    @SideEffect(timeout = "1h", limit = "bank", limitKey = "branch")
    String audit(int cents) {
      return "audited";
    }

    String branch() {
      return branch;
    }

    @SideEffect(timeout = "1h", limit = "bank", limitKey = "accountOf")
    String refund(Transfer transfer) {
      return "refunded";
    }

    static String accountOf(Transfer transfer) {
      return transfer.account();
    }

    @SideEffect(timeout = "1h", limit = "bank", limitPriority = 9)
    static String close(int cents) {
      return "closed";
    }
  }

  private static void execute(Request.Command request) {
    var _ = cluster.engine(cluster.leader()).requests().execute(request);
    cluster.settle();
  }

  @Test
  void anEffectIsQueuedWithItsComputedKeyAndPriority() {
    run(Transfers.class);
    cluster.announceAll();
    execute(new Request.PutQueue("bank", QueueLimits.atMost(1), false, "put"));
    execute(new Request.ChangeQueue("bank", Request.ChangeQueue.Kind.PAUSE, "pause"));
    cluster.advance(5_000);
    Answer.Queues queues =
        (Answer.Queues) cluster.engine(1).views().answer(new Request.AskQueues("bank"));
    assertThat(queues.queues().getFirst().waits())
        .extracting(QueueWait::effect, QueueWait::key, QueueWait::priority)
        .containsExactlyInAnyOrder(
            tuple("send", "ada 1", 2),
            tuple("audit", "branch 7", 5),
            tuple("refund", "bob", 5),
            tuple("close", "", 9));

    execute(new Request.ChangeQueue("bank", Request.ChangeQueue.Kind.RESUME, "resume"));
    cluster.advance(5_000);
    assertThat(result()).isEqualTo("[\"sent\",\"audited\",\"refunded\",\"closed\"]");
  }

  @DistributedWorkflow
  static class HasBadKeys {
    public String run(int cents) {
      for (int length : List.of(-1, 0, QueueEntry.MAX_KEY_BYTES + 1)) {
        try {
          pay(length);
        } catch (ConfigurationException | IllegalArgumentException refused) {
          EVENTS.add(String.valueOf(refused.getMessage()));
        }
      }
      return pay(0);
    }

    @SideEffect(timeout = "1h", limit = "bank", limitKey = "keyOf")
    String pay(int length) {
      return "paid";
    }

    @Nullable String keyOf(int length) {
      if (length < 0) {
        throw new IllegalArgumentException("no account");
      }
      return length == 0 ? null : "k".repeat(length);
    }
  }

  @Test
  void anInvalidKeyThrowsInTheWorkflowOnEveryReplica() {
    run(HasBadKeys.class);
    String nullKeyMessage =
        "@SideEffect HasBadKeys.pay did not run: its limitKey is null; return \"\" for a call that is nobody's";
    String longKeyMessage =
        "@SideEffect HasBadKeys.pay did not run: a key is text of at most 256 bytes of UTF-8, but this one has 257; let its limitKey"
            + " return an id or a hash";
    assertThat(EVENTS).containsOnly("no account", nullKeyMessage, longKeyMessage).hasSize(9);
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").failureMessage()).isEqualTo(nullKeyMessage);
    }
  }

  @DistributedWorkflow
  static class HasStaticHelpers {
    public String run(int cents) {
      return pay(cents);
    }

    @SideEffect(timeout = "1h", delivery = Delivery.AT_MOST_ONCE, verify = "find", noOp = "note")
    String pay(int cents) {
      waitForever();
      return "paid";
    }

    static Verified<String> find(int cents) {
      return Verified.happened("found " + cents);
    }

    static void note(String outcome) {
      EVENTS.add(outcome);
    }
  }

  @Test
  void anInstanceEffectMayReferToStaticMethods() {
    run(HasStaticHelpers.class);
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();

    assertThat(result()).isEqualTo("\"found 7\"");
    assertThat(EVENTS).contains("found 7");
  }

  /** Runs the supplier on a new thread, and returns its result or error message. */
  private static String callOnNewThread(Supplier<String> supplier) {
    String[] result = {""};
    Thread thread =
        new Thread(
            () -> {
              try {
                result[0] = supplier.get();
              } catch (IllegalStateException refused) {
                result[0] = "" + refused.getMessage();
              }
            },
            "own");
    thread.start();
    try {
      thread.join();
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
    return result[0];
  }

  @DistributedWorkflow
  static class Strays {
    public String run(int cents) {
      return callOnNewThread(() -> pay(cents));
    }

    @SideEffect(timeout = "1h")
    private String pay(int cents) {
      EVENTS.add("pay");
      return "paid " + cents;
    }
  }

  @Test
  void anEffectCalledFromAUserThreadIsRejected() {
    run(Strays.class);
    assertThat(result())
        .contains("@SideEffect Strays.pay was called on", "would run on every node");
    assertThat(EVENTS).isEmpty();
  }

  @DistributedWorkflow
  static class Shares {
    public String run(int cents) {
      return payInParts(cents);
    }

    @SideEffect(timeout = "1h")
    private String payInParts(int cents) {
      return callOnNewThread(() -> pay(cents - 1)) + " and " + pay(1);
    }

    @SideEffect(timeout = "1h")
    private String pay(int cents) {
      EVENTS.add("pay");
      return "paid " + cents;
    }
  }

  @Test
  void anEffectBodyMayCallOtherEffectsFromItsOwnThreads() {
    run(Shares.class);
    assertThat(result()).isEqualTo("\"paid 6 and paid 1\"");
    assertThat(EVENTS).hasSize(2);
  }
}
