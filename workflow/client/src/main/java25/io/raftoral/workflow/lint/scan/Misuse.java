package io.raftoral.workflow.lint.scan;

/**
 * A misuse of the API, such as a type that loses data in JSON, or a catch block that never matches.
 *
 * @param owner the internal name of the class that contains the misuse
 * @param line the source line of the call; 0 if it is not known
 * @param member the name of the called method
 */
public record Misuse(String owner, int line, String member, String message) {}
