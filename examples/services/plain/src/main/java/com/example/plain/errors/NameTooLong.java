package com.example.plain.errors;

/** Workflow code can catch this exception, although its package is neither open nor exported. */
public class NameTooLong extends RuntimeException {
  private final int limit;

  public NameTooLong(int limit) {
    super("a name has at most " + limit + " characters");
    this.limit = limit;
  }

  public String shorten(String name) {
    return name.substring(0, limit);
  }
}
