package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which API changes the compatibility check accepts and which it reports. */
class ApiDifferencesTest {
  private static final String BEFORE =
      """
      package io.raftoral.sample;
      public interface Desk {
        String open(int door);
        enum State { OPEN, SHUT }
        record Order(String id, String item) {}
        sealed interface Event { record Opened() implements Event {} }
        class Clerk { public Clerk() {} protected void greet() {} void whisper() {} private int age; }
        @interface Post { String value(); }
      }
      """;

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "String open(int door);             | String open(long door);                      | METHOD_REMOVED",
        "String open(int door);             | Object open(int door);                       | METHOD_RETURN_TYPE_CHANGED",
        "String open(int door);             | String open(int door); void shut();          | METHOD_ADDED_TO_INTERFACE",
        "String open(int door);             | String open(int door) throws Exception;      | METHOD_NOW_THROWS_CHECKED_EXCEPTION",
        "OPEN, SHUT                         | OPEN, SHUT, AJAR                             | ENUM_CONSTANT_ADDED",
        "OPEN, SHUT                         | OPEN                                         | FIELD_REMOVED",
        "Order(String id, String item)      | Order(String id, String item, int count)     | CONSTRUCTOR_REMOVED",
        "Order(String id, String item)      | Order(String item, String id)                | RECORD_COMPONENTS_MOVED",
        "record Opened() implements Event {}| record Opened() implements Event {} record Shut() implements Event {} | SEALED_SUBCLASS_ADDED",
        "class Clerk                        | final class Clerk                            | CLASS_NOW_NOT_EXTENDABLE",
        "protected void greet()             | void greet()                                 | METHOD_REMOVED",
        "String value();                    | String value(); int copies();                | METHOD_ABSTRACT_ADDED",
        "@interface Post { String value(); }| ''                                           | CLASS_REMOVED",
      })
  void breakingChangesAreDetected(String old, String changed, String kind) throws IOException {
    assertThat(differences(old, changed)).anyMatch(line -> line.contains(kind));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "String open(int door);             | String open(int door); default void shut() {}",
        "Order(String id, String item) {}   | Order(String id, String item, int count) { public Order(String id, String item) { this(id, item, 1); } }",
        "String value();                    | String value(); int copies() default 1;",
        "void whisper() {}                  | public void shout() {}",
        "private int age;                   | private long age;",
      })
  void compatibleChangesPass(String old, String changed) throws IOException {
    assertThat(differences(old, changed)).isEmpty();
  }

  @Test
  void theSameClassesGiveTheSameBytes() throws IOException {
    assertThat(api("a", BEFORE)).isEqualTo(api("b", BEFORE));
  }

  private SortedSet<String> differences(String old, String changed) throws IOException {
    assertThat(BEFORE).contains(old);
    return ApiDifferences.between(
        api("before", BEFORE), api("after", BEFORE.replace(old, changed)));
  }

  private byte[] api(String name, String source) throws IOException {
    Path folder = Files.createDirectory(directory.resolve(name));
    Path file = Files.writeString(folder.resolve("Desk.java"), source);
    int exitCode =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, "-d", folder.toString(), file.toString());
    assertThat(exitCode).isZero();
    try (URLClassLoader classes = new URLClassLoader(new URL[] {folder.toUri().toURL()}, null)) {
      return ApiStubs.jar(classes, List.of("io/raftoral/sample/Desk"));
    }
  }
}
