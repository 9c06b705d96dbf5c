package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.cluster.ClientHistory.Action;
import io.raftoral.simulation.cluster.ClientHistory.Kind;
import io.raftoral.simulation.cluster.ClientModel.Await;
import io.raftoral.simulation.cluster.ClientModel.Call;
import io.raftoral.simulation.cluster.ClientModel.Pause;
import io.raftoral.simulation.cluster.ClientModel.Restart;
import io.raftoral.simulation.cluster.ClientModel.Signal;
import io.raftoral.simulation.cluster.ClientModel.Start;
import io.raftoral.simulation.cluster.ClientModel.State;
import io.raftoral.simulation.cluster.ClientModel.Stop;
import io.raftoral.simulation.cluster.ClientModel.Update;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;
import net.jqwik.api.sessions.JqwikSession;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Concurrent and repeated calls to one workflow ID are linearizable. {@code -Dhistories} sets the
 * number of histories, and {@code -Dhistories.seed} the seed of the first.
 */
class ClientModelTest {
  private static final long FIRST_SEED = Long.getLong("histories.seed", 1);
  private static final int HISTORIES = Integer.getInteger("histories", 24);
  private static final Duration RETENTION = Duration.ofDays(1);

  /** What the simulator does before a round or, for a crash, during it. */
  private enum Event {
    NONE,
    PAUSE,
    EXPIRY,
    PARTITION,
    CRASH
  }

  /** Concurrent calls. */
  private record Round(Event event, List<Action> actions) {}

  private static Arbitrary<List<Round>> rounds() {
    Arbitrary<Kind> kinds =
        Arbitraries.oneOf(
            Arbitraries.of(Kind.class),
            Arbitraries.of(Kind.START, Kind.REDELIVERY, Kind.SIGNAL, Kind.RESTART));
    Arbitrary<Integer> choices =
        Arbitraries.integers().between(0, 9_999).withDistribution(RandomDistribution.uniform());
    Arbitrary<Event> events =
        Arbitraries.frequency(
            Tuple.of(40, Event.NONE),
            Tuple.of(6, Event.PAUSE),
            Tuple.of(1, Event.EXPIRY),
            Tuple.of(2, Event.PARTITION),
            Tuple.of(1, Event.CRASH));
    Arbitrary<Action> actions = Combinators.combine(kinds, choices).as(Action::new);
    return Combinators.combine(events, actions.list().ofMinSize(1).ofMaxSize(4))
        .as(Round::new)
        .list()
        .ofSize(10);
  }

  private static List<Round> roundsOf(long seed) {
    List<Round> rounds = new ArrayList<>();
    JqwikSession.run(() -> rounds.addAll(rounds().generator(1).next(new Random(seed)).value()));
    return rounds;
  }

  private interface Driver {
    void run(long seed, List<Round> rounds) throws Exception;
  }

  private static void forEachHistory(Driver driver) {
    SoftAssertions all = new SoftAssertions();
    for (long seed : LongStream.range(FIRST_SEED, FIRST_SEED + HISTORIES).toArray()) {
      try {
        driver.run(seed, roundsOf(seed));
      } catch (Exception | AssertionError failure) {
        all.fail("seed " + seed + ": " + failure, failure);
      }
    }
    all.assertAll();
  }

  @Test
  @Tag("long")
  void historiesOfASimulatedClusterAreLinearizable() {
    forEachHistory((seed, rounds) -> new Simulation(seed).run(rounds));
  }

  /** In this history, a restarted run answers an update that its source has received. */
  @Test
  void aRestartedRunRefusesAnotherUpdateWithAKnownRequestId() {
    new Simulation(208230061).run(roundsOf(208230061));
  }

  @Test
  @Tag("long")
  void historiesOfRealThreadsAreLinearizable(@TempDir Path directory) {
    ClientHistory.Tokens tokens = new ClientHistory.Tokens();
    try (ExecutorService threads = Executors.newCachedThreadPool();
        RaftoralNode node =
            Raftoral.node("n1")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(directory)
                .register(ClientHistory.type(tokens))
                .start()) {
      forEachHistory((seed, rounds) -> {
        ClientHistory history = new ClientHistory("w" + seed, tokens);
        for (Round round : rounds) {
          List<Callable<Object>> callers = new ArrayList<>();
          for (Action action : round.actions) {
            Call call = history.callFor(action);
            int caller = callers.size();
            callers.add(
                Executors.callable(() ->
                    history
                        .invoke(caller, call)
                        .accept(history.perform(node.client(), call, Duration.ofMillis(5)))));
          }
          for (Future<Object> caller : threads.invokeAll(callers)) {
            caller.get();
          }
        }
        history.finishAndCheck(node.client());
      });
    }
  }

  @Test
  @Tag("long")
  void aRestartedParentGetsOnlyItsOwnChild() {
    ParentHistory.Action[] actions = ParentHistory.Action.values();
    for (long seed = FIRST_SEED; seed < FIRST_SEED + HISTORIES / 2; seed++) {
      ParentHistory history = new ParentHistory(seed);
      // Most histories should get far, so every third call advances the parent.
      new Random(seed)
          .ints(40, -2, actions.length)
          .forEach(choice -> history.perform(actions[Math.max(0, choice)]));
    }
  }

  /** Random histories rarely get this far. The model must allow only these last responses. */
  @ParameterizedTest
  @CsvSource({
    "start +a pause end start +b, ID_IN_USE",
    "start +a pause end start cancel, ID_IN_USE",
    "start +a pause end start update, ID_IN_USE",
    "start +a pause end start +a end await, COMPLETED x",
    "start +a end start week +b, ok",
    "start +a end start pause end start +b, ID_IN_USE",
    "start +a pause restart +b, ID_IN_USE",
    "start +a pause restart end start +b, ID_IN_USE",
    "start +a end start week +b pause end start +a, ID_IN_USE",
    "start transfer pause end start swapped, ID_IN_USE",
    "start transfer swapped, ID_IN_USE",
    "start +a pause continue pause restart pause continue pause +b, ID_IN_USE",
    "start +a pause restart continue +b, ID_IN_USE",
    "start +a continue continue continue pause +a end await, COMPLETED x+a",
    "start +a continue continue continue week +b, ok|ID_IN_USE",
    "start +a startWithOther, ID_IN_USE",
    "start +a end startWithOther, ID_IN_USE"
  })
  void aRequestIdIsTakenForSevenDays(String script, String allowed) {
    List<Call> calls = new ArrayList<>();
    for (String word : script.split(" ", -1)) {
      calls.add(callFor(word, "r" + calls.size()));
    }
    ClientModel model = new ClientModel(List.of(), List.of());
    Set<State> states = model.initial();
    for (int i = 0; i < calls.size() - 1; i++) {
      Call call = calls.get(i);
      String response =
          switch (call) {
            case Start _ -> "run " + (i + 1);
            case Update update -> "x" + update.value();
            default -> "ok";
          };
      states = model.step(states, call, response).orElseThrow();
    }
    Set<State> before = states;

    assertThat(
            Stream.of(
                "ok", "ID_IN_USE", "xu", "x1+", "COMPLETED x", "COMPLETED x+a", "COMPLETED x+c"))
        .filteredOn(response -> model.step(before, calls.getLast(), response).isPresent())
        .containsExactly(allowed.split("\\|"));
    new Simulation(1).runInOrder(calls);
  }

  private static Call callFor(String word, String unusedId) {
    return switch (word) {
      case "start" -> new Start(unusedId, IdReuse.IF_ENDED, "x", "");
      case "end", "continue" -> new Signal(unusedId, word);
      case "restart" -> new Restart(unusedId, 0);
      case "pause" -> new Pause(false);
      case "week" -> new Pause(true);
      case "startWithOther" -> new Start("shared", IdReuse.IF_ENDED, "x", "+b");
      case "await" -> new Await(0);
      case "cancel" -> new Stop("shared", false);
      case "update" -> new Update("shared", "u");
      case "transfer" -> new Update("shared", "+1");
      case "swapped" -> new Update("shared", "1+");
      default -> new Signal("shared", word);
    };
  }

  private static final class Simulation {
    private final ClientHistory.Tokens tokens = new ClientHistory.Tokens();
    private final ClientHistory history = new ClientHistory("w", tokens);
    private final RestorableCluster cluster;
    private final Random random;

    /** The node that is cut off, or 0. */
    private int isolated;

    Simulation(long seed) {
      random = new Random(seed);
      cluster = new RestorableCluster(seed, seed % 2 == 1, ClientHistory.type(tokens));
      cluster.settings =
          (_, config) ->
              config
                  .withRetentionMs(RETENTION.toMillis())
                  .withLimits(config.limits().withMaxOpenRuns(seed % 8 == 0 ? 1 : 100));
      cluster.start().disableInstantRouting();
    }

    void run(List<Round> rounds) {
      for (Round round : rounds) {
        switch (round.event) {
          case PAUSE, EXPIRY -> pause(round.event == Event.EXPIRY);
          case PARTITION -> isolate(1 + random.nextInt(3));
          case CRASH -> isolate(0);
          case NONE -> {}
        }
        call(round);
      }
      isolate(0);
      // Outlasts the apply stalls that the simulator injects.
      cluster.requestTimeoutMs = 60_000;
      history.finishAndCheck(cluster.client);
    }

    void runInOrder(List<Call> calls) {
      cluster.requestTimeoutMs = 60_000;
      for (Call call : calls) {
        if (call instanceof Pause pause) {
          pause(pause.exceedsRetention());
        } else {
          history
              .invoke(0, call)
              .accept(history.perform(cluster.client, call, Duration.ofMinutes(1)));
          cluster.run(200);
        }
      }
      history.finishAndCheck(cluster.client);
    }

    private void pause(boolean expires) {
      cluster.run(200);
      cluster.skip(expires ? Duration.ofDays(7) : Duration.ofMinutes(15));
      if (expires) {
        // A run that was kept for a later one is deleted in a second pass.
        cluster.skip(RETENTION);
      }
      history.invoke(0, new Pause(expires)).accept(ClientModel.OK);
    }

    private void isolate(int node) {
      if (node != isolated) {
        isolated = node;
        cluster.control.restoreLinks();
        for (int other = 1; other <= 3 && node != 0; other++) {
          cluster.control.cut(node, other, other != node);
          cluster.control.cut(other, node, other != node);
        }
        cluster.run(2_000);
      }
    }

    private void call(Round round) {
      List<Caller> callers = new ArrayList<>();
      for (Call call : round.actions.stream().map(history::callFor).toList()) {
        int node = 1 + random.nextInt(3);
        if (isolated != 0) {
          node = call instanceof Await ? isolated : 1 + (isolated + node % 2) % 3;
        }
        callers.add(new Caller(node, call));
        cluster.run(random.nextInt(3) / 2);
        callers.removeIf(Caller::advance);
      }
      if (round.event == Event.CRASH) {
        cluster.run(random.nextInt(3));
        int leader = cluster.leader();
        cluster.control.kill(leader);
        cluster.control.restart(leader);
        cluster.disableInstantRouting();
        callers.stream().filter(each -> each.node == leader).forEach(Caller::disconnect);
      }
      while (!callers.isEmpty()) {
        cluster.run(1);
        callers.removeIf(Caller::advance);
      }
      cluster.run(round.event == Event.CRASH ? 2_000 : 10L * random.nextInt(2));
    }

    /**
     * Runs a blocking client call without a thread: the call is abandoned where it would block, and
     * is replayed with the responses so far when the next one has arrived.
     */
    private final class Caller implements Requester {
      private final int node;
      private final Call call;
      private final Consumer<@Nullable String> onResponse;
      private final List<CompletableFuture<Answer>> responses = new ArrayList<>();
      private int replayed;

      Caller(int node, Call call) {
        this.node = node;
        this.call = call;
        onResponse = history.invoke(node, call);
      }

      /** Returns whether the call has returned. */
      boolean advance() {
        if (!responses.isEmpty() && !responses.getLast().isDone()) {
          return false;
        }
        replayed = 0;
        Duration timeout = Duration.ofHours(1);
        try {
          onResponse.accept(
              history.perform(new ProtocolClient(this, timeout, List.of(), null), call, timeout));
          return true;
        } catch (CancellationException blocked) {
          return false;
        }
      }

      void disconnect() {
        responses.getLast().complete(new Answer.Refused(Answer.Refusal.OUTCOME_UNKNOWN, "crash"));
      }

      @Override
      public Answer ask(Request request, Deadline deadline) {
        if (replayed == responses.size()) {
          responses.add(
              cluster.control.serve(node, request, false, call instanceof Await ? 50 : 3_000));
          throw new CancellationException();
        }
        Answer response = responses.get(replayed++).join();
        if (response instanceof Answer.Refused refused) {
          throw refused.refusal().toException(refused.message());
        }
        return response;
      }

      @Override
      public boolean needsCallerThread() {
        return true;
      }

      @Override
      public void close() {}
    }
  }
}
