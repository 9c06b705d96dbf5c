package io.raftoral.workflow.base;

/** Checks the Java version. Clients need Java 21; nodes and workflow code need Java 25. */
public final class JavaRelease {
  private static final int FIRST_FOR_NODES = 25;

  /** Whether this JVM can run nodes, which need the class file API and scoped values. */
  public static final boolean RUNS_NODES = Runtime.version().feature() >= FIRST_FOR_NODES;

  private JavaRelease() {}

  /**
   * Returns the error message for a JVM that is too old.
   *
   * @param part what needs a newer release, such as "a node"
   */
  public static String tooOldFor(String part) {
    return part
        + " needs Java "
        + FIRST_FOR_NODES
        + " or newer, but this is Java "
        + Runtime.version().feature()
        + ", which supports only remote clients: RaftoralClient.connect(…)";
  }
}
