package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonValue;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.base.OldRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** State that JSON omits is never lost silently, and never makes a side effect run twice. */
class LostStateTest {
  static class Account {
    public final List<Integer> prices = new ArrayList<>();
    int balance;

    static Account sample() {
      Account account = new Account();
      account.prices.add(70);
      account.balance = 5;
      return account;
    }
  }

  private final AtomicInteger calls = new AtomicInteger();

  private WorkflowType<String, String> charging(Class<? super Account> declared) {
    return WorkflowType.of(
        "charge", 1, String.class, String.class, new Charge(TypeRef.of(declared), calls));
  }

  private record Charge(TypeRef<Object> declared, AtomicInteger calls)
      implements WorkflowCode<String, String> {
    @Override
    public String run(WorkflowContext context, String input) {
      Object result =
          context
              .sideEffect(
                  "charge",
                  declared,
                  effect -> {
                    calls.incrementAndGet();
                    return Account.sample();
                  })
              .withTimeout(Duration.ofHours(1))
              .call();
      context.sleep(Duration.ofMinutes(1));
      return result instanceof Account account ? account.prices + " " + account.balance : "";
    }
  }

  @Test
  void aStoredEdition1RunContinuesWithWhatTheJsonHasAlsoAfterAFailover() {
    WorkflowType<String, String> type = charging(Account.class).withOldRules(OldRules.EDITION_1);
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(type).build().open()) {
      SimulatedRun<String> run = cluster.start(type, "a", "");
      cluster.advance(Duration.ofSeconds(5));
      cluster.killOwner("a");
      assertThat(run.result()).isEqualTo("[70] 0");
      assertThat(calls).hasValue(1);
    }
  }

  @Test
  void anEffectWhoseDeclaredResultLosesStateDoesNotRun() {
    WorkflowType<String, String> type = charging(Account.class);
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(type).build().open()) {
      assertThatThrownBy(cluster.start(type, "a", "")::result)
          .hasMessageContainingAll("was not run", "\"balance\"");
      assertThat(calls).hasValue(0);
    }
  }

  @Test
  void anActualResultThatLosesStateIsRecordedAndBlocks() {
    WorkflowType<String, String> type = charging(Object.class);
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  SimulatedCluster.of(1).register(type).build().open()) {
                cluster.start(type, "a", "").result();
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("\"balance\"", "its recorded outcome");
    assertThat(calls).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"child", "signal", "continuation", "computation", "task"})
  void everyValueThatWorkflowCodeSendsIsChecked(String use) {
    WorkflowType<Account, String> child =
        WorkflowType.of("child", 1, Account.class, String.class, (context, input) -> "");
    TaskType<Account, String> task =
        TaskType.of("task", Account.class, String.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(RetryPolicy.NONE);
    WorkflowType<Account, String> type =
        WorkflowType.of(
            "send",
            1,
            Account.class,
            String.class,
            (context, input) -> {
              switch (use) {
                case "child" -> context.startChild(child, "b", Account.sample());
                case "signal" -> context.signal("b", "account", Account.sample());
                case "computation" -> context.compute("account", Account.class, Account::sample);
                case "task" -> context.task(task, Account.sample()).call();
                default -> context.continueAsNew(Account.sample());
              }
              return "";
            });
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(type, child).build().open()) {
      assertThatThrownBy(cluster.start(type, "a", new Account())::result)
          .isInstanceOf(WorkflowFailedException.class)
          .hasMessageContaining("\"balance\"");
      assertThatThrownBy(() -> cluster.start(type, "c", Account.sample()))
          .isInstanceOf(PayloadException.class);
    }
  }

  /** Written as a string, from which it cannot be created. */
  record Coupon(String code, int percent) {
    @JsonValue
    String text() {
      return code;
    }
  }

  static class Wallet {
    public final List<Coupon> coupons = new ArrayList<>();
  }

  @Test
  void aFinalPropertyThatCannotBeReadBlocksTheRunInsteadOfFailingItsEffect() {
    WorkflowType<String, Wallet> type =
        WorkflowType.of(
            "issue",
            1,
            String.class,
            Wallet.class,
            (context, input) ->
                context
                    .sideEffect(
                        "issue",
                        Wallet.class,
                        effect -> {
                          calls.incrementAndGet();
                          Wallet wallet = new Wallet();
                          wallet.coupons.add(new Coupon("c", 5));
                          return wallet;
                        })
                    .withTimeout(Duration.ofHours(1))
                    .call());
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  SimulatedCluster.of(1).register(type).build().open()) {
                cluster.start(type, "a", "").result();
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("the result of effect issue");
    assertThat(calls).hasValue(1);
  }

  static class Receipt {
    public String number = "7";
  }

  static class CardReceipt extends Receipt {
    public String card = "visa";
  }

  static class BrokenReceipt extends Receipt {
    public String getNumber() {
      throw new IllegalStateException("no number");
    }
  }

  record Receipts(List<Receipt> all) {}

  static List<Arguments> resultsThatCannotBeStored() {
    return List.of(
        Arguments.of(Receipt.class, new CardReceipt(), "without its card"),
        Arguments.of(Receipts.class, new Receipts(List.of(new CardReceipt())), "without its card"),
        Arguments.of(Receipts.class, new Receipts(List.of(new BrokenReceipt())), "no number"));
  }

  @ParameterizedTest
  @MethodSource("resultsThatCannotBeStored")
  <T> void aResultThatCannotBeStoredBlocksTheRunButThrowsInAStoredEdition1Run(
      Class<T> declared, T result, String reason) {
    assertThatThrownBy(() -> chargeWithFallback(declared, result, OldRules.NONE))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(reason);
    assertThat(calls).hasValue(1);

    assertThat(chargeWithFallback(declared, result, OldRules.EDITION_1)).isEqualTo("fallback");
  }

  private <T> String chargeWithFallback(Class<T> declared, T result, OldRules rules) {
    WorkflowCode<String, String> code =
        (context, input) -> {
          try {
            context
                .sideEffect(
                    "charge",
                    declared,
                    effect -> {
                      calls.incrementAndGet();
                      return result;
                    })
                .withTimeout(Duration.ofHours(1))
                .call();
            return "charged";
          } catch (PayloadException failed) {
            return "fallback";
          }
        };
    WorkflowType<String, String> type =
        WorkflowType.of("pay", 1, String.class, String.class, code).withOldRules(rules);
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(type).build().open()) {
      return cluster.start(type, "a", "").result();
    }
  }

  @DistributedWorkflow
  static class TakesProtobuf {
    public void run(com.google.protobuf.Api api) {}
  }

  @Test
  void withoutItsOptionalDependencyAProtobufMessageNamesIt() {
    assertThatThrownBy(() -> Raftoral.node("n1").register(TakesProtobuf.class))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("protobuf-java-util");
  }

  @Test
  void anEncryptedBeanKeepsItsFinalListAcrossARestart() {
    WorkflowType<Account, Account> type =
        WorkflowType.of(
            "merge",
            1,
            Account.class,
            Account.class,
            (context, input) -> {
              input.prices.addAll(context.receive("more", Account.class).prices);
              context.sleep(Duration.ofMinutes(1));
              return input;
            });
    Account account = new Account();
    account.prices.add(70);
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])))
            .register(type)
            .build()
            .open()) {
      SimulatedRun<Account> run = cluster.start(type, "a", account);
      run.signal("more", account);
      cluster.advance(Duration.ofSeconds(5));
      for (String node : cluster.nodes()) {
        cluster.kill(node);
      }
      cluster.restartAll();
      assertThat(run.result().prices).containsExactly(70, 70);
    }
  }

  static class Savings extends Account {}

  @DistributedWorkflow
  static class TakesSavings {
    public void run(List<Savings> accounts) {}
  }

  @Test
  void aClassWithAnInheritedUnwrittenFieldIsNotRegistered() {
    NodeBuilder node = Raftoral.node("n1");
    assertThatThrownBy(() -> node.register(TakesSavings.class))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContainingAll("\"balance\"", "transient");
  }
}
