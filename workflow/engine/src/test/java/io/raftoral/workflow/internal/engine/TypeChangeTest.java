package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplayCheck;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests changes of Java types after which a stored value still decodes, but may have another
 * meaning. Each test compiles an old and a new build of a workflow from one source string, in which
 * {@code [old|new]} marks the difference between them.
 */
class TypeChangeTest {
  private static final String HEADER =
      """
      package shop.app;
      import io.raftoral.workflow.*;
      import io.raftoral.workflow.annotation.*;
      import java.time.*;
      import java.util.*;

      @DistributedWorkflow(name = "checkout")
      public class Checkout {
        public Checkout(List<String> world) {}
        String finish(Object value) { Workflow.receive("finish", String.class); return "" + value; }
      """;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          [long|Duration];             5000;              in;              5000;   was a number
          Delay;                       {'time':5000};     in.time;         5000;   was a number
          Dates;                       {'all':[5]};       in.all;          [5];    was a number
          [Order|Request];             {'id':2};          in[|.order].id;  2;      another class
          [Request|Order];             {'order':{'id':2}}; in[.order|].id; 2;      another class
          Widened;                     {'n':1,'time':5};  in.time;         PT5S;
          """)
  @Tag("long")
  void aChangedInputTypeKeepsItsMeaningOrIsReported(
      String type, String input, String value, String result, @Nullable String problem) {
    check(
        """
        public record Delay([long|Duration] time) {}
        public record Dates(List<[Long|Instant]> all) {}
        public record Order(Long id) {}
        public record Request(Order order) {}
        public record Widened([int|long] n, Duration time[|, int added]) {}
        public String run(%s in) { finish(0); return "" + %s; }
        """
            .formatted(type, value),
        input,
        result,
        problem);
  }

  @ParameterizedTest
  @CsvSource({
    "[long|Duration], [5|null], was a number",
    "[int|boolean], [5|true], was a number",
    "[int|long], 5,"
  })
  void aChangedResultTypeKeepsItsMeaningOrIsReported(
      String type, String value, @Nullable String problem) {
    check(
        """
        @SideEffect(timeout = "1m") %s fetch() { return %s; }
        public String run(int in) { return finish(fetch()); }
        """
            .formatted(type, value),
        "1",
        "5",
        problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      textBlock =
          """
          String [code|reason] = "A"               # [code|reason]       # one of its fields
          Code code = Code.[A|B]                   # code                # one of its fields
          Detail detail = new Detail("A")          # detail.[text|body]  # one of its fields
          [Detail|Instant] code = [new Detail("A")|null]; String text = "A" # text # one of its fields
          String code = "A"[|, added = "B"]        # code                #
          String code = "A"[, removed = "B"|]      # code                #
          """)
  @Tag("long")
  void aChangedExceptionKeepsItsMeaningOrIsReported(
      String fields, String value, @Nullable String problem) {
    check(
        """
        public enum Code { [A|B] }
        public record Detail(String [text|body]) {}
        public static class Declined extends RuntimeException { %s; }
        @SideEffect(timeout = "1m", retry = @Retry(attempts = 1, backoff = "0s"))
        String charge() { throw new Declined(); }
        public String run(int in) {
          try { return charge(); } catch (Declined e) { return finish(e.%s); }
        }
        """
            .formatted(fields, value),
        "1",
        "A",
        problem);
  }

  @Test
  void aRenamedFieldOfACauseIsReported() {
    check(
        """
        public static class Declined extends RuntimeException { int [code|reason] = 51; }
        @SideEffect(timeout = "1m", retry = @Retry(attempts = 1, backoff = "0s"))
        String charge() { throw new IllegalStateException(new Declined()); }
        public String run(int in) {
          try { return charge(); }
          catch (IllegalStateException e) { return finish(((Declined) e.getCause()).[code|reason]); }
        }
        """,
        "1",
        "51",
        "one of its fields");
  }

  @ParameterizedTest
  @CsvSource({
    "[void|String], [|return null;], was void",
    "String, return null;,",
    "[String|void], [return null;|],"
  })
  void aNullResultIsCheckedAgainstAChangedReturnType(
      String type, String body, @Nullable String problem) {
    check(
        """
        @SideEffect(timeout = "1m") %s fetch() { %s }
        public String run(int in) { fetch(); return finish(in); }
        """
            .formatted(type, body),
        "1",
        "1",
        problem);
  }

  /**
   * Checks that the rollout of the new build stops and reports {@code problem}, or succeeds if
   * {@code problem} is null. In both cases, the open run must finish with {@code result}.
   */
  private void check(String members, String input, String result, @Nullable String problem) {
    RefactoringScenario scenario =
        new RefactoringScenario(compile(members, "$1"), OwnersMode.EVERY_NODE, Set.of());
    scenario.cluster.start("open", input);

    String reported = scenario.rollOut(compile(members, "$2"), ReplayCheck.ENFORCE);

    if (problem == null) {
      assertThat(reported).isNull();
    } else {
      assertThat(reported).contains(problem);
    }
    scenario.cluster.signal("open", "finish", "''");
    assertThat(scenario.cluster.describe("open").result()).isEqualTo('"' + result + '"');
  }

  private Class<?> compile(String members, String alternative) {
    return new GeneratedCheckout(
            HEADER + members.replaceAll("\\[(.*?)\\|(.*?)]", alternative) + "}---")
        .compile(directory);
  }
}
