package io.raftoral.simulation.junit;

import io.raftoral.simulation.junit.UnhappyValues.Sample;
import io.raftoral.simulation.laws.Failures;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URISyntaxException;
import java.net.http.HttpTimeoutException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/**
 * Workflows that catch a refusal or failure, store all that they can observe of it, and stay open.
 * A run's ID is "TYPE PATH SUBJECT". They use only the API that release 0.6.0 and this build have
 * in common.
 *
 * @param onRelease whether the program runs on a release's jars, which let a type select its
 *     edition
 */
@AllowNondeterminism(reason = "the programs make mistakes on purpose")
record UnhappyPaths(Map<String, Sample> samples, boolean onRelease)
    implements WorkflowCode<Object, String> {
  static final String SINK = "sink";
  private static final Duration STEP_TIMEOUT = Duration.ofHours(1);

  /** The ways in which code hands a value to the engine. */
  private enum Use {
    ASSIGN,
    ASSIGN_IN_HANDLER,
    UPDATE_RESULT,
    CHILD_INPUT,
    SIGNAL,
    CONTINUE,
    COMPUTE,
    EFFECT_RESULT,
    BRANCH_RESULT
  }

  /** The refusals and failures that do not depend on a value. */
  private enum Mishap {
    EMPTY_NAME,
    BROKEN_NAME,
    EMPTY_ID,
    ID_IN_USE,
    ID_REUSED,
    UNKNOWN_TARGET,
    CANCEL_UNKNOWN,
    CHILD_FAILS,
    CHILD_CANCELLED,
    RETRIES_END,
    NO_WORKER,
    OUTCOME_UNKNOWN,
    ALL_BRANCHES_FAIL,
    COMPENSATION_FAILS,
    COMPUTE_FAILS,
    CONTINUE_IN_BRANCH
  }

  /** Receives its side effects' exceptions as rebuilt instances. */
  @DistributedWorkflow(name = "thrown")
  @AllowNondeterminism(reason = "it catches everything on purpose")
  public static class Thrown {
    @Replicated private String observed = "";

    public String run(String unused) {
      String[] words = Workflow.context().workflowId().split(" ", 3);
      int index = Integer.parseInt(words[2]);
      try {
        observed = words[1].equals("ONCE") ? once(index) : repeatable(index);
      } catch (UncheckedIOException e) {
        observed = "unchecked " + Failures.describe(e);
      } catch (Exception e) {
        observed = Workflow.isStepFailure(e) + " " + Failures.describe(e);
      }
      return Workflow.receive("never", String.class) + observed;
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 1))
    String repeatable(int index) throws Exception {
      throw exceptions().get(index);
    }

    @SideEffect(timeout = "1h", delivery = Delivery.AT_MOST_ONCE)
    String once(int index) throws Exception {
      throw exceptions().get(index);
    }
  }

  static List<Exception> exceptions() {
    return List.of(
        new IOException("POST", new ConnectException("refused")),
        new UncheckedIOException(new SocketTimeoutException("read")),
        new CompletionException(new UncheckedIOException("write", new IOException("closed"))),
        new HttpTimeoutException("request"),
        new TimeoutException(),
        new NoSuchElementException(),
        new NoSuchFileException("a", "b", "gone"),
        new URISyntaxException("a b", "space", 1),
        new DateTimeParseException("no date", "x", 0),
        new SQLException("deadlock", "40001", 1213),
        new UnhappyValues.Declined("no funds"));
  }

  List<WorkflowType<?, ?>> types(int newestEdition) {
    List<WorkflowType<?, ?>> types = new ArrayList<>();
    types.add(sink(TypeRef.of(Object.class)));
    types.add(inEdition(2, WorkflowType.of(Thrown.class)));
    for (int edition = 1; edition <= newestEdition; edition++) {
      types.add(
          inEdition(
              edition, WorkflowType.of("edition" + edition, 1, Object.class, String.class, this)));
    }
    return types;
  }

  private <I, O> WorkflowType<I, O> inEdition(int edition, WorkflowType<I, O> type) {
    return onRelease ? type.withEdition(edition) : type;
  }

  List<String> ids(int newestEdition) {
    List<String> ids = new ArrayList<>();
    for (int edition = 1; edition <= newestEdition; edition++) {
      String type = "edition" + edition;
      for (Use use : Use.values()) {
        // Later editions block on an effect's unusable result, which code cannot catch.
        if (use != Use.EFFECT_RESULT || edition == 1) {
          samples.keySet().forEach(name -> ids.add(type + " " + use + " " + name));
        }
      }
      for (Mishap mishap : Mishap.values()) {
        ids.add(type + " MISHAP " + mishap);
      }
    }
    for (int i = 0; i < exceptions().size(); i++) {
      ids.addAll(List.of("thrown ONCE " + i, "thrown REPEATABLE " + i));
    }
    return ids;
  }

  static boolean needsUpdate(String id) {
    return id.contains(Use.ASSIGN_IN_HANDLER.name()) || id.contains(Use.UPDATE_RESULT.name());
  }

  @Override
  public String run(WorkflowContext context, Object input) {
    String[] words = context.workflowId().split(" ", 3);
    String observed = "accepted";
    try {
      if (words[1].equals("MISHAP")) {
        provoke(context, Mishap.valueOf(words[2]));
      } else if ("".equals(input)) {
        use(context, Use.valueOf(words[1]), Objects.requireNonNull(samples.get(words[2])));
      }
    } catch (RuntimeException e) {
      observed = context.isStepFailure(e) + " " + Failures.describe(e);
    }
    context.replicated("observed", String.class, "").set(observed);
    return context.receive("never", String.class);
  }

  private void use(WorkflowContext context, Use use, Sample sample) {
    TypeRef<Object> type = sample.type();
    Object value = sample.value();
    switch (use) {
      case ASSIGN -> context.replicated("value", type, value).set(value);
      case ASSIGN_IN_HANDLER -> {
        var variable = context.replicated("value", type, value);
        context.onUpdate(
            "update",
            String.class,
            String.class,
            text -> {
              variable.set(value);
              return text;
            });
      }
      case UPDATE_RESULT ->
          context.onUpdate("update", TypeRef.<String>of(String.class), type, _ -> {}, _ -> value);
      case CHILD_INPUT -> context.startChild(sink(type), "child of " + context.workflowId(), value);
      case SIGNAL -> context.signal(SINK, "value", type, value);
      case CONTINUE -> context.continueAsNew(value);
      case COMPUTE -> context.compute("value", type, () -> value);
      case EFFECT_RESULT ->
          context.sideEffect("value", type, _ -> value).withTimeout(STEP_TIMEOUT).call();
      case BRANCH_RESULT -> context.all(List.<Callable<Object>>of(() -> value));
    }
  }

  private void provoke(WorkflowContext context, Mishap mishap) {
    var sink = sink(TypeRef.of(Object.class));
    String child = "child of " + context.workflowId();
    Duration timeout = Duration.ofSeconds(5);
    var failing =
        context
            .sideEffect("call", String.class, _ -> fail())
            .withTimeout(STEP_TIMEOUT)
            .withRetry(RetryPolicy.NONE);
    switch (mishap) {
      case EMPTY_NAME -> context.receive("", String.class);
      case BROKEN_NAME -> context.receive("\ud800", String.class);
      case EMPTY_ID -> context.startChild(sink, "", "");
      case ID_IN_USE -> context.startChild(sink, SINK, "").result();
      case ID_REUSED -> List.of("a", "b").forEach(input -> context.startChild(sink, child, input));
      case UNKNOWN_TARGET -> context.signal("nobody", "value", "");
      case CANCEL_UNKNOWN -> context.cancel("nobody", "stop");
      case CHILD_FAILS -> context.startChild(sink, child, "fail").result();
      case CHILD_CANCELLED -> {
        var started = context.startChild(sink, child, "");
        context.cancel(child, "stop");
        started.result();
      }
      case RETRIES_END ->
          failing
              .withRetry(RetryPolicy.exponential(9, Duration.ofSeconds(1)))
              .withTotalTimeout(timeout)
              .call();
      case NO_WORKER ->
          context
              .task(TaskType.of("task", String.class, String.class), "")
              .withRetry(RetryPolicy.NONE)
              .withTotalTimeout(timeout)
              .call();
      case OUTCOME_UNKNOWN ->
          context
              .sideEffect(
                  "once",
                  String.class,
                  _ -> {
                    throw new TimeoutException();
                  })
              .withTimeout(STEP_TIMEOUT)
              .withDelivery(Delivery.AT_MOST_ONCE)
              .call();
      case ALL_BRANCHES_FAIL ->
          context.any(List.<Callable<String>>of(UnhappyPaths::fail, UnhappyPaths::fail));
      case COMPENSATION_FAILS ->
          context.saga(saga -> {
            saga.compensateWith(failing::call);
            return fail();
          });
      case COMPUTE_FAILS -> context.compute("value", String.class, UnhappyPaths::fail);
      case CONTINUE_IN_BRANCH ->
          context.all(List.<Callable<String>>of(() -> context.continueAsNew("")));
    }
  }

  private static String fail() {
    throw new IllegalStateException("HTTP 503", new ConnectException("refused"));
  }

  private WorkflowType<Object, String> sink(TypeRef<Object> inputType) {
    return inEdition(
        2, WorkflowType.of(SINK, 1, inputType, TypeRef.<String>of(String.class), new Sink()));
  }

  private record Sink() implements WorkflowCode<Object, String> {
    @Override
    public String run(WorkflowContext context, Object input) {
      if ("fail".equals(input)) {
        return fail();
      }
      while (true) {
        context.receive("value", Object.class);
      }
    }
  }
}
