package io.raftoral.benchmarks.features;

import io.raftoral.benchmarks.load.ChildProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** Uses the Python package, in a process that gets each call over a pipe. */
final class PythonFeatureClient implements FeatureClient {
  private final ChildProcess python;

  PythonFeatureClient(Path sources, String console, Path directory) throws IOException {
    try (InputStream in = PythonFeatureClient.class.getResourceAsStream("client.py")) {
      String script = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      List<String> command = List.of("python3", "-B", "-c", script, sources.toString(), console);
      python = ChildProcess.startPiped("python", directory, command);
    }
  }

  private long call(String operation, String subject, Object json) {
    try {
      python.stdin().append(operation + " " + subject + " " + json + "\n").flush();
      String response = python.stdout().readLine();
      if (response == null) {
        throw python.failure("has failed");
      }
      return Long.parseLong(response);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void start(String id, String input) {
    call("start", id, input);
  }

  @Override
  public long result(String id) {
    return call("result", id, 0);
  }

  @Override
  public void signal(String id, long value) {
    call("signal", id, value);
  }

  @Override
  public long update(String id, long value) {
    return call("update", id, value);
  }

  @Override
  public long query(String id, long value) {
    return call("query", id, value);
  }

  @Override
  public void cancel(String id) {
    call("cancel", id, 0);
  }

  @Override
  public void complete(String token, long value) {
    call("complete", token, value);
  }

  @Override
  public long watch(String id) {
    return call("watch", id, 0);
  }

  @Override
  public void serve(String task) {
    call("serve", task, 0);
  }

  @Override
  public void close() {
    python.close();
  }
}
