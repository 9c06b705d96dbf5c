package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import javax.tools.Diagnostic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a type that cannot be serialized as JSON is a compile error at its declaration. */
class PayloadTypesTest {
  private static final List<String> PROCESSOR =
      List.of("-processor", "io.raftoral.workflow.internal.lint.javac.WorkflowProcessor");

  @TempDir private Path directory;

  private List<String> diagnostics(String body) {
    return Programs.compile(directory, List.of(new Program("Flow", "", body)), PROCESSOR).stream()
        .filter(each -> each.getKind() == Diagnostic.Kind.ERROR)
        .map(
            each -> each.getLineNumber() - Programs.HEAD_LINES + " " + each.getMessage(Locale.ROOT))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "public void run(Stream<String> in) {}",
        "public Thread run() { return null; }",
        "public void run(List<Function<String, String>> in) {}",
        "public void run() {} @Update Iterator<String> names() { return null; }",
        "public void run() {} @SideEffect(timeout = \"1s\") InputStream read() { return null; }",
        "record Order(String id, Supplier<String> name) {} public void run(Order order) {}",
        "static class Order { List<Line> lines; } static class Line { Order order; } public void run(Order order) {}"
      })
  void unserializableTypesAreRejected(String body) {
    assertThat(diagnostics(body))
        .singleElement()
        .asString()
        .startsWith("1 [value] the ")
        .contains("cannot be sent as JSON");
    assertThat(directory.resolve("Flow.class")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "record Tree(String name, List<Tree> children) {} public Tree run(Tree tree) { return tree; }",
        "record Chain(int value, Chain next) {} public Chain run(Chain chain) { return chain; }",
        "static class Person { public Person boss; public List<Person> team; } public Person run(Person p) { return p; }",
        "public Map<String, List<Optional<Instant>>> run(UUID id, BigDecimal sum, DayOfWeek day) { return Map.of(); }"
      })
  void serializableTypesAreAccepted(String body) {
    assertThat(diagnostics(body)).isEmpty();
  }

  /** An effect that returns a future would count as finished before its work is done. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CompletableFuture<String>",
        "CompletionStage<Void>",
        "java.util.concurrent.Flow.Publisher<String>",
        "List<Future<String>>"
      })
  void futuresMustBeAwaitedInsideTheEffect(String type) {
    assertThat(
            diagnostics(
                "public void run() {}\n@SideEffect(timeout = \"1s\")\n"
                    + type
                    + " pay() { return null; }"))
        .singleElement()
        .asString()
        .startsWith("3 [value] the result of Flow.pay cannot be sent as JSON: a ")
        .contains(
            " is asynchronous and cannot be serialized: wait for its result, and return that");
  }

  @Test
  void anErrorIsReportedAtTheDeclaringMember() {
    assertThat(
            diagnostics(
                "public void run() {}\n@SideEffect(timeout = \"1s\")\nStream<String> lines() { return null; }"))
        .singleElement()
        .asString()
        .startsWith(
            "3 [value] the result of Flow.lines cannot be sent as JSON: a Stream is not serializable");
  }
}
