package io.raftoral.simulation.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.faults.FaultList;
import io.raftoral.simulation.faults.FaultSearch;
import io.raftoral.simulation.junit.FaultPlan;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Measures generated fault plans by the bugs that they find. The nightly build sets {@code
 * faults.seed}, {@code faults.searches} and {@code faults.tries}.
 */
class BuggyApplicationsTest {
  static final long SEED = Long.getLong("faults.seed", 0);
  static final int TRIES_OF_CORRECT_CODE = Integer.getInteger("faults.tries", 8);
  private static final int SEARCHES = Integer.getInteger("faults.searches", 1);
  private static final int TRIES_TO_FIND_A_BUG = 100;

  @SuppressWarnings("ImmutableEnumChecker") // the methods are static
  enum Bug {
    CHARGE_WITHOUT_KEY(BuggyWorkflows::chargeWithoutKey, "charge executes again"),
    REFUND_WITHOUT_KEY(BuggyWorkflows::refundWithoutKey, "refund executes again"),
    LATE_CALL(BuggyWorkflows::callOvertakenByCompensation, "bookRoom takes effect, after"),
    CHECK_THEN_ACT(BuggyWorkflows::checkThenAct, "call 2 of payUnlessPaid takes effect, after"),
    LAST_ATTEMPT_FAILS(BuggyWorkflows::lastAttemptFails, "charge executes again, attempt 3"),
    PROCESS_MEMORY(BuggyWorkflows::processMemory, "but was: 0"),
    RETRY_WITHOUT_ID(BuggyWorkflows::retryWithoutRequestId, "its response is lost"),
    NO_KEY_AT_STEP_1(HiddenBugs.missingKeyAtStep(1), "step1 executes again"),
    NO_KEY_AT_STEP_10(HiddenBugs.missingKeyAtStep(10), "step10 executes again"),
    NO_KEY_AT_STEP_17(HiddenBugs.missingKeyAtStep(17), "step17 executes again"),
    NO_KEY_IN_ITERATION_6(HiddenBugs.missingKeyInIteration(6), "charge #6"),
    NO_KEY_IN_ITERATION_24(HiddenBugs.missingKeyInIteration(24), "charge #24"),
    PAYMENT_DURING_RELEASE(HiddenBugs::paymentDuringRelease, "paid = true"),
    REFUND_GIVES_UP(HiddenBugs::refundGivesUp, "refundFiveTimes executes again, attempt 5"),
    NOW_INSTEAD_OF_DUE_TIME(HiddenBugs::nowInsteadOfDueTime, "before schedule report is due"),
    FILE_LEFT_ON_WORKER(HiddenBugs::fileLeftOnWorker, "worker  FAULT: crashes"),
    SNAPSHOT_OMITS_FIELD(BuggyStateMachines::snapshotOmitsField, "restores its state"),
    MUTATING_QUERY(BuggyStateMachines::mutatingQuery, "not linearizable"),
    WALL_CLOCK(BuggyStateMachines::wallClock, "[clock] System.currentTimeMillis()");

    private final BiConsumer<FaultPlan, Boolean> test;
    private final String explanation;

    Bug(BiConsumer<FaultPlan, Boolean> test, String explanation) {
      this.test = test;
      this.explanation = explanation;
    }

    Optional<AssertionError> failureUnder(FaultPlan plan) {
      try {
        test.accept(plan, false);
        return Optional.empty();
      } catch (AssertionError found) {
        return Optional.of(found);
      }
    }
  }

  static Stream<FaultPlan> plans(long search, int tries) {
    return LongStream.range(0, tries).mapToObj(i -> FaultPlan.fromSeed(search * 1_000_000 + i));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void theBugIsFoundShrunkAndExplained(Bug bug) {
    for (long search = SEED; search < SEED + SEARCHES; search++) {
      Optional<FaultPlan> found =
          plans(search, TRIES_TO_FIND_A_BUG)
              .filter(plan -> bug.failureUnder(plan).isPresent())
              .findFirst();
      assertThat(found).as("a failing plan in search %d", search).isPresent();
      FaultList shrunk = shrink(bug, FaultList.parse(found.orElseThrow().toString()));
      assertThat(shrunk.faults()).hasSizeLessThanOrEqualTo(bug == Bug.LAST_ATTEMPT_FAILS ? 3 : 2);
      AssertionError report = bug.failureUnder(FaultPlan.parse(shrunk.toString())).orElseThrow();
      assertThat(report).hasMessageContaining(bug.explanation);
      assertReplays(bug, report);
      assertReplays(bug, bug.failureUnder(found.orElseThrow()).orElseThrow());
    }
  }

  /** The text in a report must produce the same report. */
  private static void assertReplays(Bug bug, AssertionError report) {
    if (bug != Bug.WALL_CLOCK) {
      String events = eventsOf(report);
      FaultPlan replay = FaultPlan.parse(events.split("\"", -1)[1]);
      assertThat(eventsOf(bug.failureUnder(replay).orElseThrow())).isEqualTo(events);
    }
  }

  /** Omits the request IDs, which clients draw at random. */
  private static String eventsOf(AssertionError report) {
    String text = String.valueOf(report.getMessage());
    return text.substring(text.indexOf("Replay with"), text.indexOf("Timeline: "))
        .replaceAll("request ID \\S+", "");
  }

  /** Shrinks as jqwik does. */
  private static FaultList shrink(Bug bug, FaultList plan) {
    return FaultSearch.shrink(plan)
        .filter(each -> bug.failureUnder(FaultPlan.parse(each.toString())).isPresent())
        .findFirst()
        .map(each -> shrink(bug, each))
        .orElse(plan);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void theCorrectedApplicationPasses(Bug bug) {
    plans(SEED, TRIES_OF_CORRECT_CODE).forEach(plan -> bug.test.accept(plan, true));
  }
}
