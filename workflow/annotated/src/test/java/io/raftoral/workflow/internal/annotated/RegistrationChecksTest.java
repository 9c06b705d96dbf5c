package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.lint.javac.WorkflowProcessor;
import io.raftoral.workflow.internal.lint.scan.Programs;
import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Registration reports mistakes in loaded classes, and each error says how to suppress it. */
@Isolated
class RegistrationChecksTest {
  private static final String WARNING = "warning: ";
  private static final String UNWOVEN = "in code that is not woven";
  private static final String MAIL = "@SideEffect(timeout = \"1s\") static void mail() {} ";
  private static final String BANK =
      "public static class Bank { @SideEffect(timeout = \"1s\") int pay() { return 1; } } ";
  private static final String STORE =
      """
      static class Store<T> { @SideEffect(timeout = "1s") T load() { return null; } }
      final Store<UUID> store; W(Store<UUID> store) { this.store = store; }
      public UUID run() { return store.load(); }
      """;

  static final List<Program> PROGRAMS =
      List.of(
          program(
              "StaticTable",
              UNWOVEN,
              BANK
                  + "static final List<Function<Bank, Integer>> ALL = List.of(Bank::pay);"
                  + " public int run() { return ALL.get(0).apply(new Bank()); }"),
          program(
              "StaticStep",
              "ClassCastException",
              "int n; static final Consumer<StaticStep> UP = w -> w.n++;"
                  + " public void run() { UP.accept(this); }"),
          program(
              "IndirectHelper",
              UNWOVEN,
              MAIL
                  + "static void send() { mail(); } static class H { static void go() { send(); } }"
                  + " public void run() { send(); H.go(); }"),
          program(
              "Callback",
              "",
              MAIL
                  + "static class H { static void go(Runnable step) { step.run(); } }"
                  + " static void send() { H.go(() -> mail()); H.go(Callback::mail); }"
                  + " public void run() { send(); }"),
          program(
              "ConsumerService",
              "@SideEffect ConsumerService.Service.accept()",
              """
              public static class Service implements Consumer<String> { @SideEffect(timeout = "1s") public void accept(String to) {} }
              final Service mail; W(Service mail) { this.mail = mail; }
              public void run(List<String> all) { all.forEach(mail); }
              """),
          program(
              "ArrayOfBranches",
              "[clock]",
              "public long run() { return Workflow.any(Arrays.<Callable<Long>>asList(() -> System.nanoTime())); }"),
          program(
              "Reused",
              "Register Reused$Derived first",
              BANK
                  + """
                  static class Base { void charge() { new Bank().pay(); } }
                  @DistributedWorkflow(version = 2) static class Derived extends Base { public void run() { charge(); } }
                  @DistributedWorkflow static class Earlier extends Derived { public void run() {} }
                  public void run() {}
                  """),
          program(
              "RecordedObjects",
              "",
              BANK
                  + """
                  final Bank bank = new Bank();
                  class Pay implements Callable<Integer> { public Integer call() { return bank.pay(); } }
                  record Now() implements Supplier<Long> { public Long get() { return System.nanoTime(); } }
                  @SideEffect(timeout = "1s") long read(Supplier<Long> clock) { return clock.get(); }
                  public long run() {
                    Workflow.all(List.<Callable<Integer>>of(new Pay(), bank::pay));
                    return Workflow.compute("now", Long.class, new Now()) + read(new Now());
                  }
                  """),
          program(
              "Sealed",
              "[clock]",
              """
              sealed interface Command { long at(); } sealed interface Timed extends Command {}
              record Now(int n) implements Timed { public long at() { return System.nanoTime(); } }
              public long run(Command command) { return command.at(); }
              """),
          program(
              "InheritedHandler",
              "[clock]",
              """
              static class Base {
                long at; @Signal public void stop() { at = System.nanoTime(); }
                @Signal public int invalid() { return 1; }

                @Signal public void same() {}
              }
              @DistributedWorkflow public static class Derived extends Base {
                public void run() {} @Signal public void same(int n) {}
              }
              public void run() {}
              """),
          program(
              "Payload",
              "Payload$Add refers to the workflow",
              """
              int sum; record Add(int n) { void applyTo(Payload w) { w.sum += n; } }
              public void run() {}
              @Signal void add(List<Add> all) { all.forEach(each -> each.applyTo(this)); }
              """),
          program(
              "Unbound",
              WARNING + "type variable T",
              "@SideEffect(timeout = \"1s\") <T> T call(Supplier<T> body) { return body.get(); } public void run() {}"),
          program(
              "Bound",
              "",
              "@SideEffect(timeout = \"1s\") <T> T get(Class<T> type) { return null; } public void run() {}"),
          program(
              "UnboundService",
              WARNING + "type variable T",
              STORE + "public static class Service<T> extends Store<T> {}"),
          program("BoundService", "", STORE + "public static class Service extends Store<UUID> {}"),
          program(
              "Collection",
              "let Sku implement Comparable",
              """
              record Sku(String code) {} public void run() {}
              final ReplicatedMap<Sku, Integer> stock = new ReplicatedMap<>("stock");
              """),
          program(
              "HiddenState",
              "balance",
              """
              public static class Account { public String id; private final long[] balance = {0}; void add() { balance[0]++; } }
              public void run(Account account) {}
              """),
          program("StreamInput", "Stream", "public void run(Stream<String> all) {}"),
          program(
              "InheritedParameter",
              "Runnable",
              """
              static class Base { @Signal public void unreadable(Runnable code) {} }
              @DistributedWorkflow public static class Derived extends Base { public void run() {} }
              public void run() {}
              """),
          program(
              "LostVariable",
              "has a value that would be lost",
              """
              interface Animal {} public void run() { Workflow.receive("pet", Animal.class); }
              """),
          program(
              "LostException",
              "cannot store field socket",
              """
              static class Broken extends RuntimeException { Socket socket; }
              @SideEffect(timeout = "1s", notOn = Broken.class) void pay() {}
              public void run() { try { pay(); } catch (Broken e) {} }
              """),
          program(
              "UncalledEffect",
              "never called",
              """
              public void run() { Workflow.context().sideEffect("a", String.class, e -> ""); }
              """),
          program(
              "BeanAnnotation",
              "applies only to beans",
              """
              @java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.RUNTIME) @interface Transactional {}
              @Transactional public void run() {}
              """),
          program(
              "HeldLock",
              "a lock is held",
              """
              public synchronized void run() { Workflow.sleep(Duration.ofDays(1)); } @Signal synchronized void ping() {}
              """),
          program(
              "ServiceResult",
              "the result of @SideEffect Files.open",
              """
              static class Files { @SideEffect(timeout = "1s") InputStream open() { return null; } }
              public void run() { new Files().open(); }
              """),
          program(
              "ServiceOptions",
              "would be ignored",
              """
              interface Bank { @SideEffect(timeout = "1s") void pay(); }
              static class Service implements Bank { @SideEffect(timeout = "2s") public void pay() {} }
              final Bank bank; W(Bank bank) { this.bank = bank; } public void run() { bank.pay(); }
              """),
          program(
              "PlainInput",
              "its input would be lost",
              """
              static final Object TYPE = WorkflowType.of("lossy", 1, Runnable.class, String.class, (c, in) -> "");
              """));

  @TempDir private static Path directory;

  private static Program program(String name, String finding, String body) {
    return new Program(name, finding, body);
  }

  @BeforeAll
  static void compile() {
    Programs.assertCompiles(Programs.compile(directory, PROGRAMS, List.of("-proc:none")));
  }

  @ParameterizedTest
  @FieldSource("PROGRAMS")
  void onlyMistakesAreReportedAndTheAdvisedSuppressionWorks(Program program, @TempDir Path fixed)
      throws Exception {
    if (program.rules().isEmpty()) {
      assertThat(logOfRegistering(directory, program)).doesNotContain(program.name());
    } else if (program.rules().startsWith(WARNING)) {
      assertThat(logOfRegistering(directory, program))
          .contains(program.rules().substring(WARNING.length()));
    } else {
      Throwable error = catchThrowable(() -> logOfRegistering(directory, program));
      assertThat(error)
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining(program.rules());

      Program suppressed = program.suppressedAsAdvised(String.valueOf(error.getMessage()));
      Programs.assertCompiles(
          Programs.compile(
              fixed,
              List.of(suppressed),
              List.of("-processor", WorkflowProcessor.class.getName())));
      assertThat(logOfRegistering(fixed, suppressed)).doesNotContain(program.rules());
    }
  }

  private static String logOfRegistering(Path classes, Program program) throws Exception {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try (var loader = Programs.loader(classes)) {
      if (program.body().contains("Earlier")) {
        var _ = WorkflowType.of(loader.loadClass(program.name() + "$Earlier"));
      }
      Registrations.register(loader, program);
    } finally {
      System.setErr(original);
    }
    return log.toString(StandardCharsets.UTF_8);
  }
}
