package io.raftoral.workflow.internal.support;

import java.net.URL;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Recognizes the directories to which Maven, Gradle and IDEs write test classes and resources. */
public final class TestOutput {
  private static final Pattern DIRECTORY =
      Pattern.compile(
          "/(test-classes|(build/classes/\\w+|build/resources|out|bin)/(test|\\w+Test))/");

  private TestOutput() {}

  /** Whether a class file or resource belongs to the application's tests. */
  public static boolean contains(@Nullable URL resource) {
    return resource != null
        && resource.getProtocol().equals("file")
        && DIRECTORY.matcher(resource.getPath()).find();
  }
}
