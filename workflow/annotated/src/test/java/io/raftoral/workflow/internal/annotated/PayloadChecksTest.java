package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonKey;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import tools.jackson.databind.JsonNode;

/** Registration checks the contents of replicated lists and maps, and durations. */
@Isolated
class PayloadChecksTest {
  record Sku(@JsonKey String code) {}

  record Pair(String left, String right) implements Comparable<Pair> {
    @Override
    public int compareTo(Pair other) {
      return left.compareTo(other.left);
    }
  }

  @DistributedWorkflow
  static class Invalid {
    final ReplicatedMap<Sku, Integer> stock = new ReplicatedMap<>("stock");
    final ReplicatedMap<Pair, Integer> pairs = new ReplicatedMap<>("pairs");
    final ReplicatedMap<ZoneId, Integer> zones = new ReplicatedMap<>("zones");
    final ReplicatedList<Map<Sku, Integer>> nested = new ReplicatedList<>("nested");

    public void run() {}
  }

  @DistributedWorkflow
  static class Valid {
    final ReplicatedMap<Long, List<String>> numbers = new ReplicatedMap<>("numbers");
    final ReplicatedMap<String, Object> untyped = new ReplicatedMap<>("untyped");
    final ReplicatedList<JsonNode> trees = new ReplicatedList<>("trees");
    final ReplicatedList<Pair> pairs = new ReplicatedList<>("pairs");

    public void run() {}
  }

  @Test
  void whatCannotBeStoredIsRejected() {
    assertThatThrownBy(() -> WorkflowType.of(Invalid.class))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContainingAll(
            "Invalid.stock",
            "let Sku implement Comparable",
            "Invalid.pairs",
            "Invalid.zones",
            "Invalid.nested");
    assertThat(WorkflowType.of(Valid.class).name()).isEqualTo("Valid");
  }

  /** Rejects the sample, and then the empty object that is decoded instead. */
  record Large(String name) {
    Large {
      if (name == null || name.length() < 2) {
        throw new AssertionError("too short");
      }
    }
  }

  @DistributedWorkflow
  static class Asserting {
    final ReplicatedList<Large> list = new ReplicatedList<>("list");
    final ReplicatedMap<String, Large> names = new ReplicatedMap<>("names");

    public void run() {}
  }

  @Test
  void anElementThatAssertsInItsConstructorHasNoSample() {
    assertThat(WorkflowType.of(Asserting.class).name()).isEqualTo("Asserting");
  }

  private static final Set<String> INITIALIZED = ConcurrentHashMap.newKeySet();

  record Element(String name) {
    static {
      INITIALIZED.add("element");
    }
  }

  enum Key {
    ONLY;

    static {
      INITIALIZED.add("key");
    }
  }

  @DistributedWorkflow
  @AllowNondeterminism(reason = "initialized later", rules = "value")
  static class Suppressed {
    final ReplicatedMap<Key, List<Element>> map = new ReplicatedMap<>("map");
    final ReplicatedList<Large> names = new ReplicatedList<>("names");

    public void run() {}
  }

  @Test
  void aSuppressedCheckInitializesNoClassOfAKeyOrElement() {

    var _ = WorkflowType.of(Suppressed.class);
    assertThat(INITIALIZED).isEmpty();
  }

  record Configured(String name) {
    static final int LIMIT = Integer.parseInt(System.getProperty("not.set.yet"));
  }

  @DistributedWorkflow
  static class WithSettings {
    final ReplicatedList<Configured> list = new ReplicatedList<>("list");

    public void run() {}
  }

  @Test
  void aStaticInitializerThatFailsDuringRegistrationIsReported() {
    assertThat(logOfRegistering(WithSettings.class))
        .contains("WithSettings.list", "static initializer");
  }

  @SideEffectDefaults(timeout = "3M")
  static class Mail {
    @SideEffect
    void send() {}
  }

  @DistributedWorkflow
  static class Monthly {
    public void run() {
      remind();
    }

    @SideEffect(timeout = "5m", retry = @Retry(attempts = 2, backoff = "2M"))
    void remind() {}
  }

  @DistributedWorkflow
  static class Quarterly {
    public void run() {
      new Mail().send();
    }
  }

  @Test
  void aDurationThatLooksLikeMonthsIsRefused() {
    assertThatThrownBy(() -> WorkflowType.of(Monthly.class))
        .hasMessageContaining("Monthly.remind, retry backoff: \"2M\" could mean months or minutes");
    assertThatThrownBy(() -> WorkflowType.of(Quarterly.class))
        .hasMessageContaining("Mail.send, timeout: \"3M\" could mean months or minutes");
  }

  private static String logOfRegistering(Class<?> workflow) {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      var _ = WorkflowType.of(workflow);
    } finally {
      System.setErr(original);
    }
    return log.toString(StandardCharsets.UTF_8);
  }
}
