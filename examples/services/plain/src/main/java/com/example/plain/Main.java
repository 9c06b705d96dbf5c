package com.example.plain;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;

/** Runs a greeting workflow on a single node: {@code Main DIRECTORY WHOM}. */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(Path.of(args[0]))
            .owners(Owners.EVERY_NODE)
            .retention(Duration.ofDays(30))
            .register(Greeting.class)
            .start()) {
      System.out.println(
          node.client().start(Greeting::run, "greeting of " + args[1], args[1]).result());
    }
  }
}
