package io.raftoral.workflow.lint.scan;

/**
 * A misuse of the API, such as a type that loses data in JSON, or a catch block that never matches.
 *
 * @param owner the class in whose code it is, with slashes
 * @param line of the call, 0 if it is not known
 * @param member what is called
 */
public record Misuse(String owner, int line, String member, String message) {}
