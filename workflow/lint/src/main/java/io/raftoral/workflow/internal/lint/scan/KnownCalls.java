package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.lint.Rule;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Classifies calls by name, using the rule files of the application, its libraries and Raftoral.
 */
public final class KnownCalls {
  /** Where applications and libraries keep their rules, in directories of classes and in jars. */
  public static final String FILE = "META-INF/raftoral/lint.rules";

  /** Only the rules that ship with Raftoral. */
  public static final KnownCalls SHIPPED = new KnownCalls(List.of());

  private final List<RuleFile> files;

  private KnownCalls(List<RuleFile> files) {
    this.files = files;
  }

  private static final class Shipped {
    static final RuleFile FILE = read();

    private static RuleFile read() {
      try (InputStream in =
          Objects.requireNonNull(KnownCalls.class.getResourceAsStream("shipped.rules"))) {
        return RuleFile.parse(
            new String(in.readAllBytes(), StandardCharsets.UTF_8), "shipped.rules");
      } catch (IOException e) {
        throw new UncheckedIOException("the lint's own rules cannot be read", e);
      }
    }
  }

  /**
   * Returns these rules extended by a file, which takes precedence.
   *
   * @param place the file's name in messages
   * @throws ConfigurationException naming the malformed line
   */
  public KnownCalls with(String text, String place) {
    List<RuleFile> more = new ArrayList<>(files);
    more.addFirst(RuleFile.parse(text, place));
    return new KnownCalls(more);
  }

  /** The rule that a call breaks whatever its arguments are, or null. */
  @Nullable Rule broken(String owner, String name, String descriptor) {
    RuleFile.Line line = inFiles(owner, name, descriptor);
    // Using a library's exception is harmless, even if the library itself violates a rule.
    if (line == null && !ClassIndex.isThrowable(owner)) {
      line = Shipped.FILE.find(owner, name, descriptor);
    }
    return line == null ? null : line.rule();
  }

  /** Whether a call is known to be a pure function. */
  boolean isPure(String owner, String name, String descriptor) {
    RuleFile.Line customRule = inFiles(owner, name, descriptor);
    if (customRule != null) {
      return customRule.rule() == null;
    }
    RuleFile.Line line = Shipped.FILE.find(owner, name, descriptor);
    return line != null && line.rule() == null || ClassIndex.isThrowable(owner);
  }

  /** Returns the application's or a library's rule for a call, or null. */
  private RuleFile.@Nullable Line inFiles(String owner, String name, String descriptor) {
    for (RuleFile file : files) {
      RuleFile.Line line = file.find(owner, name, descriptor);
      if (line != null) {
        return line;
      }
    }
    return null;
  }
}
