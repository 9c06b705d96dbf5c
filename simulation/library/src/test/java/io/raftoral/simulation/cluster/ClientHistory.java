package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.cluster.ClientModel.Await;
import io.raftoral.simulation.cluster.ClientModel.Call;
import io.raftoral.simulation.cluster.ClientModel.Complete;
import io.raftoral.simulation.cluster.ClientModel.Delete;
import io.raftoral.simulation.cluster.ClientModel.Pause;
import io.raftoral.simulation.cluster.ClientModel.Restart;
import io.raftoral.simulation.cluster.ClientModel.Signal;
import io.raftoral.simulation.cluster.ClientModel.Start;
import io.raftoral.simulation.cluster.ClientModel.Stop;
import io.raftoral.simulation.cluster.ClientModel.Update;
import io.raftoral.simulation.linearizability.LinearizabilityChecker;
import io.raftoral.simulation.linearizability.LinearizabilityChecker.CheckResult;
import io.raftoral.simulation.linearizability.Model.Operation;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.wire.CompletionToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Makes generated calls to one workflow ID, and checks them against the {@link ClientModel}. */
final class ClientHistory {
  enum Kind {
    SIGNAL,
    LAST_SIGNAL,
    START,
    REDELIVERY,
    SAME_REQUEST_ID,
    OLD_REQUEST_ID,
    RESTART,
    AWAIT_LATEST,
    AWAIT_STARTED,
    UPDATE,
    STOP,
    COMPLETE,
    DELETE
  }

  /** A call whose arguments {@code choice} selects from the history so far. */
  record Action(Kind kind, int choice) {}

  /** An update's value. Swapping its parts keeps all JSON tokens. */
  record Transfer(String from, String to) {
    static Transfer of(String value) {
      int split = value.startsWith("+") ? 1 : value.length() - 1;
      return new Transfer(value.substring(0, split), value.substring(split));
    }
  }

  /** Receives the completion token of each run. */
  static final class Tokens {
    private final Map<Long, String> byRun = new ConcurrentHashMap<>();

    String publish(String token) {
      var id = CompletionToken.idOf(CompletionToken.parse(token).signal());
      byRun.put(CompletionToken.runOf(Objects.requireNonNull(id)), token);
      return token;
    }
  }

  private final String id;
  private final Tokens tokens;
  private final List<Call> sent = new ArrayList<>();
  private final Set<Long> startedRuns = new ConcurrentSkipListSet<>();
  private final List<Operation<Call, String>> operations = new CopyOnWriteArrayList<>();
  private final AtomicLong clock = new AtomicLong();

  ClientHistory(String id, Tokens tokens) {
    this.id = id;
    this.tokens = tokens;
  }

  /** A workflow that appends its messages to its input, until one tells it how to end. */
  static WorkflowType<String, String> type(Tokens tokens) {
    return WorkflowType.of(
        "ledger", 1, String.class, String.class, (context, in) -> run(context, in, tokens));
  }

  private static String run(WorkflowContext context, String input, Tokens tokens) {
    String token = context.completion("reply", String.class).token();
    context
        .sideEffect("publish", String.class, _ -> tokens.publish(token))
        .withTimeout(Duration.ofHours(1))
        .call();
    context.onUpdate(
        "echo",
        Transfer.class,
        String.class,
        (Transfer value) -> input.charAt(0) + value.from() + value.to());
    StringBuilder ledger = new StringBuilder(input);
    while (true) {
      String message = context.receive("message", String.class);
      switch (message) {
        case "end" -> {
          return ledger.toString();
        }
        case "continue" -> {
          return context.continueAsNew(ledger.toString());
        }
        case "fail" -> throw new IllegalStateException(ledger.toString());
        default -> ledger.append(message);
      }
    }
  }

  Call callFor(Action action) {
    int choice = action.choice;
    String requestId = "r" + sent.size();
    String value = "+" + sent.size();
    long run = startedRuns.isEmpty() ? 0 : pick(List.copyOf(startedRuns), choice);
    Call call =
        switch (sent.isEmpty() ? Kind.START : action.kind) {
          case SIGNAL -> new Signal(requestId, value);
          case LAST_SIGNAL ->
              new Signal(requestId, pick(List.of("end", "fail", "continue"), choice));
          case START ->
              choice % 11 == 10
                  ? new Start("", IdReuse.NEVER, "x", "")
                  : new Start(
                      requestId,
                      choice % 2 == 0 ? IdReuse.IF_ENDED : pick(List.of(IdReuse.values()), choice),
                      choice % 7 < 5 ? "x" : "y",
                      pick(List.of(value, value, value, "", "end"), choice));
          case REDELIVERY -> choice % 4 == 3 ? sent.getLast() : pick(sent, choice / 4);
          case SAME_REQUEST_ID ->
              new Signal(
                  sent.getLast() instanceof Signal last ? last.requestId() : requestId, value);
          case OLD_REQUEST_ID -> withOldRequestId(choice, new Update(requestId, value));
          case RESTART -> new Restart(requestId, pick(List.of(0, 3, 0, 4, 1, 3, 5), choice));
          case AWAIT_LATEST -> new Await(0);
          case AWAIT_STARTED -> new Await(run);
          case UPDATE -> new Update(requestId, value);
          case STOP -> new Stop(requestId, choice % 2 == 1);
          case COMPLETE ->
              tokens.byRun.containsKey(run) ? new Complete(run, value) : new Await(run);
          case DELETE -> run == 0 ? new Await(0) : new Delete(run);
        };
    if (!(call instanceof Await)) {
      sent.add(call);
    }
    return call;
  }

  /** Returns a different message with the request ID of an earlier one, if there is any. */
  private Call withOldRequestId(int choice, Update fresh) {
    List<Call> messages =
        sent.stream()
            .filter(
                each -> each instanceof Update || each instanceof Signal || each instanceof Start)
            .toList();
    return switch (messages.isEmpty() ? fresh : pick(messages, choice)) {
      case Update(String requestId, String value) ->
          new Update(requestId, Transfer.of(value).to() + Transfer.of(value).from());
      case Signal signal -> new Signal(signal.requestId(), fresh.value());
      case Start(String requestId, IdReuse reuse, String input, _) when !requestId.isEmpty() ->
          new Start(requestId, reuse, input, fresh.value());
      default -> fresh;
    };
  }

  private static <T> T pick(List<T> options, int choice) {
    return options.get(choice % options.size());
  }

  /** Records the invocation of a call, and returns the consumer of its response. */
  Consumer<@Nullable String> invoke(int caller, Call call) {
    long invoked = tick();
    return response -> {
      if (response != null || !(call instanceof Await)) {
        operations.add(new Operation<>(caller, call, response, invoked, tick()));
      }
    };
  }

  private long tick() {
    return clock.addAndGet(1_000_000);
  }

  /** Returns the response in the model's terms, or null if the outcome is unknown. */
  @Nullable String perform(RaftoralClient client, Call call, Duration wait) {
    try {
      return send(client, call, wait);
    } catch (WorkflowFailedException failed) {
      return failed.status()
          + (failed.status() == RunStatus.FAILED ? " " + failed.failureMessage() : "");
    } catch (RefusedException refused) {
      return refused.retryable() && refused.code() != RefusedException.Code.OVERLOADED
          ? null
          : refused.code().name();
    } catch (RequestOutcomeUnknownException unknown) {
      return null;
    }
  }

  private String send(RaftoralClient client, Call call, Duration wait) {
    switch (call) {
      case Start(String requestId, IdReuse reuse, String input, String message) -> {
        StartOptions options = StartOptions.DEFAULT.withIdReuse(reuse);
        options = requestId.isEmpty() ? options : options.withRequestId(requestId);
        options = message.isEmpty() ? options : options.withSignal("message", message);
        long run = client.start("ledger", id, '"' + input + '"', options).startedRun();
        startedRuns.add(run);
        return "run " + run;
      }
      case Await(long run) -> {
        return "COMPLETED "
            + ((ProtocolClient) client).<String>handleOf(id, run, String.class).result(wait);
      }
      case Update(String requestId, String value) -> {
        return client.handle(id).update("echo", requestId, String.class, Transfer.of(value));
      }
      case Signal(String requestId, String message) ->
          client.handle(id).signal("message", requestId, message);
      case Stop stop when stop.terminate() -> client.terminate(id, "stop", stop.requestId());
      case Stop stop -> client.cancel(id, "stop", stop.requestId());
      case Restart(String requestId, int position) -> client.restart(id, position, requestId);
      case Complete(long run, String value) ->
          client.complete(Objects.requireNonNull(tokens.byRun.get(run)), value);
      case Delete(long run) -> client.delete(id, run);
      case Pause _ -> throw new IllegalArgumentException("a client cannot make time pass");
    }
    return ClientModel.OK;
  }

  /** Ends the workflow, reads the result of every handle, and checks the whole history. */
  void finishAndCheck(RaftoralClient client) {
    List<Call> calls = new ArrayList<>(List.of(new Signal("last", "end"), new Await(0)));
    startedRuns.forEach(run -> calls.add(new Await(run)));
    for (Call call : calls) {
      Consumer<@Nullable String> onResponse = invoke(0, call);
      // Ask only once: a second request would hide a wait that is never woken.
      String response = perform(client, call, Duration.ofMinutes(1));
      onResponse.accept(Objects.requireNonNullElse(response, "no response"));
    }
    LinearizabilityChecker checker = new LinearizabilityChecker(100_000);
    List<String> responses =
        operations.stream().map(each -> String.valueOf(each.output())).toList();
    CheckResult result = checker.check(new ClientModel(sent, responses), operations);
    if (result.verdict() != CheckResult.Verdict.LINEARIZABLE) {
      // Forgotten requests may be redelivered in another order, so only a full search can refute.
      result = checker.check(new ClientModel(List.of(), List.of()), operations);
    }
    assertThat(result.verdict())
        .as("%s", result.explained())
        .isEqualTo(CheckResult.Verdict.LINEARIZABLE);
  }
}
