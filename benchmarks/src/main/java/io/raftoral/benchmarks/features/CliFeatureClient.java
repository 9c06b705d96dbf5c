package io.raftoral.benchmarks.features;

import io.raftoral.benchmarks.load.ChildProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs the launcher for each call, without its up-to-date check. */
record CliFeatureClient(Path launcher, String peers, Path directory) implements FeatureClient {
  /** Runs a command whose words are separated by spaces, and returns its lines of JSON. */
  private List<JsonNode> run(String words, String input) {
    List<String> command = new ArrayList<>(List.of("env", "RAFTORAL_NO_BUILD=1", "" + launcher));
    command.addAll(List.of((words + " --json --peers " + peers).split(" ", -1)));
    try {
      if (!input.isEmpty()) {
        command.add("--input=@" + Files.writeString(directory.resolve("input.json"), input));
      }
      return ChildProcess.run(directory, Duration.ofMinutes(2), command)
          .lines()
          .filter(line -> line.startsWith("{"))
          .map(JsonMapper.shared()::readTree)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private JsonNode workflow(String words) {
    return run("workflow " + words, "").getLast();
  }

  @Override
  public void start(String id, String input) {
    run("workflow start " + FeatureWorkflow.TYPE + " " + id, input);
  }

  @Override
  public void enqueue(String id, String input) {
    start(id + " --queue " + FeatureNode.RUN_QUEUE, input);
  }

  @Override
  public long result(String id) {
    return workflow("result " + id).get("result").asLong();
  }

  @Override
  public void signal(String id, long value) {
    workflow("signal " + id + " add --value " + value);
  }

  @Override
  public long update(String id, long value) {
    return workflow("update " + id + " addAndGet --value " + value).get("answer").asLong();
  }

  @Override
  public long query(String id, long value) {
    return workflow("query " + id + " totalPlus --argument " + value).get("answer").asLong();
  }

  @Override
  public void cancel(String id) {
    workflow("cancel " + id + " --reason benchmark");
  }

  @Override
  public long countSteps(String id) {
    return run("workflow history " + id, "").stream()
        .filter(entry -> entry.get("kind").asString().equals("effect"))
        .count();
  }

  @Override
  public boolean isCompleted(String id) {
    return workflow("describe " + id).findValue("status").asString().equals("COMPLETED");
  }

  @Override
  public long countRuns(String idPrefix, long minLabel) {
    String where = minLabel == 0 ? "" : " --where label>=" + minLabel;
    return workflow("list --limit 1000000 --id-prefix " + idPrefix + where).get("runs").size();
  }

  @Override
  public void backfill(String schedule, String input, Instant from, Instant before) {
    run("schedule create " + schedule + " --every 24h --type " + FeatureWorkflow.TYPE, input);
    run("schedule backfill " + schedule + " --from " + from + " --to " + before, "");
  }
}
