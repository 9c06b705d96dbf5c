package io.raftoral.cli.command;

import io.raftoral.workflow.internal.base.Texts;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads workflow IDs, one per line and exactly as written. A line that is no existing ID is refused
 * if it may stand for another ID, because that workflow would be resumed by mistake.
 */
final class WorkflowIdFile {
  private static final int MAX_ID_BYTES = 256;

  /** Each short ID is a string in a list and two sets. */
  private static final int HEAP_BYTES_PER_BYTE = 32;

  /** Unicode's default-ignorable letters and marks, and the blank Braille pattern. */
  private static final String BLANK_GLYPHS =
      "[\\u034f\\u115f\\u1160\\u17b4\\u17b5\\u180b-\\u180f\\u2800\\u3164\\ufe00-\\ufe0f\\uffa0\\x{e0100}-\\x{e01ef}]";

  private static final Pattern INVISIBLE =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}&&[^ ]]|^ | $|" + BLANK_GLYPHS);
  private static final Pattern QUOTED = Pattern.compile("[\"“”]|^['‘]|[,;]$");
  private static final Pattern WORD = Pattern.compile("[^ ,;|'#]+");

  private WorkflowIdFile() {}

  /**
   * Returns the IDs, including those that do not exist, which it also passes to {@code unknown}.
   *
   * @throws UsageException if a line is refused
   */
  static List<String> read(Path file, Predicate<String> exists, Consumer<String> unknown) {
    List<String> lines = lines(file);
    Set<String> listed = Set.copyOf(lines);
    Set<String> ids = new LinkedHashSet<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      if (isValid(line) && exists.test(line)) {
        ids.add(line);
      } else if (!line.isBlank()) {
        String problem = problem(line, id -> !listed.contains(id) && exists.test(id));
        if (problem != null) {
          throw new UsageException(
              "nothing was resumed or resolved: %s, line %d %s. Write one ID per line, and nothing else"
                  .formatted(file, i + 1, problem));
        }
        ids.add(line);
        unknown.accept(line);
      }
    }
    return List.copyOf(ids);
  }

  private static boolean isValid(String id) {
    return !id.isEmpty() && id.getBytes(StandardCharsets.UTF_8).length <= MAX_ID_BYTES;
  }

  private static @Nullable String problem(String line, Predicate<String> isUnlistedRun) {
    if (!isValid(line)) {
      return "is too long for a workflow ID";
    } else if (INVISIBLE.matcher(line).find()) {
      return "has an invisible character, or a space at its start or end";
    } else if (line.contains("\ufffd")) {
      return "has U+FFFD in place of a character that an editor could not read";
    } else if (QUOTED.matcher(line).find()) {
      return "has quotes, or ends in a separator";
    }
    for (Normalizer.Form form : List.of(Normalizer.Form.NFC, Normalizer.Form.NFD)) {
      String spelling = Normalizer.normalize(line, form);
      if (isValid(spelling) && isUnlistedRun.test(spelling)) {
        return "encodes its accents differently from the ID \"" + spelling + "\"";
      }
    }
    var words = WORD.matcher(line).results().toList();
    for (int first = 0; first < words.size(); first++) {
      for (var last : words.subList(first, words.size())) {
        String part = line.substring(words.get(first).start(), last.end());
        if (isUnlistedRun.test(part)) {
          return "is not the ID of a run, but contains the ID \"" + part + "\"";
        }
      }
    }
    return null;
  }

  static List<String> lines(Path file) {
    int maxBytes = Math.clamp(Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_BYTE, 0, 1 << 30);
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(maxBytes + 1);
      if (bytes.length > maxBytes) {
        throw new UsageException(
            "nothing was resumed or resolved: %s has more than %d bytes. Check the path, or raise the heap with RAFTORAL_JAVA_OPTS"
                .formatted(file, maxBytes));
      }
      return Texts.fromUtf8(bytes).lines().toList();
    } catch (IOException e) {
      throw new UsageException(
          "nothing was resumed or resolved: cannot read "
              + file
              + ": "
              + (e instanceof CharConversionException ? e.getMessage() : e));
    }
  }
}
