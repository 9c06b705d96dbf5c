package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.AccessFlag;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Scans the running JDK for methods that use the default locale or time zone (about 200), and
 * checks that the lint knows them all.
 */
class DefaultLocaleTest {
  private static final List<String> PACKAGES =
      List.of(
          "java.base/java/io",
          "java.base/java/lang",
          "java.base/java/text",
          "java.base/java/time",
          "java.base/java/time/chrono",
          "java.base/java/time/format",
          "java.base/java/util",
          "java.sql/java/sql");

  private static final List<String> DEFAULTS =
      List.of(
          "java/util/Locale.getDefault()Ljava/util/Locale;",
          "java/util/Locale.getDefault(Ljava/util/Locale$Category;)Ljava/util/Locale;",
          "java/util/TimeZone.getDefault()Ljava/util/TimeZone;",
          "java/util/TimeZone.getDefaultRef()Ljava/util/TimeZone;",
          "java/time/ZoneId.systemDefault()Ljava/time/ZoneId;");

  /** The maximum call depth to a default. Deeper paths use it only for errors and special cases. */
  private static final int MAX_CALLS = 2;

  private static final Pattern HARMLESS =
      Pattern.compile(
          // The lint checks these by what they format.
          "java/lang/String\\.format.*|java/io/Print(Stream|Writer)\\.(format|printf).*|java/util/Formatter\\.<init>.*"
              // Numbers with separators are read by methods of their own.
              + "|java/util/Scanner\\.(<init>|reset).*"
              // For debugging.
              + "|java/text/.*Format\\.toString.*"
              // These read the default, but their result does not depend on it.
              + "|java/util/Date\\.(toGMTString|UTC).*|java/util/GregorianCalendar\\.from.*"
              + "|java/util/Locale\\.getDisplayName\\(Ljava/util/Locale;\\).*|java/io/StreamTokenizer.*"
              // Used only by subclasses.
              + "|java/util/Calendar\\.<init>.*|java/util/ResourceBundle\\$Control.*");

  private final Map<String, ClassModel> models = new HashMap<>();
  private final Map<String, TreeSet<String>> callers = new HashMap<>();
  private final Map<String, MethodModel> methods = new HashMap<>();

  private void buildCallGraph() throws IOException {
    FileSystem jdk = FileSystems.getFileSystem(URI.create("jrt:/"));
    for (String each : PACKAGES) {
      try (Stream<Path> files = Files.list(jdk.getPath("modules/" + each))) {
        for (Path file : files.filter(one -> one.toString().endsWith(".class")).toList()) {
          ClassModel model = ClassFile.of().parse(Files.readAllBytes(file));
          models.put(ClassIndex.name(model), model);
          model.methods().forEach(method -> methods.put(key(model, method), method));
        }
      }
    }
    for (ClassModel model : models.values()) {
      for (MethodModel method : model.methods()) {
        method
            .code()
            .ifPresent(code ->
                code.forEach(element -> {
                  if (element instanceof InvokeInstruction call) {
                    callers
                        .computeIfAbsent(target(call), key -> new TreeSet<>())
                        .add(key(model, method));
                  }
                }));
      }
    }
  }

  private static String key(ClassModel model, MethodModel method) {
    return ClassIndex.name(model) + "." + method.methodName() + method.methodType().stringValue();
  }

  private String target(InvokeInstruction call) {
    String signature = "." + call.name() + call.type().stringValue();
    for (String owner = call.owner().asInternalName(); owner != null; ) {
      if (methods.containsKey(owner + signature)) {
        return owner + signature;
      }
      ClassModel model = models.get(owner);
      owner = model == null ? null : ClassIndex.superName(model);
    }
    return call.owner().asInternalName() + signature;
  }

  @Test
  void theLintKnowsEveryJdkMethodThatUsesTheDefaultLocaleOrTimeZone() throws IOException {
    buildCallGraph();
    Map<String, Integer> distance = new TreeMap<>();
    Deque<String> queue = new ArrayDeque<>(DEFAULTS);
    DEFAULTS.forEach(each -> distance.put(each, 0));
    while (!queue.isEmpty()) {
      String callee = queue.removeFirst();
      int calls = distance.getOrDefault(callee, 0);
      for (String caller : callers.getOrDefault(callee, new TreeSet<>())) {
        if (calls < MAX_CALLS && distance.putIfAbsent(caller, calls + 1) == null) {
          queue.add(caller);
        }
      }
    }
    List<String> all =
        distance.keySet().stream()
            .filter(this::isPublic)
            .filter(each -> !HARMLESS.matcher(each).matches())
            .toList();
    List<String> unknown =
        all.stream()
            .filter(each -> {
              int start = each.indexOf('(');
              int dot = each.lastIndexOf('.', start);
              return KnownCalls.SHIPPED.broken(
                      each.substring(0, dot), each.substring(dot + 1, start), each.substring(start))
                  == null;
            })
            .toList();

    assertThat(all).hasSizeGreaterThan(100);
    assertThat(unknown).isEmpty();
  }

  private boolean isPublic(String key) {
    MethodModel method = methods.get(key);
    return method != null
        && method.flags().has(AccessFlag.PUBLIC)
        && !method.flags().has(AccessFlag.SYNTHETIC)
        && method.parent().orElseThrow().flags().has(AccessFlag.PUBLIC);
  }
}
