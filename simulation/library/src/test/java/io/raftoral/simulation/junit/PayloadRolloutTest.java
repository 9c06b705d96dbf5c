package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.Standby;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Changes to the types of task results, updates and inputs while runs are open. */
class PayloadRolloutTest {
  private static final Duration SHORT_WAIT = Duration.ofSeconds(1);

  record Parcel(String id) {}

  record TrackedParcel(String id, @Nullable String tracking) {}

  record RenamedParcel(@Nullable String reference) {}

  record AliasedParcel(@JsonAlias("id") String reference) {}

  enum OldState {
    BOOKED
  }

  enum NewState {
    BOOKED,
    WAITLISTED
  }

  private static <T> TaskType<String, T> booking(Class<T> result) {
    return TaskType.of("book", String.class, result)
        .withTimeout(Duration.ofDays(1))
        .withRetry(RetryPolicy.NONE);
  }

  private static <T> WorkflowType<String, String> withTask(Class<T> result) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, input) ->
            context.task(booking(result), input).call() + context.receive("go", String.class));
  }

  private static <T> SimulatedCluster withWorker(
      WorkflowType<?, ?> type, Class<T> result, T value) {
    return SimulatedCluster.of(3)
        .register(type)
        .worker(worker -> worker.handle(booking(result), (input, effect) -> value))
        .build()
        .open();
  }

  @Test
  void aTaskResultKeepsAFieldThatOnlyTheWorkerHas() {
    WorkflowType<String, String> oldType = withTask(Parcel.class);
    TrackedParcel parcel = new TrackedParcel("p1", "T-7");
    try (SimulatedCluster cluster = withWorker(oldType, TrackedParcel.class, parcel)) {
      assertThat(finish(cluster.start(oldType, "before", "")))
          .isEqualTo(new Parcel("p1").toString());
      SimulatedRun<String> run = cluster.start(oldType, "across", "");
      cluster.advance(SHORT_WAIT);
      cluster.deploy(withTask(TrackedParcel.class));
      assertThat(finish(run)).isEqualTo(parcel.toString());
    }
  }

  @Test
  void aTaskResultWithAnEnumConstantThatTheOwnerLacksBlocksTheRun() {
    WorkflowType<String, String> oldType = withTask(OldState.class);
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  withWorker(oldType, NewState.class, NewState.WAITLISTED)) {
                cluster.start(oldType, "a", "").result();
              }
            })
        .hasMessageContainingAll("is blocked", "WAITLISTED", "the run has not failed");
  }

  private static <T> WorkflowType<String, String> withUpdate(
      Class<T> type, Function<T, String> id) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, input) -> {
          StringBuilder ids = new StringBuilder();
          context.onUpdate(
              "add",
              TypeRef.<T>of(type),
              TypeRef.<T>of(type),
              parcel -> {},
              parcel -> {
                ids.append(id.apply(parcel));
                return parcel;
              });
          context.receive("go", String.class);
          return ids.toString();
        });
  }

  @Test
  void anUpdateMayGainAFieldInItsArgumentAndResult() {
    WorkflowType<String, String> oldType = withUpdate(Parcel.class, Parcel::id);
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(oldType).build().open()) {
      SimulatedRun<String> run = cluster.start(oldType, "a", "");
      run.update("add", Parcel.class, new Parcel("1"));
      cluster.deploy(withUpdate(TrackedParcel.class, TrackedParcel::id));
      TrackedParcel tracked = new TrackedParcel("2", "T-7");
      assertThat(run.update("add", TrackedParcel.class, tracked)).isEqualTo(tracked);
      cluster.rollBack();
      assertThat(finish(run)).isEqualTo("12");
    }
  }

  private static <T> WorkflowType<T, String> withInput(Class<T> type) {
    return WorkflowType.of(
        "order",
        1,
        type,
        String.class,
        (context, input) ->
            input + " " + context.receive("parcel", type) + context.receive("go", String.class));
  }

  private static String afterRenaming(Class<?> renamed) {
    WorkflowType<Parcel, String> oldType = withInput(Parcel.class);
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(oldType).build().open()) {
      SimulatedRun<String> run = cluster.start(oldType, "a", new Parcel("1"));
      run.signal("parcel", new Parcel("2"));
      cluster.advance(SHORT_WAIT);
      cluster.deploy(withInput(renamed));
      return finish(run);
    }
  }

  @Test
  void aRenamedPropertyOfAnInputOrASignalBlocksUnlessItHasAnAlias() {
    assertThatThrownBy(() -> afterRenaming(RenamedParcel.class))
        .hasMessageContaining("@JsonAlias(\"id\")");
    assertThat(afterRenaming(AliasedParcel.class))
        .isEqualTo(new AliasedParcel("1") + " " + new AliasedParcel("2"));
  }

  private static String finish(SimulatedRun<String> run) {
    run.signal("go", "");
    return run.result();
  }

  private static WorkflowType<String, String> suspending(boolean broken) {
    return WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              if (broken) {
                throw new NullPointerException("no coupon");
              }
              return "shipped";
            })
        .withSuspendOn(List.of(NullPointerException.class));
  }

  @Test
  void aSuspendedRunReportsItsExceptionAndContinuesWithTheFix() {
    WorkflowType<String, String> broken = suspending(true);
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(broken).build().open()) {
      SimulatedRun<String> run = cluster.start(broken, "a", "");
      assertThatThrownBy(run::result)
          .hasMessageContainingAll("no coupon", "suspendOn")
          .hasMessageNotContaining("Raftoral itself");

      cluster.deploy(suspending(false));

      assertThat(run.result()).isEqualTo("shipped");
    }
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  record LenientParcel(@Nullable String reference) {}

  private static final TaskType<String, Parcel> BOOK = booking(Parcel.class);
  private static final TaskType<String, LenientParcel> RENAMED_BOOK = booking(LenientParcel.class);

  @Test
  void theResultOfAWorkerWithAnOldPropertyNameBlocksTheOwner() {
    WorkflowType<String, String> oldType =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> context.task(BOOK, input).call().id());
    WorkflowType<String, String> newType =
        WorkflowType.of(
                "order",
                1,
                String.class,
                String.class,
                (context, input) -> "" + context.task(RENAMED_BOOK, input).call().reference())
            .withStandby(Standby.COLD);
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster = withWorker(oldType, Parcel.class, new Parcel("p1"))) {
                cluster.deploy(newType);
                cluster.start(newType, "a", "").result();
              }
            })
        .hasMessageContaining("@JsonAlias(\"id\")");
  }
}
