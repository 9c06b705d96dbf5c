package io.raftoral.examples.manual;

import io.raftoral.workflow.Raftoral;
import java.nio.file.Path;

/** The examples of docs/configuration.md. */
interface ConfigurationPage {
  default void start() {
    Raftoral.node("n1")
        .listen("127.0.0.1:7101")
        .peers("n1=127.0.0.1:7101")
        .dataDir(Path.of("data"))
        .start();
  }
}
