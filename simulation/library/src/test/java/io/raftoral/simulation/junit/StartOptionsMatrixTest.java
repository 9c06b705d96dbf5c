package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Every start option against every way to create a run. {@code docs/client.md} summarizes the
 * table.
 */
class StartOptionsMatrixTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration DELAY = Duration.ofMinutes(1);
  private static final Duration SHORT_WAIT = Duration.ofSeconds(1);
  private static final QueueEntry ENTRY = QueueEntry.in("q").withKey("k");
  private static final WorkflowType<String, String> PROBE =
      WorkflowType.of("probe", 1, String.class, String.class, StartOptionsMatrixTest::probe);

  /**
   * The workflow under test. Each signal tells it to continue as new, start a child or set a
   * variable. It never completes on its own.
   */
  private static String probe(WorkflowContext context, String input) {
    while (true) {
      switch (context.receive("do", String.class)) {
        case "continue" -> {
          return context.continueAsNew(input);
        }
        case "child" ->
            context.startChild(
                PROBE, context.workflowId() + "-child", input, ParentClosePolicy.ABANDON);
        default -> context.replicated("greeted", Boolean.class, false).set(true);
      }
    }
  }

  /** The start options, in the order of the columns of the {@code @CsvSource} table below. */
  private enum Option {
    TIMEOUT_ALONE(options -> options.withTimeout(TIMEOUT)),
    TIMEOUT_IN_QUEUE(options -> options.withTimeout(TIMEOUT).withQueue(ENTRY)),
    QUEUE(options -> options.withQueue(ENTRY)),
    HEADERS(options -> options.withHeader("tenant", "blue")),
    START_DELAY(options -> options.withDelay(DELAY)),
    SIGNAL(options -> options.withSignal("do", "greet")),
    ID_REUSE(options -> options.withIdReuse(IdReuse.IF_ENDED)),
    REQUEST_ID(options -> options.withIdReuse(IdReuse.IF_ENDED).withRequestId("request-1"));

    @SuppressWarnings("ImmutableEnumChecker") // a stateless lambda
    private final UnaryOperator<StartOptions> add;

    Option(UnaryOperator<StartOptions> add) {
      this.add = add;
    }
  }

  enum Creation {
    START,
    START_JSON,
    CLIENT_WITH_OPTIONS,
    REUSED_ID,
    RESTART_OPEN,
    RESTART_FINISHED,
    RESTART_TWICE,
    CONTINUE_AS_NEW,
    CONTINUE_THEN_RESTART,
    CHILD,
    SCHEDULE
  }

  @Test
  void theTableCoversEveryOption() {
    assertThat(
            Arrays.stream(StartOptions.class.getRecordComponents()).map(RecordComponent::getName))
        .containsExactlyInAnyOrder(
            "timeout", "queue", "headers", "delay", "signal", "idReuse", "requestId");
    assertThat(
            Arrays.stream(ScheduleOptions.class.getRecordComponents())
                .map(RecordComponent::getName))
        .containsExactlyInAnyOrder(
            "overlap", "catchUp", "queue", "headers", "runTimeout", "start", "end");
  }

  /**
   * Columns: timeout, timeout in a queue, queue, headers, delay, signal, ID reuse, request ID. A
   * dash means that it cannot be specified.
   */
  @ParameterizedTest
  @CsvSource({
    "START,                 yes yes yes yes yes yes yes yes",
    "START_JSON,            yes yes yes yes yes yes yes yes",
    "CLIENT_WITH_OPTIONS,   yes yes yes yes yes yes yes yes",
    "REUSED_ID,             yes yes yes yes yes yes yes yes",
    "RESTART_OPEN,          yes yes yes yes no  yes yes yes",
    "RESTART_FINISHED,      yes yes yes yes no  yes yes yes",
    "RESTART_TWICE,         yes yes yes yes no  yes yes yes",
    "CONTINUE_AS_NEW,       yes yes yes yes no  no  yes yes",
    "CONTINUE_THEN_RESTART, yes yes yes yes no  no  yes yes",
    "CHILD,                 no  no  no  yes no  no  -   -",
    "SCHEDULE,              yes yes yes yes -   -   -   -"
  })
  void eachOptionAppliesToTheNewRunAsDocumented(Creation creation, String row) {
    Iterator<String> expected = List.of(row.split(" +")).iterator();
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(PROBE).build().open()) {
      cluster.client().queues().put(ENTRY.queue(), QueueLimits.atMost(100));
      for (Option option : Option.values()) {
        String cell = expected.next();
        if (!cell.equals("-")) {
          StartOptions options = option.add.apply(StartOptions.DEFAULT);
          String id = create(cluster, creation, option.name(), options);
          cluster.advance(SHORT_WAIT);
          assertThat(applies(cluster, option, id, options) ? "yes" : "no")
              .as("%s with %s", creation, option)
              .isEqualTo(cell);
        }
      }
    }
  }

  /** Creates a run in the given way, and returns its workflow ID. */
  private static String create(
      SimulatedCluster cluster, Creation creation, String id, StartOptions options) {
    RaftoralClient client = cluster.client();
    switch (creation) {
      case START -> client.start(PROBE, id, "in", options);
      case START_JSON -> client.start(PROBE.name(), id, "\"in\"", options);
      case CLIENT_WITH_OPTIONS -> client.with(options).start(PROBE, id, "in");
      case REUSED_ID -> {
        client.start(PROBE, id, "in");
        client.terminate(id, "replaced");
        client.start(PROBE, id, "in", options.withIdReuse(IdReuse.IF_ENDED));
      }
      case SCHEDULE -> {
        ScheduleOptions scheduleOptions =
            new ScheduleOptions(
                ScheduleOptions.DEFAULT.overlap(),
                TIMEOUT,
                options.headers(),
                options.queue(),
                options.timeout(),
                null,
                null);
        client.schedules().create(id, ScheduleTiming.every(DELAY), PROBE, "in", scheduleOptions);
        cluster.advance(DELAY.plus(SHORT_WAIT));
        return client.schedules().describe(id).lastWorkflowId();
      }
      default -> {
        client.start(PROBE, id, "in", options);
        cluster.advance(DELAY.plus(SHORT_WAIT));
        return createFromExistingRun(cluster, creation, id);
      }
    }
    return id;
  }

  private static String createFromExistingRun(
      SimulatedCluster cluster, Creation creation, String id) {
    RaftoralClient client = cluster.client();
    if (creation == Creation.CHILD) {
      client.handle(id, String.class).signal("do", "child");
      return id + "-child";
    }
    if (creation == Creation.CONTINUE_AS_NEW || creation == Creation.CONTINUE_THEN_RESTART) {
      client.handle(id, String.class).signal("do", "continue");
      cluster.advance(SHORT_WAIT);
    }
    if (creation == Creation.RESTART_FINISHED || creation == Creation.RESTART_TWICE) {
      client.terminate(id, "to be restarted");
    }
    if (creation == Creation.RESTART_TWICE) {
      client.restart(id, 0);
    }
    if (creation != Creation.CONTINUE_AS_NEW) {
      client.restart(id, 0);
    }
    return id;
  }

  private static boolean applies(
      SimulatedCluster cluster, Option option, String id, StartOptions options) {
    RaftoralClient client = cluster.client();
    RunDescription run = client.describe(id);
    long number = run.summary().run();
    assertThat(run.summary().status()).isEqualTo(RunStatus.RUNNING);
    return switch (option) {
      case TIMEOUT_ALONE, TIMEOUT_IN_QUEUE -> {
        cluster.advance(TIMEOUT.plus(SHORT_WAIT));
        yield client.describe(id).summary().status() == RunStatus.TIMED_OUT;
      }
      case QUEUE ->
          client.queues().describe(ENTRY.queue()).places().stream()
              .anyMatch(permit -> permit.run() == number && permit.key().equals("k"));
      case HEADERS -> run.headers().equals(Map.of("tenant", "blue"));
      case START_DELAY ->
          run.activities().stream().map(RunActivity::kind).anyMatch("timer"::equals);
      case SIGNAL -> run.variables().containsKey("greeted");
      case ID_REUSE, REQUEST_ID -> {
        client.terminate(id, "to be started again");
        client.start(PROBE, id, "in", options);
        boolean startedAgain = client.describe(id).summary().run() != number;
        yield startedAgain == (option == Option.ID_REUSE);
      }
    };
  }
}
