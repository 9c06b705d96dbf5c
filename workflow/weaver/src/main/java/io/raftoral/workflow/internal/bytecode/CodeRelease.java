package io.raftoral.workflow.internal.bytecode;

import io.raftoral.workflow.internal.base.LibraryCode;
import io.raftoral.workflow.internal.base.Texts;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Properties;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import org.jspecify.annotations.Nullable;

/**
 * Detects an application's version from its jar: the {@code Implementation-Version}, the module
 * version, the Maven metadata or the file name. Classes outside a jar use their code fingerprint
 * instead.
 */
public final class CodeRelease {
  /** The maximum length of a release name. */
  static final int MAX_CHARS = 64;

  /** Matches Maven's metadata file. A shaded jar has several. */
  private static final Pattern MAVEN =
      Pattern.compile("META-INF/maven/[^/]+/[^/]+/pom\\.properties");

  /** Captures the version in a name such as {@code shop-1.4.2-SNAPSHOT.jar}. */
  private static final Pattern VERSION_IN_FILE_NAME = Pattern.compile(".*?-(\\d[\\w.+-]*)\\.jar");

  private static final ClassValue<String> CACHE =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          return compute(type);
        }
      };

  private CodeRelease() {}

  /** The release of the code that an object runs; never empty. Reads files on the first call. */
  public static String of(Object code) {
    if (code instanceof LibraryCode supplied) {
      return CACHE.get(supplied.definedBy());
    }
    return CACHE.get(
        code instanceof CodeFingerprint.Written written ? written.type() : code.getClass());
  }

  private static String compute(Class<?> type) {
    String version = stripOrEmpty(type.getPackage().getImplementationVersion());
    if (version.isEmpty()) {
      version =
          type.getModule().isNamed()
              ? type.getModule().getDescriptor().rawVersion().orElse("")
              : "";
    }
    if (version.isEmpty()) {
      version = stripOrEmpty(ofJar(type.getProtectionDomain().getCodeSource()));
    }
    return version.isEmpty()
        ? "code " + HexFormat.of().toHexDigits(CodeFingerprint.ofClass(type))
        : Texts.storable(Texts.start(version, MAX_CHARS));
  }

  private static String stripOrEmpty(@Nullable String version) {
    return version == null ? "" : version.strip();
  }

  private static @Nullable String ofJar(@Nullable CodeSource source) {
    if (source == null
        || source.getLocation() == null
        || !source.getLocation().getProtocol().equals("file")) {
      return null;
    }
    try {
      Path file = Path.of(source.getLocation().toURI());
      return file.toString().endsWith(".jar") ? ofJar(file) : null;
    } catch (URISyntaxException | IOException | RuntimeException unreadable) {
      // The jar may have been replaced since this process began.
      return null;
    }
  }

  static @Nullable String ofJar(Path file) throws IOException {
    try (JarFile jar = new JarFile(file.toFile())) {
      List<String> pomProperties =
          jar.stream()
              .map(ZipEntry::getName)
              .filter(name -> MAVEN.matcher(name).matches())
              .limit(2)
              .toList();
      if (pomProperties.size() == 1) {
        Properties properties = new Properties();
        properties.load(jar.getInputStream(jar.getEntry(pomProperties.getFirst())));
        return properties.getProperty("version");
      }
    }
    Matcher name = VERSION_IN_FILE_NAME.matcher(String.valueOf(file.getFileName()));
    return name.matches() ? name.group(1) : null;
  }
}
