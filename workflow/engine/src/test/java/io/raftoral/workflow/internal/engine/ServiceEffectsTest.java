package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.weave.WeaveMain;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code @SideEffect} on services that all runs share. */
class ServiceEffectsTest {
  private final List<String> ledger = new CopyOnWriteArrayList<>();

  record Receipt(String id) {}

  interface Store<T> {
    @SideEffect(timeout = "10m")
    T load(String id);
  }

  static class Account {
    final List<String> ledger;

    Account(List<String> ledger) {
      this.ledger = ledger;
    }

    @SideEffect(delivery = Delivery.AT_MOST_ONCE, totalTimeout = "1h")
    long withdraw(long cents, String... notes) {
      ledger.add("withdraw " + cents);
      return cents + notes.length;
    }

    @SideEffect(timeout = "10m")
    void mail(String to) {
      ledger.add("mail " + to);
    }
  }

  @SideEffectDefaults(retry = @Retry(attempts = 2, backoff = "10ms"))
  static final class Bank extends Account implements Store<Receipt> {
    Bank(List<String> ledger) {
      super(ledger);
    }

    @Override
    public Receipt load(String id) {
      ledger.add("load");
      return new Receipt(id);
    }

    @SideEffect(timeout = "10m")
    private void decline() {
      ledger.add("attempt " + Workflow.attempt());
      throw new IllegalArgumentException("declined");
    }

    @SideEffect(timeout = "10m")
    static void audit(Bank bank) {
      bank.mail("auditor");
    }
  }

  @DistributedWorkflow
  static class EveryCall {
    private final Bank bank;

    EveryCall(List<String> ledger) {
      bank = new Bank(ledger);
    }

    public String run(String id) {
      Store<Receipt> store = bank;
      StringBuilder result = new StringBuilder(store.load(id).id() + bank.withdraw(5, "a", "b"));
      List.of("bound").forEach(bank::mail);
      Map.of(bank, "unbound").forEach(Bank::mail);
      Workflow.all(List.of(9L), bank::withdraw);
      new Object() {
        void send() {
          bank.mail("inner");
        }
      }.send();
      Bank.audit(bank);
      try {
        bank.decline();
      } catch (IllegalArgumentException e) {
        result.append(e.getMessage());
      }
      return result + Workflow.receive("go", String.class);
    }
  }

  @Test
  void everyFormOfCallRunsOnce() {
    assertRunsOnce(EveryCall.class);
  }

  @Test
  void everyFormOfCallRunsOnceAfterBuildTimeWeaving(@TempDir Path directory) throws Exception {
    String self = ServiceEffectsTest.class.getName();
    Path compiled =
        Path.of(Objects.requireNonNull(getClass().getResource("ServiceEffectsTest.class")).toURI())
            .resolveSibling("");
    Path copies =
        Files.createDirectories(directory.resolve(getClass().getPackageName().replace('.', '/')));
    try (var files = Files.newDirectoryStream(compiled, "ServiceEffectsTest*.class")) {
      for (Path file : files) {
        Files.copy(file, copies.resolve(file.getFileName()));
      }
    }
    assertThat(WeaveMain.weave(directory)).isNotEmpty();
    assertThat(WeaveMain.weave(directory)).isEmpty();
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader()) {
          @Override
          protected synchronized Class<?> loadClass(String name, boolean resolve)
              throws ClassNotFoundException {
            return name.startsWith(self) && findLoadedClass(name) == null
                ? findClass(name)
                : super.loadClass(name, resolve);
          }

          @Override
          public @Nullable URL getResource(String name) {
            return findResource(name) == null ? super.getResource(name) : findResource(name);
          }
        }) {
      assertRunsOnce(loader.loadClass(EveryCall.class.getName()));
    }
  }

  private void assertRunsOnce(Class<?> workflow) {
    WorkflowType<?, ?> type = WorkflowType.of(workflow, ledger);
    DeployedCluster cluster = new DeployedCluster(OwnersMode.EVERY_NODE, type);
    cluster.start("a", "'r'");
    cluster.deploy(type);
    cluster.signal("a", "go", "'!'");

    assertThat(cluster.describe("a").result())
        .as("%s", cluster.describe("a"))
        .isEqualTo("\"r7declined!\"");
    assertThat(ledger)
        .containsExactly(
            "load",
            "withdraw 5",
            "mail bound",
            "mail unbound",
            "withdraw 9",
            "mail inner",
            "mail auditor",
            "attempt 1",
            "attempt 2");
    cluster.assertNeverBlocked();
  }

  /** Under THREADS, the branch does not see the handler's assignment. */
  @DistributedWorkflow
  static class Campaign {
    private final Account account;
    @Replicated private boolean stopped;

    Campaign(Account account) {
      this.account = account;
    }

    public boolean run(String to) {
      account.mail(to);
      return Workflow.all(
              List.of(to),
              _ -> {
                Workflow.sleep(Duration.ofMinutes(1));
                return stopped;
              })
          .getFirst();
    }

    @Signal
    void stop(boolean value) {
      stopped = value;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {5, Format.NEWEST})
  void aStoredThreadsRunKeepsThePlainCallAndItsScheduler(int format) {
    Account account = new Account(ledger);
    DeployedCluster cluster =
        new DeployedCluster(
            OwnersMode.EVERY_NODE,
            WorkflowType.of(Campaign.class, account)
                .withOldRules(OldRules.THREADS.inFormat(format)));
    cluster.start("old", "'old'");
    cluster.deploy(WorkflowType.of(Campaign.class, account));
    cluster.start("new", "'new'");
    cluster.signal("old", "stop", "true");
    cluster.signal("new", "stop", "true");
    cluster.three.advance(70_000);

    assertThat(cluster.describe("old").result()).isEqualTo("false");
    assertThat(cluster.describe("new").result()).isEqualTo("true");
    assertThat(ledger)
        .containsOnlyOnce("mail new")
        .filteredOn("mail old"::equals)
        .hasSizeGreaterThan(1);
    cluster.assertNeverBlocked();
  }

  /** Has no side effect, so only its call of a service makes it part of the woven code. */
  abstract static class Mailing {
    final Account account;

    Mailing(Account account) {
      this.account = account;
    }

    void send(String to) {
      account.mail(to);
    }

    /** With a handler, the THREADS scheduler forks for an at-most-once effect. */
    @Signal
    void ping() {}

    public String run(String id) {
      send(id + 1);
      Workflow.sleep(Duration.ofMinutes(1));
      send(id + 2);
      account.withdraw(3);
      return Workflow.receive("go", String.class);
    }
  }

  @DistributedWorkflow(name = "mailing")
  static class OwnEffect extends Mailing {
    OwnEffect(Account account) {
      super(account);
    }

    @Override
    @SideEffect(timeout = "10m", name = "mail")
    void send(String to) {
      account.mail(to);
    }
  }

  @DistributedWorkflow(name = "mailing")
  static class PlainCall extends Mailing {
    PlainCall(Account account) {
      super(account);
    }
  }

  @DistributedWorkflow(name = "mailing", edition = 3)
  static class ServiceEffect extends Mailing {
    ServiceEffect(Account account) {
      super(account);
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {OwnEffect.class, PlainCall.class})
  @Tag("long")
  void aStoredEdition1RunRecordsItsNewCallsIfTheClassOptsIn(Class<?> before) {
    Account account = new Account(ledger);
    for (OldRules rules : List.of(OldRules.EDITION_1, OldRules.THREADS)) {
      ledger.clear();
      DeployedCluster cluster =
          new DeployedCluster(
              OwnersMode.EVERY_NODE, WorkflowType.of(before, account).withOldRules(rules));
      var after = WorkflowType.of(ServiceEffect.class, account);
      cluster.start("a", "'a'");
      cluster.deploy(after);
      cluster.three.advance(70_000);
      cluster.deploy(after);
      cluster.signal("a", "go", "'done'");

      assertThat(cluster.describe("a").result()).isEqualTo("\"done\"");
      assertThat(ledger).containsOnlyOnce("mail a2", "withdraw 3");
      if (before == OwnEffect.class) {
        assertThat(ledger).containsOnlyOnce("mail a1");
      }
      cluster.assertNeverBlocked();
    }
  }

  @Test
  void aStoredEdition1RunWarnsOfItsPlainCall() {
    DeployedCluster cluster =
        new DeployedCluster(
            OwnersMode.EVERY_NODE,
            WorkflowType.of(Campaign.class, new Account(ledger)).withOldRules(OldRules.EDITION_1));
    cluster.start("a", "'a'");
    cluster.three.advance(2_000);

    assertThat(cluster.three.engine(1).views().answer(new Request.Describe("a")))
        .asString()
        .contains("mail() belongs to a service", "New runs record the call as a step");
  }

  @Test
  void optionsOnAnImplementationAreRejected() {
    Account retrying =
        new Account(ledger) {
          @Override
          @SideEffect(timeout = "10m", retry = @Retry(attempts = 3))
          void mail(String to) {}
        };
    assertThatThrownBy(() -> WorkflowType.of(ServiceEffect.class, retrying))
        .hasMessageContaining("would be ignored");
  }

  @Test
  void aHandlerDuringARecordedCallOfAStoredEdition1RunDoesNotMakeItLookSkipped() {
    DeployedCluster cluster =
        new DeployedCluster(
            OwnersMode.EVERY_NODE,
            WorkflowType.of(Notified.class, new Account(ledger)).withOldRules(OldRules.EDITION_1));
    cluster.start("a", "'a'");
    var after =
        WorkflowType.of(
            Notified.class,
            new Account(ledger) {
              @Override
              void mail(String to) {
                super.mail(to);
                cluster.three.world.blockAtFirst();
                try {
                  cluster.three.world.call(Workflow.effect());
                } catch (InterruptedException e) {
                  throw new IllegalStateException(e);
                }
              }
            });
    cluster.deploy(after);
    cluster.signal("a", "go", "'go'");
    cluster.signal("a", "note", "'during'");
    cluster.three.world.unblock();
    cluster.three.advance(1_000);
    cluster.deploy(after);
    cluster.signal("a", "go", "'!'");

    assertThat(cluster.describe("a").result()).isEqualTo("\"during!\"");
    assertThat(ledger).containsExactly("mail ago");
    cluster.assertNeverBlocked();
  }

  @DistributedWorkflow(edition = 3)
  static class Notified {
    private final Account account;
    @Replicated private String note = "";

    Notified(Account account) {
      this.account = account;
    }

    public String run(String id) {
      account.mail(id + Workflow.receive("go", String.class));
      return note + Workflow.receive("go", String.class);
    }

    @Signal
    void note(String text) {
      note = text;
    }
  }

  interface Invalid {
    @SideEffect(timeout = "soon")
    void late();

    @SideEffect(timeout = "10m")
    Thread thread();
  }

  @DistributedWorkflow
  static class BadOption {
    private final Invalid service;

    BadOption(Invalid service) {
      this.service = service;
    }

    public void run() {
      service.late();
    }
  }

  @DistributedWorkflow
  static class BadResult {
    private final Invalid service;

    BadResult(Invalid service) {
      this.service = service;
    }

    public void run() {
      service.thread();
    }
  }

  @Test
  void registrationValidatesTheSideEffectsOfServices() {
    Object service =
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Invalid.class}, (_, _, _) -> null);
    assertThatThrownBy(() -> WorkflowType.of(BadOption.class, service))
        .hasMessageContaining("Invalid.late, timeout");
    assertThatThrownBy(() -> WorkflowType.of(BadResult.class, service))
        .hasMessageContaining("Invalid.thread does not survive");
  }
}
