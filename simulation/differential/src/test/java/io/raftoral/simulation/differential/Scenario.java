package io.raftoral.simulation.differential;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A test case that runs on both Temporal and Raftoral: the code of each workflow, by workflow ID,
 * and a sequence of client requests. Built by chaining calls.
 */
final class Scenario {
  static final String MAIN = "main";

  /**
   * Results for a scenario in which the engines differ on purpose. {@code topic} is its row in the
   * manual.
   */
  record Difference(String topic, String temporal, String raftoral) {}

  private final String name;
  private final Map<String, Flow.Program> programs = new LinkedHashMap<>();

  /** The client's steps, in order. Each returns the response that the client observed, or null. */
  private final List<Function<Engine, @Nullable String>> steps = new ArrayList<>();

  private @Nullable Class<?> annotated;
  private @Nullable Difference difference;
  private boolean generated;

  private Scenario(String name, Flow.Program main) {
    this.name = name;
    programs.put(MAIN, main);
  }

  /** Creates a scenario whose first step starts the main workflow. */
  static Scenario started(String name, Flow.Program main) {
    return unstarted(name, main).start(MAIN);
  }

  static Scenario unstarted(String name, Flow.Program main) {
    return new Scenario(name, main);
  }

  /** Defines the code of another workflow, such as a child, without starting it. */
  Scenario with(String id, Flow.Program program) {
    programs.put(id, program);
    return this;
  }

  /** Lets Raftoral execute an equivalent annotated class as the main workflow. */
  Scenario annotatedAs(Class<?> workflow) {
    annotated = workflow;
    return this;
  }

  /** Declares an intended difference, with each engine's result in the format of {@link #run}. */
  Scenario differs(String topic, String temporal, String raftoral) {
    difference = new Difference(topic, temporal, raftoral);
    return this;
  }

  /** Ignores the order of calls, since branches clean up in parallel. */
  Scenario generated() {
    generated = true;
    return this;
  }

  Scenario start(String id) {
    return send(engine -> engine.start(id));
  }

  /** Advances time. The extra minutes keep requests from racing with the workflows' timers. */
  Scenario hours(int hours) {
    return send(engine -> engine.advance(Duration.ofHours(hours).plusMinutes(5)));
  }

  Scenario signal(String signal, String value) {
    return send(engine -> engine.signal(signal, value));
  }

  Scenario signalWithStart(String signal, String value) {
    return send(engine -> engine.signalWithStart(signal, value));
  }

  Scenario update(String update, String value) {
    return observe(engine -> engine.update(update, value));
  }

  Scenario updateWithStart(String update, String value) {
    return observe(engine -> engine.updateWithStart(update, value));
  }

  Scenario query() {
    return observe(Engine::query);
  }

  Scenario cancel(String id) {
    return send(engine -> engine.cancel(id));
  }

  Scenario terminate(String id) {
    return send(engine -> engine.terminate(id));
  }

  private Scenario send(Consumer<Engine> request) {
    return observe(engine -> {
      request.accept(engine);
      return null;
    });
  }

  private Scenario observe(Function<Engine, @Nullable String> request) {
    steps.add(request);
    return this;
  }

  Flow.Program program(String id) {
    return Objects.requireNonNull(programs.get(id), id);
  }

  @Nullable Class<?> annotated() {
    return annotated;
  }

  @Nullable Difference difference() {
    return difference;
  }

  /** Returns the client's responses, the external calls in order, and each workflow's outcome. */
  String run(BiFunction<Scenario, ExternalService, Engine> factory) {
    ExternalService service = new ExternalService();
    try (Engine engine = factory.apply(this, service)) {
      List<String> responses = new ArrayList<>();
      for (Function<Engine, @Nullable String> step : steps) {
        String response = responseOf(engine, step);
        if (response != null) {
          responses.add(response);
        }
      }
      engine.advance(Duration.ofDays(30));
      List<String> outcomes =
          programs.keySet().stream()
              .map(id -> id + "=" + responseOf(engine, _ -> engine.result(id)))
              .toList();
      List<String> calls = generated ? service.calls().stream().sorted().toList() : service.calls();
      return responses + " " + calls + " " + outcomes;
    }
  }

  private static @Nullable String responseOf(
      Engine engine, Function<Engine, @Nullable String> request) {
    try {
      return request.apply(engine);
    } catch (RuntimeException thrown) {
      return engine.classify(thrown);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
