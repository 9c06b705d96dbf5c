package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.OldRules;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the run-time check for side effects that change the run's objects. The lint is off. */
class EffectWritesTest {
  @SuppressWarnings("UnnecessaryLambda") // hides the write from the lint, as a library does
  private static final Consumer<Order> REPOSITORY = order -> order.paymentId = "p1";

  private final List<String> ledger = new CopyOnWriteArrayList<>();

  static class Order {
    public String paymentId = "none";
  }

  @DistributedWorkflow
  static class Payment {
    private final List<String> ledger;
    private final Order order = new Order();
    private String id = "none";
    transient int cache;

    Payment(List<String> ledger) {
      this.ledger = ledger;
    }

    public String run(String how) {
      authorize(how, order);
      if (how.equals("service")) {
        save();
      }
      count();
      capture(order);
      return "paid";
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 3))
    void authorize(String how, Order target) {
      ledger.add("authorize");
      switch (how) {
        case "field" -> List.of("p1").forEach(each -> id = each);
        case "argument" -> target.paymentId = "p1";
        default -> cache++;
      }
    }

    @AllowNondeterminism(reason = "only logged", rules = "replicated")
    @SideEffect(timeout = "1h")
    void count() {
      id += ".";
    }

    @SideEffect(timeout = "1h")
    void save() {
      REPOSITORY.accept(order);
    }

    @SideEffect(timeout = "1h")
    void capture(Order target) {
      ledger.add("capture " + id + target.paymentId);
    }
  }

  @Test
  void registrationRejectsTheWrites() {
    assertThatThrownBy(() -> WorkflowType.of(Payment.class, ledger))
        .hasMessageContainingAll("changes field id", "paymentId");
  }

  @ParameterizedTest
  @CsvSource({
    "field, changed field id",
    "argument, changed its argument",
    "service, changed field order"
  })
  void aWriteBlocksTheRunAlsoAfterAFailover(String how, String message) {
    DeployedCluster cluster = start(OldRules.NONE, how);
    cluster.deploy(DeployedCluster.build(Payment.class, ledger));

    assertThat(ledger).containsExactly("authorize");
    assertThat(cluster.problems("a")).anyMatch(each -> each.contains(message));
  }

  @Test
  void transientFieldsAndSuppressedWritesDoNotBlock() {
    assertThat(start(OldRules.NONE, "cache").describe("a").result()).isEqualTo("\"paid\"");
  }

  @Test
  void aStoredEdition1RunContinues() {
    assertThat(start(OldRules.EDITION_1, "field").describe("a").result()).isEqualTo("\"paid\"");
  }

  public static class Settings {
    public int rate;
  }

  static class Gateway {
    @SideEffect(timeout = "1h")
    int send(Settings settings, Runnable meanwhile) {
      meanwhile.run();
      return settings.rate;
    }
  }

  @DistributedWorkflow
  static class Configured {
    private final Settings settings;
    private final Runnable refresh;

    Configured(Settings settings, Runnable refresh) {
      this.settings = settings;
      this.refresh = refresh;
    }

    public int run() {
      return quote(settings) + new Gateway().send(settings, refresh);
    }

    @SideEffect(timeout = "1h")
    int quote(Settings current) {
      refresh.run();
      return current.rate;
    }
  }

  @Test
  void aSharedDependencyMayChangeWhileItIsAnArgument() {
    Settings settings = new Settings();
    Runnable refresh = () -> settings.rate++;
    var cluster =
        new DeployedCluster(
            OwnersMode.LEADER, WorkflowType.of(Configured.class, settings, refresh));
    cluster.start("a", "null");

    cluster.assertNeverBlocked();
    assertThat(cluster.describe("a").result()).isEqualTo("3");
  }

  private DeployedCluster start(OldRules rules, String how) {
    DeployedCluster cluster =
        new DeployedCluster(
            OwnersMode.EVERY_NODE,
            DeployedCluster.build(Payment.class, ledger).withOldRules(rules));
    cluster.start("a", "'" + how + "'");
    return cluster;
  }
}
