package io.raftoral.workflow.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.replica.WorkFacts.Cover;
import io.raftoral.workflow.internal.engine.replica.WorkFacts.Moment;
import io.raftoral.workflow.internal.engine.replica.WorkFacts.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The table that decides which work gets an {@code outcome-unknown} warning. */
class WorkFactsTest {
  private static final List<String> FLAGS =
      List.of("rejects", "enclosed", "due", "exempt", "handler", "cleanup");

  private static WorkFacts facts(Cause cause, Moment moment, Cover cover, String flags) {
    return new WorkFacts(
        cause,
        moment,
        cover,
        flags.contains("rejects"),
        flags.contains("enclosed"),
        flags.contains("due"),
        flags.contains("exempt"),
        flags.contains("handler"),
        flags.contains("cleanup"));
  }

  /** Each row has the initials of the verdicts (Settled, Wait, Pass, Report) for all moments. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          #                                                 NOTICED CLEANUP COMPENSATING COMPENSATED
          # cause         | cover      | facts            | COMMITTED CANCELLED ENDED
          FAILED          | NONE       |                  | R R R R R R R
          FAILED          | COMPLETED  | enclosed         | R R R R R R R
          FAILED          | NONE       | rejects          | R R R R R R R
          FAILED          | NONE       | rejects enclosed | P P P P P P P
          FAILED          | REGISTERED | rejects          | R R W R R R R
          FAILED          | COMPLETED  | rejects          | S S S S S S S
          FAILED          | NONE       | exempt           | W R R R W W W
          UNKNOWN         | NONE       |                  | R R R R R R R
          UNKNOWN         | NONE       | exempt           | W R R R W W W
          UNVERIFIED      | NONE       | exempt           | R R R R R R R
          STOPPED         | NONE       | cleanup          | R R R R R R R
          STOPPED         | NONE       | exempt           | W R R R R W W
          STOPPED         | NONE       | exempt handler   | W R R R R W W
          CUT_OFF         | NONE       | exempt           | W R R R R W W
          CUT_OFF         | NONE       | exempt handler   | R R R R R R R
          INTERRUPTED     | NONE       |                  | W R R R R W W
          INTERRUPTED     | NONE       | handler          | R R R R R R R
          INTERRUPTED     | COMPLETED  | rejects          | S S S S S S S
          OPEN_CHILD      | COMPLETED  | exempt enclosed  | R R R R R R R
          CHILD_IN_DOUBT  | COMPLETED  | exempt enclosed  | R R R R R R R
          LATE            | NONE       |                  | W W R R W R W
          LATE            | NONE       | cleanup          | W W R R W W W
          LATE            | NONE       | exempt           | W W R R W W W
          LATE            | NONE       | enclosed         | W W P P W P W
          LATE            | NONE       | due cleanup      | R R R R R R R
          LATE            | REGISTERED |                  | W W W R W R W
          LATE            | COMPLETED  |                  | S S S S S S S
          UNRECEIVED      | NONE       |                  | R R R R R R R
          UNRECEIVED      | NONE       | cleanup          | W W R R W W W
          LOST_RACE       | NONE       | cleanup          | R R R R R R R
          LOST_RACE       | NONE       | exempt           | W W R R R W W
          LOST_RACE       | NONE       | enclosed         | P P P P P P P
          SIBLING         | NONE       |                  | W W W S R W W
          OVERTAKEN       | NONE       | exempt           | R R R R R R R
          KEPT            | NONE       |                  | W W W W W W W
          KEPT_BY_LOSER   | NONE       | exempt           | R R R R R R R
          KEPT_BY_SHIELD  | NONE       | exempt           | R R R R R R R
          KEPT_BY_SIBLING | NONE       |                  | R R R R R R R
          KEPT_BY_SIBLING | NONE       | exempt           | W W W W W W W
          PASSED          | NONE       | exempt cleanup   | R R R R R R R
          PASSED          | COMPLETED  |                  | S S S S S S S
          """)
  void workGetsItsVerdictAtEachMoment(
      Cause cause, Cover cover, @Nullable String flags, String verdicts) {
    assertThat(
            Stream.of(Moment.values())
                .map(moment -> facts(cause, moment, cover, flags == null ? "" : flags).verdict())
                .map(verdict -> verdict.name().substring(0, 1))
                .collect(Collectors.joining(" ")))
        .isEqualTo(verdicts);
  }

  private static List<WorkFacts> allFacts() {
    List<WorkFacts> all = new ArrayList<>();
    for (int bits = 0; bits < 1 << FLAGS.size(); bits++) {
      StringBuilder flags = new StringBuilder();
      for (int i = 0; i < FLAGS.size(); i++) {
        flags.append((bits >> i & 1) == 1 ? FLAGS.get(i) + " " : "");
      }
      for (Cause cause : Cause.values()) {
        for (Moment moment : Moment.values()) {
          for (Cover cover : Cover.values()) {
            all.add(facts(cause, moment, cover, flags.toString()));
          }
        }
      }
    }
    return all;
  }

  @Test
  void nothingSettlesADoubtUnlessTheServiceRejectsLateRequests() {
    assertThat(allFacts())
        .filteredOn(facts -> facts.cause().isDoubt() && !facts.rejectsLateRequests())
        .extracting(WorkFacts::verdict)
        .containsOnly(Verdict.WAIT, Verdict.REPORT);
  }

  @Test
  void passedWorkIsSettledOrReportedWhenTheOutermostSagaEnds() {
    assertThat(allFacts())
        .filteredOn(
            facts -> facts.wasDue() && !facts.isEnclosed() && facts.moment() != Moment.COMPENSATING)
        .allSatisfy(facts ->
            assertThat(facts.verdict())
                .isIn(
                    Verdict.REPORT,
                    facts.cover() == Cover.COMPLETED ? Verdict.SETTLED : Verdict.REPORT));
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"KEPT", "KEPT_LATE", "PASSED"})
  void aWarningTellsOperatorsWhatToCheckAndDevelopersWhatToChange(Cause cause) {
    assertThat(cause.text()).matches(".*check [^.]+\\. [A-Z].*");
  }
}
