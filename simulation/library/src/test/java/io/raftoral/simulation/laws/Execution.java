package io.raftoral.simulation.laws;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.simulation.junit.ClusterStepper;
import io.raftoral.simulation.junit.ClusterStepper.Position;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.simulation.laws.Program.Topology;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One execution of a program on a fresh cluster, and everything that was observed in it. */
final class Execution {
  static final String MAIN = "main";
  static final String REFUSED = "refused";

  /** What can happen to a run. */
  enum Event {
    SIGNAL,
    THREE_SIGNALS,
    SIGNAL_WITH_START,
    /** A signal that has no handler. */
    LETTER,
    UPDATE,
    /** A value that the update's validator rejects, sent as an update and as a signal. */
    INVALID_UPDATE,
    QUERY,
    CANCEL,
    TIMEOUT,
    TERMINATE,
    CALL_FAILURE,
    FAILOVER,
    COLD_RESTART,
    SLEEP,
    DEPLOY,
    /**
     * Kills the owner, restarts it with the next build, and then deploys that to the other nodes.
     */
    KILL_AND_DEPLOY,
    /** Once the run has ended, calls stop failing, and it is restarted at the suggested point. */
    RESTART
  }

  record Injection(Event event, Position position) {
    @Override
    public String toString() {
      return event + " at " + position;
    }
  }

  record Span(long fromMs, long toMs) {}

  /** A fact that the code recorded in its journal. */
  record Note(String kind, String tag, String detail) {}

  /** A run of the main workflow or of a child. */
  record Run(
      RunDescription description, List<HistoryEntry> journal, List<Note> notes, Reports reports) {
    String id() {
      return description.summary().workflowId();
    }

    long number() {
      return description.summary().run();
    }

    RunStatus status() {
      return description.summary().status();
    }

    List<Note> notes(String... kinds) {
      return notes.stream().filter(note -> List.of(kinds).contains(note.kind)).toList();
    }

    boolean noted(String kind, String tag) {
      return notes.stream().anyMatch(note -> note.kind.equals(kind) && note.tag.equals(tag));
    }
  }

  final List<Ledger.Call> calls;
  final List<Event> events = new ArrayList<>();
  final List<String> acknowledged = new ArrayList<>();
  final List<String> refused = new ArrayList<>();
  final Map<String, Answer> updateResults = new LinkedHashMap<>();
  List<Injection> injections = List.of();
  List<Run> runs = List.of();
  List<Run> runsBeforeDeployment = List.of();

  /** The positions after the last injection. */
  List<Position> positions = List.of();

  /** The run that was restarted; 0 if none was, or no point was clearly safe. */
  long restartedRun;

  long cancelledAtMs = Long.MAX_VALUE;
  long killedAtMs = Long.MAX_VALUE;
  int callsBeforeKill;
  Span lastInjection = new Span(0, 0);
  String finalQuery = "";

  /** Called in {@link Event#KILL_AND_DEPLOY}, while the owner is down. */
  Runnable onKill = () -> {};

  /** What stopped the simulation: a divergence, a run that never ends, or a broken invariant. */
  @Nullable Throwable error;

  private final Program program;
  private final Ledger ledger;
  private final WorkflowType<?, ?> nextBuild;
  private final VirtualCluster cluster;
  private final ClusterStepper stepper;
  private final RaftoralClient client;

  Execution(
      Program program,
      Ledger ledger,
      WorkflowType<?, ?> build,
      WorkflowType<?, ?> nextBuild,
      long seed) {
    this.program = program;
    this.ledger = ledger;
    this.nextBuild = nextBuild;
    SimulatedCluster.Builder builder =
        VirtualCluster.of(program.topology() == Topology.ONE_NODE ? 1 : 3)
            .owners(program.topology() == Topology.THREE_OWNERS ? Owners.EVERY_NODE : Owners.LEADER)
            .seed(seed)
            .register(build);
    if (program.has(Construct.TASK)) {
      builder.worker(
          worker -> worker.handle(Ledger.TASK, (tag, effect) -> ledger.call(effect, tag, "", 0)));
    }
    cluster = builder.open();
    cluster.allowHandlerFailures(MAIN);
    stepper = new ClusterStepper(cluster);
    client = cluster.client();
    calls = ledger.startRecording(this::nowMs);
  }

  /** Runs the program to its end, with events at positions of an identical execution. */
  Execution run(List<Injection> planned) {
    injections = planned;
    StartOptions options = StartOptions.DEFAULT;
    for (Injection injection : planned) {
      if (injection.event == Event.TIMEOUT) {
        options =
            options.withTimeout(
                Duration.ofMillis(Math.max(1, injection.position.wallMs() - nowMs())));
      }
    }
    try {
      if (program.start() == Program.Start.WITH_SIGNAL) {
        signalWithStart(options);
      } else {
        start(options);
      }
      for (Injection injection : planned) {
        if (injection.event != Event.TIMEOUT && injection.event != Event.RESTART) {
          stepper.advanceTo(injection.position);
        }
        long beganMs = nowMs();
        inject(injection.event);
        lastInjection = new Span(beganMs, nowMs());
      }
      positions =
          stepper.advanceUntil(
              () -> client.stream(RunFilter.ALL).allMatch(run -> run.status().ended()));
      runs = readRuns();
      finalQuery = query();
      acknowledged.stream().filter(id -> id.contains("update")).forEach(this::readUpdateResult);
      cluster.close();
    } catch (AssertionError | RuntimeException stopped) {
      error = stopped;
      try {
        runs = readRuns();
      } catch (AssertionError | RuntimeException unreadable) {
        stopped.addSuppressed(unreadable);
      }
    }
    return this;
  }

  private void inject(Event event) {
    events.add(event);
    switch (event) {
      case SIGNAL -> send("message", "message", false);
      case THREE_SIGNALS -> {
        for (int i = 0; i < 3; i++) {
          send("message", "message", false);
        }
      }
      case SIGNAL_WITH_START -> signalWithStart(StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED));
      case LETTER -> send("letter", "letter", false);
      case UPDATE -> send("update", "update", true);
      case INVALID_UPDATE -> {
        send("update", "invalid-signal", false);
        send("update", "invalid-update", true);
      }
      case QUERY -> query();
      case CANCEL -> {
        if (isAccepted(() -> client.cancel(MAIN, "by the test"))) {
          cancelledAtMs = Math.min(cancelledAtMs, nowMs());
        }
      }
      case TIMEOUT -> {} // a start option
      case TERMINATE -> isAccepted(() -> client.terminate(MAIN, "by the test"));
      case CALL_FAILURE -> ledger.failNextCall();
      case FAILOVER -> stepper.failOver(MAIN);
      case COLD_RESTART -> cluster.restartAll();
      case SLEEP -> stepper.advanceSlowly(Duration.ofSeconds(21));
      case DEPLOY -> {
        if (runsBeforeDeployment.isEmpty()) {
          runsBeforeDeployment = readRuns();
        }
        cluster.deploy(nextBuild);
      }
      case KILL_AND_DEPLOY -> killAndDeploy();
      case RESTART -> restart();
    }
  }

  private void killAndDeploy() {
    String owner = cluster.killOwner(MAIN);
    killedAtMs = nowMs();
    callsBeforeKill = calls.size();
    onKill.run();
    cluster.deployTo(
        Stream.concat(Stream.of(owner), cluster.nodes().stream()).distinct().toList(), nextBuild);
  }

  private void restart() {
    var _ = stepper.advanceUntil(() -> client.describe(MAIN).summary().status().ended());
    long source = client.describe(MAIN).summary().run();
    if (client.restartPlan(MAIN, source).warning().isEmpty()) {
      ledger.stopFailing();
      client.restart(MAIN, client.restartPoint(MAIN));
      restartedRun = source;
    }
  }

  private void start(StartOptions options) {
    client.start("generated", MAIN, "\"run0\"", options);
  }

  private void signalWithStart(StartOptions options) {
    String id = nextId("message");
    boolean accepted = isAccepted(() -> start(options.withSignal("message", id).withRequestId(id)));
    (accepted ? acknowledged : refused).add(id);
  }

  private void send(String name, String prefix, boolean update) {
    String id = nextId(prefix);
    Request request = new Request.Signal(MAIN, id, name, ('"' + id + '"').getBytes(UTF_8), update);
    (isAccepted(() -> stepper.send(request)) ? acknowledged : refused).add(id);
  }

  private String nextId(String prefix) {
    return prefix + (acknowledged.size() + refused.size());
  }

  private static boolean isAccepted(Runnable request) {
    try {
      request.run();
      return true;
    } catch (RefusedException refusal) {
      return switch (refusal.code()) {
        case RUN_ENDED, BAD_REQUEST -> false;
        default -> throw refusal;
      };
    }
  }

  private String query() {
    try {
      return client.query(MAIN, "status", "null");
    } catch (RefusedException refusal) {
      return REFUSED + ": " + refusal.getMessage();
    }
  }

  private void readUpdateResult(String id) {
    isAccepted(() -> updateResults.put(id, stepper.send(new Request.AwaitUpdate(MAIN, id))));
  }

  private long nowMs() {
    return cluster.now().toEpochMilli();
  }

  private List<Run> readRuns() {
    return client.stream(RunFilter.ALL).map(this::readRun).toList();
  }

  private Run readRun(RunSummary run) {
    List<HistoryEntry> journal = client.history(run.workflowId(), run.run()).toList();
    List<Note> notes =
        journal.stream()
            .filter(entry -> entry.name().equals("note"))
            .map(entry -> entry.value().substring(1, entry.value().length() - 1).split(" ", 3))
            .map(words -> new Note(words[0], words[1], words.length > 2 ? words[2] : ""))
            .toList();
    return new Run(
        client.describe(run.workflowId(), run.run()), journal, notes, Reports.of(client, run));
  }

  /** Returns what a user can observe, apart from repeated executions and added steps. */
  String outcome() {
    return runs.stream()
            .map(run ->
                run.id()
                    + " "
                    + run.status()
                    + " "
                    + run.description.result()
                    + " "
                    + run.description.failureType())
            .sorted()
            .toList()
        + " "
        + calls.stream()
            .filter(call -> !call.tag().contains("/added"))
            .map(call -> call.tag() + "(" + call.argument() + ")")
            .distinct()
            .toList()
        + " "
        + finalQuery;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(injections + ", acknowledged " + acknowledged + "\n");
    for (Run run : runs) {
      text.append("%s #%d %s %s\n".formatted(run.id(), run.number(), run.status(), run.reports));
      run.journal.forEach(entry -> text.append(entry.text().indent(2)));
    }
    return text + "calls: " + calls.stream().map(Ledger.Call::tag).toList();
  }
}
