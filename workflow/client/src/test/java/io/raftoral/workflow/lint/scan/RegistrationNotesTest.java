package io.raftoral.workflow.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.lint.javac.WorkflowProcessor;
import io.raftoral.workflow.lint.scan.Programs.Program;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Mistakes that earlier releases accepted are logged, and fail no build or registration. */
@Isolated
class RegistrationNotesTest {
  private static final String UNWOVEN = "in code that is not woven";
  private static final String MAIL = "@SideEffect static void mail() {} ";
  private static final String BANK =
      "public static class Bank { @SideEffect int pay() { return 1; } } ";
  private static final String STORE =
      """
      static class Store<T> { @SideEffect T load() { return null; } }
      final Store<UUID> store; W(Store<UUID> store) { this.store = store; }
      public UUID run() { return store.load(); }
      """;

  static final List<Program> PROGRAMS =
      List.of(
          program(
              "StaticLambda",
              UNWOVEN,
              BANK
                  + "static final Function<Bank, Integer> PAY = bank -> bank.pay();"
                  + " public int run() { return PAY.apply(new Bank()); }"),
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
              "Helper",
              UNWOVEN,
              MAIL
                  + "static class H { static void go() { mail(); } } public void run() { H.go(); }"),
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
              "BranchObject",
              "@SideEffect BranchObject.Bank.pay()",
              BANK
                  + """
              record Pay(Bank bank) implements Callable<Integer> { public Integer call() { return bank.pay(); } }
              public void run() { Workflow.all(List.of(new Pay(new Bank()))); }
              """),
          program(
              "CompensationObject",
              "@SideEffect CompensationObject.Bank.pay()",
              BANK
                  + """
              record Refund(Bank bank) implements Saga.Compensation { public void run() { bank.pay(); } }
              public int run() { return Workflow.saga(saga -> { saga.compensateWith(new Refund(new Bank())); return 1; }); }
              """),
          program(
              "ConsumerService",
              "@SideEffect ConsumerService.Service.accept()",
              """
              public static class Service implements Consumer<String> { @SideEffect public void accept(String to) {} }
              final Service mail; W(Service mail) { this.mail = mail; }
              public void run(List<String> all) { all.forEach(mail); }
              """),
          program(
              "MappedBranches",
              "[clock]",
              """
              public List<Long> run(List<Long> all) {
                return Workflow.all(all.stream().<Callable<Long>>map(n -> () -> n + System.nanoTime()).toList());
              }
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
              @DistributedWorkflow(edition = 2, version = 2) static class Derived extends Base { public void run() { charge(); } }
              @DistributedWorkflow(edition = 1) static class Earlier extends Derived { public void run() {} }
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
              @SideEffect long read(Supplier<Long> clock) { return clock.get(); }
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
                @Signal public void unreadable(Runnable code) {}
                @Signal public void same() {}
              }
              @DistributedWorkflow(edition = 2) public static class Derived extends Base {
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
              "type variable T",
              "@SideEffect <T> T call(Supplier<T> body) { return body.get(); } public void run() {}"),
          program(
              "Bound",
              "",
              "@SideEffect <T> T get(Class<T> type) { return null; } public void run() {}"),
          program(
              "UnboundService",
              "type variable T",
              STORE + "public static class Service<T> extends Store<T> {}"),
          program(
              "BoundService", "", STORE + "public static class Service extends Store<UUID> {}"));

  @TempDir private static Path directory;

  private static Program program(String name, String warning, String body) {
    return new Program(name, warning, body, 2);
  }

  @BeforeAll
  static void compile() {
    Programs.assertCompiles(
        Programs.compile(
            directory,
            PROGRAMS,
            List.of("-Werror", "-processor", WorkflowProcessor.class.getName())));
  }

  @ParameterizedTest
  @FieldSource("PROGRAMS")
  void onlyMistakesAreLogged(Program program) throws Exception {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try (var loader =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
      String name = program.name() + (program.body().contains("Derived") ? "$Derived" : "");
      Object[] dependencies =
          name.endsWith("Service")
              ? new Object[] {loader.loadClass(name + "$Service").getConstructor().newInstance()}
              : new Object[0];
      if (program.body().contains("Earlier")) {
        var _ = WorkflowType.of(loader.loadClass(program.name() + "$Earlier"));
      }
      var _ = WorkflowType.of(loader.loadClass(name), dependencies);
    } finally {
      System.setErr(original);
    }

    if (program.rules().isEmpty()) {
      assertThat(log.toString(StandardCharsets.UTF_8)).doesNotContain(program.name());
    } else {
      assertThat(log.toString(StandardCharsets.UTF_8)).contains(program.rules());
    }
  }
}
