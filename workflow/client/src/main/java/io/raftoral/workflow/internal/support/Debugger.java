package io.raftoral.workflow.internal.support;

import java.lang.management.ManagementFactory;
import java.util.Optional;

/** Tells from the JVM's options whether a developer is debugging this process. */
public final class Debugger {
  private static volatile boolean hasWeavingAgent;

  private Debugger() {}

  /** Whether a debugger is attached, or can attach. */
  public static boolean canAttach() {
    return jdwpOption().isPresent();
  }

  /**
   * Whether this process was started for a debugging session. An open debug port alone does not
   * count, because some production services have one.
   */
  public static boolean isSession() {
    return jdwpOption()
        .filter(option ->
            hasWeavingAgent || !option.contains("server=y") || !option.contains("suspend=n"))
        .isPresent();
  }

  /** Records that the process has the weaving agent, which is meant for development. */
  public static void onWeavingAgentInstalled() {
    hasWeavingAgent = true;
  }

  private static Optional<String> jdwpOption() {
    if (ModuleLayer.boot().findModule("java.management").isEmpty()) {
      return Optional.empty();
    }
    return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.matches("-(agentlib:|agentpath:.*|Xrun)jdwp.*"))
        .findFirst();
  }
}
