package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.laws.Execution.Event;
import io.raftoral.simulation.laws.ProgramSource.Dialect;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.base.OldRules;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  /** A program, and the events to inject at every position. */
  private record Case(Program program, List<Event> events) {
    static Case parse(String line) {
      String[] parts = line.split("\\|", 2);
      return new Case(
          Program.parse(parts[0]),
          Pattern.compile("\\w+")
              .matcher(parts[1])
              .results()
              .map(word -> Event.valueOf(word.group()))
              .toList());
    }
  }

  @Test
  @Tag("long")
  void sampledProgramsKeepTheLaws(@TempDir Path directory) throws IOException {
    LawSearch search =
        new LawSearch(20, LawSearch.Scenarios.ALL, directory, directory.resolve("passed.txt"));
    assertThat(search.run(LongStream.range(300, 318).boxed().toList())).isEmpty();
  }

  @Test
  void savedCounterexamplesKeepTheLaws(@TempDir Path directory) throws IOException {
    List<Case> cases =
        Files.readAllLines(COUNTEREXAMPLES).stream()
            .filter(line -> !line.startsWith("#"))
            .map(Case::parse)
            .toList();
    List<Builds> builds = Builds.of(cases.stream().map(Case::program).toList(), directory);
    List<String> failures = new ArrayList<>();
    for (int i = 0; i < cases.size(); i++) {
      Case each = cases.get(i);
      Explorer explorer = new Explorer(builds.get(i)).explore(each.events);
      explorer.violations.values().forEach(violation -> failures.add(each + "\n" + violation));
    }
    assertThat(failures).isEmpty();
  }

  /** Shows that the checks can fail. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ':',
      textBlock =
          """
          HANDLER_FAILURE_STAYS_IN_HANDLER: {SLEEP} {THROW} | [SIGNAL]
          CANCELLED_CODE_STAYS_CANCELLED: {LOOP{CATCH_ALL{CALL}{}}} {} | [CANCEL]
          CANCELLED_BRANCH_STOPS_ITS_CHILD: {RACE{CHILD{CALL FLAKY}}{CALL} CALL SLEEP} {} | []
          CHILD_STARTS_OR_THROWS: {LOOP{CHILD_WITH_FIXED_ID{}} CONTINUE} {} | []
          SERVICE_CALL_IS_A_SIDE_EFFECT: {SERVICE} {} | []
          EFFECT_WRITES_ARE_NOT_LOST: {EFFECT_WRITES_FIELD} {} | [FAILOVER]
          """)
  @Tag("long")
  void theChecksDetectTheKnownFaultsOfStoredEdition1Runs(
      Rule rule, String line, @TempDir Path directory) {
    Case known = Case.parse("ONE_NODE PLAIN REBUILD RETURN " + line);
    String source = ProgramSource.renderOld(known.program, new Dialect(false, false, true));
    Class<?> compiled = Builds.compile(List.of(source), directory).getFirst();
    Explorer explorer =
        new Explorer(new Builds(known.program, compiled, compiled), OldRules.EDITION_1);

    assertThat(explorer.explore(known.events).violations).containsKey(rule);
  }

  @Test
  void theGrammarHasEveryWorkflowOperation() {
    String all =
        Stream.of(Construct.values())
            .map(each -> each + "{}".repeat(each.roles.size()))
            .collect(Collectors.joining(" "));
    Program program = Program.parse("ONE_NODE PLAIN MARKER AWAIT_HANDLERS {" + all + "} {}");
    String source = ProgramSource.render(program, program.change());

    assertThat(
            Stream.of(Workflow.class.getMethods())
                .filter(method -> Modifier.isStatic(method.getModifiers()))
                .map(Method::getName)
                .filter(name ->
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
