package com.example.libraries.hosts;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.raftoral.workflow.Raftoral;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the error that a service gets if its Netty modules have incompatible versions. */
class MixedNettyTest {
  @Test
  void theConsoleRefusesToStartAndNamesTheFix(@TempDir Path directory) {
    var node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .console("127.0.0.1:0");

    String message = assertThrows(RuntimeException.class, node::start).getMessage();

    assertTrue(message.contains("Import io.netty:netty-bom"), message);
  }
}
