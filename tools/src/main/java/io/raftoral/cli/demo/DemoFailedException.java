package io.raftoral.cli.demo;

import java.util.List;

/** Thrown when a phase of the demo times out. */
final class DemoFailedException extends Exception {
  private static final long serialVersionUID = 1L;

  DemoFailedException(String message, List<String> problems) {
    super(problems.isEmpty() ? message : message + "; " + String.join("; ", problems));
  }
}
