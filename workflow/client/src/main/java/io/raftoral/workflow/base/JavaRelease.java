package io.raftoral.workflow.base;

/**
 * Which parts of the library this JVM runs: clients run from Java 21 on, nodes and workflow code
 * from Java 25 on.
 */
public final class JavaRelease {
  private static final int FIRST_FOR_NODES = 25;

  /** Whether nodes run here, and whatever reads class files or binds scoped values for them. */
  public static final boolean RUNS_NODES = Runtime.version().feature() >= FIRST_FOR_NODES;

  private JavaRelease() {}

  /**
   * Says that a part does not run here.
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
