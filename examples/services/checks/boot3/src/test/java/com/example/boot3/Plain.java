package com.example.boot3;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import java.time.Duration;
import java.util.List;

/** Creates a client and a node builder without Spring, and prints the error of each. */
final class Plain {
  private Plain() {}

  public static void main(String[] args) {
    String address = args[0].substring(args[0].indexOf('=') + 1);
    printError(() -> RaftoralClient.connect(List.of(address), Duration.ofSeconds(1)).close());
    printError(() -> Raftoral.node("n1"));
  }

  private static void printError(Runnable action) {
    try {
      action.run();
    } catch (ConfigurationException e) {
      System.out.println(e.getMessage());
    }
  }
}
