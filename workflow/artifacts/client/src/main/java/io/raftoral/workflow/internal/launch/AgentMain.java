package io.raftoral.workflow.internal.launch;

import io.raftoral.workflow.internal.weave.WeavingAgent;
import java.lang.instrument.Instrumentation;
import org.jspecify.annotations.Nullable;

/** The entry point of {@code -javaagent:raftoral-client.jar}. */
public final class AgentMain {
  private AgentMain() {}

  /** Called by the JVM. The agent has no options. */
  public static void premain(@Nullable String options, Instrumentation instrumentation) {
    // The JVM has added only this jar to the class path.
    if (ClassLoader.getSystemResource("io/raftoral/workflow/internal/weave/WeavingAgent.class")
        == null) {
      // SLF4J is missing too, and an exception here would abort the JVM with a core dump.
      System.getLogger(AgentMain.class.getName())
          .log(
              System.Logger.Level.ERROR,
              "Raftoral's -javaagent needs the application's libraries on the class path or module path, not nested in an executable jar."
                  + " Start the main class with -cp, or remove the option and weave at build time (docs/annotations.md).");
      return;
    }
    WeavingAgent.install(instrumentation);
  }
}
