package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.laws.Execution.Event;
import io.raftoral.workflow.Workflow;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LawsTest {
  private static final Path COUNTEREXAMPLES =
      Path.of("src/test/resources/laws/counterexamples.txt");

  /** The methods of {@code Workflow} that neither record nor wait. */
  private static final Set<String> ACCESSORS =
      Set.of(
          "context",
          "isRunning",
          "isEffect",
          "headers",
          "dueTime",
          "journalLength",
          "logger",
          "nextEffectIs",
          "effect",
          "idempotencyKey",
          "attemptKey",
          "operationKey",
          "progress",
          "fencingToken",
          "attempt");

  @ParameterizedTest(name = "edition {0}")
  @ValueSource(ints = {1, 2, 3})
  void sampledProgramsKeepTheLaws(int edition, @TempDir Path directory) throws IOException {
    List<Long> seeds =
        LongStream.range(100L * edition, 100L * edition + (edition == 3 ? 10 : 4)).boxed().toList();
    assertThat(
            new LawSearch(
                    edition,
                    20,
                    LawSearch.Scenarios.ALL,
                    directory,
                    directory.resolve("passed.txt"))
                .run(seeds))
        .isEmpty();
  }

  @ParameterizedTest(name = "edition {0}")
  @ValueSource(ints = {1, 2, 3})
  void savedCounterexamplesKeepTheLaws(int edition, @TempDir Path directory) throws IOException {
    List<String[]> lines =
        Files.readAllLines(COUNTEREXAMPLES).stream()
            .filter(line -> !line.startsWith("#"))
            .map(line -> line.split("\\|", 2))
            .toList();
    List<Builds> builds =
        Builds.compile(
            lines.stream().map(line -> Program.parse(line[0])).toList(), edition, directory);
    List<String> failures = new ArrayList<>();
    Set<Rule> violated = EnumSet.noneOf(Rule.class);
    for (int i = 0; i < lines.size(); i++) {
      String[] line = lines.get(i);
      List<Event> events =
          Pattern.compile("\\w+")
              .matcher(line[1])
              .results()
              .map(word -> Event.valueOf(word.group()))
              .toList();
      Explorer explorer = new Explorer(builds.get(i)).explore(events);
      explorer.failures().forEach(violation -> failures.add(line[0] + "\n" + violation));
      violated.addAll(explorer.violations.keySet());
    }
    assertThat(failures).isEmpty();
    if (edition == 1) {
      assertThat(violated)
          .as("edition 1 keeps its behaviour, and the checks detect it")
          .contains(
              Rule.HANDLER_FAILURE_STAYS_IN_HANDLER,
              Rule.CANCELLED_CODE_STAYS_CANCELLED,
              Rule.CANCELLED_BRANCH_STOPS_ITS_CHILD,
              Rule.CHILD_STARTS_OR_THROWS,
              Rule.SERVICE_CALL_IS_A_SIDE_EFFECT,
              Rule.EFFECT_WRITES_ARE_NOT_LOST);
    }
  }

  @Test
  void theGrammarHasEveryWorkflowOperation() {
    String all =
        Stream.of(Construct.values())
            .map(each -> each + "{}".repeat(each.roles.size()))
            .collect(Collectors.joining(" "));
    Program program = Program.parse("ONE_NODE PLAIN MARKER AWAIT_HANDLERS {" + all + "} {}");
    String source = ProgramSource.render(program, 2, program.change());

    assertThat(
            Stream.of(Workflow.class.getMethods())
                .filter(method -> Modifier.isStatic(method.getModifiers()))
                .map(Method::getName)
                .filter(
                    name ->
                        !Pattern.compile("Workflow(\\.|::)" + name + "\\b").matcher(source).find()))
        .as("operations that need a Construct")
        .isSubsetOf(ACCESSORS);
  }

  @Test
  void aSeedAndAPrintedProgramBothReproduceTheProgram() {
    for (long seed = 1; seed <= 20; seed++) {
      assertThat(Program.parse(Programs.of(seed).toString())).isEqualTo(Programs.of(seed));
    }
  }
}
