package io.raftoral.spring.ai.process;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.agents.scripted.ScriptedRequest;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs an agent with fourteen model calls and five tool calls on three processes. During each
 * external call, the run's owner is killed before it receives the response. Only the in-flight call
 * may be repeated.
 */
@Timeout(1_800)
class KillIT {
  private static final int MODEL_CALLS = 14;
  private static final int TOOL_CALLS = 5;
  private static final Pattern QUESTION = Pattern.compile("question (\\d) about (\\S+?)\"");
  private static final Duration MAX_WAIT = Duration.ofMinutes(3);

  @TempDir private Path directory;
  private final Map<String, String> addresses =
      IntStream.rangeClosed(1, 3)
          .boxed()
          .collect(Collectors.toMap(i -> "n" + i, i -> "127.0.0.1:" + FreePorts.next()));
  private final Map<String, Process> processes = new ConcurrentHashMap<>();
  private final ScriptedProvider provider = ScriptedProvider.start(0, this::reply);
  private final Office.Server office = new Office.Server(this::recordCall);
  private final RaftoralClient client =
      RaftoralClient.connect(List.copyOf(addresses.values()), MAX_WAIT);

  /** The current run's external calls, in order. */
  private final List<String> externalCalls = Collections.synchronizedList(new ArrayList<>());

  private int runs;
  private volatile String run = "";

  /** The index of the call during which the owner is killed, not counting repetitions. */
  private volatile int killedAt = -1;

  KillIT() throws IOException {}

  @AfterEach
  void close() {
    client.close();
    processes.values().forEach(Process::destroyForcibly);
    provider.close();
    office.close();
  }

  private ScriptedReply reply(ScriptedRequest request) {
    MatchResult question =
        QUESTION
            .matcher(request.body().toString())
            .results()
            .reduce((earlier, later) -> later)
            .orElseThrow();
    String customer = question.group(2);
    boolean isNew = request.lastMessage().startsWith("question");
    recordCall("model " + question.group(1) + (isNew ? "" : ", " + request.lastMessage()));
    if (!isNew) {
      return text("so " + request.lastMessage());
    }
    return switch (question.group(1)) {
      case "2", "8" ->
          tool("orders", "{\"customer\": \"" + customer + "\"}")
              .withThinking("I need the orders of " + customer);
      // The model repeats a tool call, as real models do.
      case "4", "5" ->
          tool("refund", "{\"order\": \"o-" + customer + "\"}")
              .withThinking("They want their money back");
      case "7" ->
          tool("write", "{\"customer\": \"" + customer + "\"}").withThinking("They should know");
      default -> text("answer " + question.group(1));
    };
  }

  /**
   * Records an external call before its response is sent, and kills the owner at the chosen call.
   */
  private void recordCall(String what) {
    boolean shouldKill;
    synchronized (externalCalls) {
      boolean isNew = externalCalls.isEmpty() || !externalCalls.getLast().equals(what);
      shouldKill = isNew && withoutRepetitions(externalCalls).size() == killedAt;
      externalCalls.add(what);
    }
    if (shouldKill) {
      String owner = Objects.requireNonNull(client.describe(run).owner());
      Process process = Objects.requireNonNull(processes.get(owner));
      process.destroyForcibly();
      process.onExit().join();
      start(owner);
    }
  }

  private void start(String name) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String peers =
        addresses.entrySet().stream()
            .map(Object::toString)
            .sorted()
            .collect(Collectors.joining(","));
    try {
      ProcessBuilder node =
          new ProcessBuilder(
              java,
              "-XX:TieredStopAtLevel=1",
              "-XX:+UseSerialGC",
              "-Xmx256m",
              "--enable-native-access=ALL-UNNAMED",
              "--sun-misc-unsafe-memory-access=allow",
              "-cp",
              System.getProperty("java.class.path"),
              ClerkNode.class.getName(),
              name,
              Objects.requireNonNull(addresses.get(name)),
              peers,
              directory.resolve(name).toString(),
              provider.baseUrl(),
              office.office().url());
      File logFile = directory.resolve(name + ".log").toFile();
      processes.put(
          name,
          node.redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile))
              .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void awaitAllNodes() {
    Awaitility.await("all nodes")
        .atMost(MAX_WAIT)
        .ignoreExceptions()
        .until(() ->
            client.clusterStatus().nodes().stream().filter(NodeStatus::reachable).count()
                == addresses.size());
  }

  private String runAgent(int killAt) {
    run = "case-" + ++runs;
    killedAt = killAt;
    externalCalls.clear();
    var handle = client.start(Clerk::run, run, "ada");
    handle.signal(Clerk::approve, "o-ada");
    return handle.result(MAX_WAIT);
  }

  /** Collapses consecutive duplicates, which are repetitions of an in-flight call. */
  private static List<String> withoutRepetitions(List<String> all) {
    return IntStream.range(0, all.size())
        .filter(i -> i == 0 || !all.get(i).equals(all.get(i - 1)))
        .mapToObj(all::get)
        .toList();
  }

  @Test
  void onlyInFlightCallsAreRepeatedWhenTheOwnerIsKilled() {
    addresses.keySet().forEach(this::start);
    awaitAllNodes();
    String answer = runAgent(-1);
    List<String> callsWithoutFailures = withoutRepetitions(List.copyOf(externalCalls));
    assertThat(callsWithoutFailures.stream().filter(each -> each.startsWith("model ")))
        .hasSize(MODEL_CALLS);
    assertThat(callsWithoutFailures).hasSize(MODEL_CALLS + TOOL_CALLS);
    int singleRepeatCount = 0;
    for (int i = 0; i < callsWithoutFailures.size(); i++) {
      awaitAllNodes();
      String interruptedCall = callsWithoutFailures.get(i);
      assertThat(runAgent(i)).as("killed at %s", interruptedCall).isEqualTo(answer);
      List<String> all = List.copyOf(externalCalls);
      assertThat(withoutRepetitions(all))
          .as("killed at %s, external calls: %s", interruptedCall, all)
          .isEqualTo(callsWithoutFailures);
      assertThat(all)
          .as("killed at %s", interruptedCall)
          .hasSizeGreaterThan(callsWithoutFailures.size());
      singleRepeatCount += all.size() == callsWithoutFailures.size() + 1 ? 1 : 0;
    }
    // A long machine pause also causes a failover, which repeats the in-flight call once more.
    assertThat(singleRepeatCount)
        .as("kills after which exactly one call was repeated")
        .isGreaterThan(callsWithoutFailures.size() / 2);
    assertThat(office.done())
        .containsExactlyInAnyOrder("orders of ada", "refund of o-ada", "letter to ada");
  }
}
