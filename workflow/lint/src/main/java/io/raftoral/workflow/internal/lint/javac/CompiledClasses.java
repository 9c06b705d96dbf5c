package io.raftoral.workflow.internal.lint.javac;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.KnownCalls;
import io.raftoral.workflow.internal.support.ClassSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.annotation.processing.Filer;
import javax.tools.JavaFileObject;
import javax.tools.StandardLocation;
import org.jspecify.annotations.Nullable;

/** Finds class files in javac's output, on the class path and in the JDK. */
final class CompiledClasses implements ClassSource {
  private static final String ANNOTATION = "Lio/raftoral/workflow/annotation/DistributedWorkflow;";
  private static final String PLAIN = "io/raftoral/workflow/WorkflowCode";
  private static final String API = "io/raftoral/workflow/";
  private static final ClassSource PLATFORM = ClassSource.of(ClassLoader.getPlatformClassLoader());

  private final Filer filer;
  private final Map<String, JavaFileObject> sources = new HashMap<>();

  /** The output directory; empty if javac has no dedicated one. */
  private Optional<Path> directory = Optional.empty();

  private boolean isDirectoryKnown;
  private @Nullable Boolean hasJacksonModules;

  CompiledClasses(Filer filer) {
    this.filer = filer;
  }

  /** Records that javac has written a class file. */
  void add(String name, JavaFileObject source) {
    sources.put(name, source);
  }

  /** Whether javac has written at least one class, and all of the named classes. */
  boolean isCompiled(Collection<String> names) {
    return !sources.isEmpty() && sources.keySet().containsAll(names);
  }

  /** The source of a class of this compilation, or null. */
  @Nullable JavaFileObject source(String name) {
    return sources.get(name);
  }

  /** Whether a class is from this compilation's directory. */
  boolean isOwn(String name) {
    return sources.containsKey(name) || output(name) != null;
  }

  @Override
  public byte @Nullable [] bytes(String name) {
    if (ClassIndex.isPlatform(name)) {
      return PLATFORM.bytes(name);
    }
    byte[] own = output(name);
    return own != null ? own : read(StandardLocation.CLASS_PATH, name);
  }

  @Override
  public boolean hasUnloadedJacksonModules() {
    if (hasJacksonModules == null) {
      hasJacksonModules =
          readFile(
                      StandardLocation.CLASS_PATH,
                      "META-INF/services/io.raftoral.workflow.JacksonModules")
                  != null
              || !mentioning(API + "JacksonModules").isEmpty();
    }
    return hasJacksonModules;
  }

  private byte @Nullable [] output(String name) {
    byte[] written = read(StandardLocation.CLASS_OUTPUT, name);
    if (written != null) {
      return written;
    }
    // Without -d, javac puts classes beside their sources.
    Path siblingFile = classFileNextToSource(name);
    try {
      return siblingFile == null ? null : Files.readAllBytes(siblingFile);
    } catch (IOException e) {
      return null;
    }
  }

  private @Nullable Path classFileNextToSource(String name) {
    JavaFileObject source = sources.get(name);
    if (source == null || !"file".equals(source.toUri().getScheme())) {
      return null;
    }
    return Path.of(source.toUri())
        .resolveSibling(name.substring(name.lastIndexOf('/') + 1) + ".class");
  }

  private byte @Nullable [] read(StandardLocation location, String name) {
    return readFile(location, name + ".class");
  }

  private byte @Nullable [] readFile(StandardLocation location, String name) {
    try (InputStream in = filer.getResource(location, "", name).openInputStream()) {
      return in.readAllBytes();
    } catch (IOException | IllegalArgumentException e) {
      // Missing classes are not analyzed.
      return null;
    }
  }

  /**
   * Loads the rule files from the output directory, the class path and the processor path. Earlier
   * files take precedence, as they do at registration.
   */
  KnownCalls rules() {
    Map<String, String> files = new LinkedHashMap<>();
    for (StandardLocation place :
        List.of(StandardLocation.CLASS_OUTPUT, StandardLocation.CLASS_PATH)) {
      byte[] file = readFile(place, KnownCalls.FILE);
      if (file != null) {
        files.putIfAbsent(new String(file, StandardCharsets.UTF_8), KnownCalls.FILE);
      }
    }
    ClassLoader own = Objects.requireNonNull(CompiledClasses.class.getClassLoader());
    try {
      for (URL file : Collections.list(own.getResources(KnownCalls.FILE))) {
        try (InputStream in = file.openStream()) {
          files.putIfAbsent(new String(in.readAllBytes(), StandardCharsets.UTF_8), file.toString());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "a file " + KnownCalls.FILE + " on the class path cannot be read", e);
    }
    KnownCalls rules = KnownCalls.SHIPPED;
    for (Map.Entry<String, String> each : List.copyOf(files.entrySet()).reversed()) {
      rules = rules.with(each.getKey(), each.getValue());
    }
    return rules;
  }

  /** The classes of this compilation that call the API. */
  SortedSet<String> users() {
    SortedSet<String> found = new TreeSet<>();
    for (String name : sources.keySet()) {
      byte[] file = output(name);
      if (file != null && new String(file, StandardCharsets.ISO_8859_1).contains(API)) {
        found.add(name);
      }
    }
    return found;
  }

  /**
   * The classes of this compilation, and of the directory that it wrote to, that look like workflow
   * classes.
   */
  SortedSet<String> workflows() {
    return mentioning(ANNOTATION);
  }

  /** Like {@link #workflows}, for the plain API. */
  SortedSet<String> plainWorkflows() {
    return mentioning(PLAIN);
  }

  private SortedSet<String> mentioning(String referencedName) {
    SortedSet<String> found = new TreeSet<>();
    for (String name : sources.keySet()) {
      byte[] file = output(name);
      if (file != null && mentions(file, referencedName)) {
        found.add(name);
      }
    }
    Path outputDirectory = directory();
    if (outputDirectory != null) {
      try (Stream<Path> all = Files.walk(outputDirectory)) {
        for (Path file : all.filter(each -> each.toString().endsWith(".class")).toList()) {
          if (mentions(Files.readAllBytes(file), referencedName)) {
            String name =
                outputDirectory
                    .relativize(file)
                    .toString()
                    .replace(file.getFileSystem().getSeparator(), "/");
            found.add(name.substring(0, name.length() - ".class".length()));
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(
            "class files below " + outputDirectory + " cannot be read", e);
      }
    }
    return found;
  }

  /** Whether the raw bytes contain a name. This avoids parsing every class file. */
  private static boolean mentions(byte[] file, String name) {
    return new String(file, StandardCharsets.ISO_8859_1).contains(name);
  }

  private @Nullable Path directory() {
    if (!isDirectoryKnown) {
      directory = Optional.ofNullable(findDirectory());
      isDirectoryKnown = true;
    }
    return directory.orElse(null);
  }

  private @Nullable Path findDirectory() {
    try {
      URI file = filer.getResource(StandardLocation.CLASS_OUTPUT, "", "raftoral").toUri();
      Path found = "file".equals(file.getScheme()) ? Path.of(file).getParent() : null;
      // Without -d this is the working directory, which may contain unrelated classes.
      return found != null
              && sources.keySet().stream()
                  .anyMatch(each -> Files.exists(found.resolve(each + ".class")))
          ? found
          : null;
    } catch (IOException | IllegalArgumentException e) {
      return null;
    }
  }

  /** Deletes the class file of a class, so that it counts as not compiled. */
  void delete(String name) {
    try {
      Path siblingFile = classFileNextToSource(name);
      Path outputDirectory = directory();
      if (outputDirectory != null) {
        Files.deleteIfExists(outputDirectory.resolve(name + ".class"));
      } else if (siblingFile != null) {
        Files.deleteIfExists(siblingFile);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "the class file of " + ClassIndex.shown(name) + " cannot be deleted", e);
    }
  }
}
