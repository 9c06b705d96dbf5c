package io.raftoral.simulation.properties;

import static io.raftoral.simulation.properties.StateReplica.JSON;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.state.apply.TestAppliers;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.EarlierRequests;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Schedule;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a command reads does not grow with the stored data. */
class BoundedReadsTest {
  private final StateReplica state = new StateReplica(DeferredWork.STEP_BYTES);
  private int scanned;

  @BeforeEach
  void raiseFormat() {
    state.apply(new Command.RaiseFormat(state.nowMs(), Format.NEWEST, "id"));
  }

  private void applyAll(int count, IntFunction<Command> command) {
    state.applier.apply(List.of(state.entry(IntStream.range(0, count).mapToObj(command).toList())));
  }

  /** Returns how many records a command scans on a node that has just started. */
  private int recordsScannedBy(Command command) {
    StateStore counting =
        (StateStore)
            Proxy.newProxyInstance(
                StateStore.class.getClassLoader(),
                new Class<?>[] {StateStore.class},
                (_, method, arguments) -> {
                  if (arguments != null
                      && arguments[arguments.length - 1] instanceof StateStore.Visitor visitor) {
                    arguments[arguments.length - 1] =
                        (StateStore.Visitor)
                            (key, value) -> {
                              scanned++;
                              return visitor.visit(key, value);
                            };
                  }
                  return method.invoke(state.store, arguments);
                });
    state.applier =
        TestAppliers.withBudget(
            StateReplica.KEYS, counting, DeferredWork.STEP_BYTES, Long.MAX_VALUE);
    scanned = 0;
    state.apply(command);
    return scanned;
  }

  /** No limit counts repeated starts or cancellations. */
  @ParameterizedTest
  @CsvSource({"start, 23000, 1, 10000", "cancel, 23000, 1008000, 601", "cancel, 10500, 1, 10000"})
  void aContinuationFindsTheRecentRequestsAmongAnyNumber(
      String kind, int count, long intervalMs, int carried) {
    state.apply(state.start("w"));
    applyAll(
        count,
        i -> {
          long nowMs = 2_000 + i * intervalMs;
          return kind.equals("cancel")
              ? new Command.Cancel(nowMs, "w", "r" + i, "why", false)
              : new Command.StartWithOptions(
                  new Command.Start(nowMs, "w", "t", 1, JSON),
                  "r" + i,
                  IdReuse.IF_ENDED,
                  "",
                  JSON,
                  false,
                  null,
                  false,
                  false);
        });

    assertThat(recordsScannedBy(state.checkpoint("w", List.of(StateReplica.continued(false)))))
        .isBetween(10_000, 12_000);

    RunInfo next = state.run("w");
    assertThat(
            IntStream.range(0, count)
                .filter(i -> EarlierRequests.find(state.reader, next, "r" + i) != null)
                .toArray())
        .isEqualTo(IntStream.range(count - carried, count).toArray());
  }

  @Test
  void aNewScheduleDoesNotReadTheOthers() {
    IntFunction<Command> create =
        i ->
            new Command.CreateSchedule(
                1_000,
                new Schedule(
                    "s" + i,
                    "t",
                    JSON,
                    ScheduleTiming.every(Duration.ofMinutes(1)),
                    OverlapPolicy.ALLOW,
                    60_000,
                    Map.of(),
                    5,
                    Schedule.Progress.NONE.versioned(1)),
                "create");
    applyAll(20, create);

    assertThat(recordsScannedBy(create.apply(20))).isZero();
    assertThat(state.reader.schedules()).hasSize(21);
  }

  /** One entry can hold a command for each of thousands of parents. */
  @Test
  void aRunThatCatchesUpLeavesItsChildrenToTheSteps() {
    StateReplica family = new StateReplica(4L * DeferredWork.RUN_BYTES);
    family.apply(new Command.RaiseFormat(1_000, Format.NEWEST, "id"));
    family.apply(family.start("root"));
    family.apply(
        family.checkpoint(
            "root",
            IntStream.range(0, 50)
                .mapToObj(i -> StateReplica.child("c" + i, ChildPolicy.TERMINATE, null))
                .toList()));
    family.apply(
        family.checkpoint("c0", List.of(StateReplica.child("leaf", ChildPolicy.TERMINATE, null))));
    family.apply(new Command.Cancel(1_000, "root", "stop", "why", true));
    RunInfo child = family.run("c0");

    assertThat(family.apply(new Command.Wake(1_000, child.run(), child.slot())))
        .filteredOn(Applied.Ended.class::isInstance)
        .hasSize(1);

    while (family.hasDeferredWork()) {
      family.apply(family.step());
    }
    assertThat(family.applier.meta().openRuns()).isZero();
  }
}
