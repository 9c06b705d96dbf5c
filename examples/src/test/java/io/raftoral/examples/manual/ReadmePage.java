package io.raftoral.examples.manual;

import io.raftoral.examples.embed.Checkout;
import io.raftoral.workflow.Replayer;
import java.nio.file.Path;

/** The examples of README.md. */
interface ReadmePage {
  default void replay() {
    Replayer.ofBackup(Path.of("production.backup")).register(Checkout.class).assertCompatible();
  }
}
