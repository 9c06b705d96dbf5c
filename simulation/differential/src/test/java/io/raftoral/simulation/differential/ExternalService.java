package io.raftoral.simulation.differential;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records external calls. Names that start with "bad" always fail, and "flaky" ones fail once. */
final class ExternalService {
  /**
   * The message of all intended failures. Any other failure is an error in the suite or an engine.
   */
  static final String DECLINED = "declined on purpose";

  private final List<String> calls = new CopyOnWriteArrayList<>();

  String call(String name, int attempt) {
    calls.add(name);
    if (name.startsWith("bad") || name.startsWith("flaky") && attempt == 1) {
      throw new IllegalStateException(DECLINED);
    }
    return name;
  }

  List<String> calls() {
    return List.copyOf(calls);
  }

  /** Returns "failed" for an intended failure, and throws otherwise. */
  static String failed(RuntimeException thrown) {
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (String.valueOf(cause.getMessage()).contains(DECLINED)) {
        return "failed";
      }
    }
    throw thrown;
  }
}
