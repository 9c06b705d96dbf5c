package io.raftoral.cli.command;

import io.raftoral.workflow.base.TextInput;
import io.raftoral.workflow.base.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads workflow IDs, one per line, as editors, SQL clients and spreadsheets save them. An ID may
 * contain any character, so a line yields every plausible ID: holding too many does no harm.
 */
final class WorkflowIdFile {
  private static final int MAX_ID_BYTES = 256;
  private static final Pattern PADDING =
      Pattern.compile("^[\\h\\p{Cc}\\p{Cf}]+|[\\h\\p{Cc}\\p{Cf}]+$");
  private static final Pattern QUOTED = Pattern.compile("([\"'])(.*)\\1[,;]?");

  private WorkflowIdFile() {}

  /** Returns the IDs, and passes each line that names no existing ID to {@code unknown}. */
  static List<String> read(Path file, Predicate<String> exists, Consumer<String> unknown) {
    Set<String> ids = new LinkedHashSet<>();
    for (String line : lines(file)) {
      List<String> whole = valid(Stream.of(line, trimmed(line), unquoted(line)));
      boolean found = whole.stream().anyMatch(exists);
      if (found || !trimmed(line).isEmpty()) {
        List<String> fields = found ? List.of() : fields(line).stream().filter(exists).toList();
        if (!found && fields.isEmpty()) {
          if (whole.isEmpty()) {
            throw new UsageException(
                file + " has a line that is too long for a workflow ID: " + Texts.cut(line, 40));
          }
          unknown.accept(trimmed(line));
        }
        ids.addAll(whole);
        ids.addAll(fields);
      }
    }
    return List.copyOf(ids);
  }

  static List<String> lines(Path file) {
    try {
      return TextInput.read(file).lines().toList();
    } catch (IOException e) {
      throw new UsageException(
          "nothing was resumed: cannot read "
              + file
              + ": "
              + (e instanceof TextInput.NotTextException ? e.getMessage() : e));
    }
  }

  private static List<String> fields(String line) {
    return valid(
        Stream.of("[,;|\t]", "[,;|\\h]")
            .flatMap(separator -> Stream.of(line.split(separator, -1)))
            .map(WorkflowIdFile::unquoted));
  }

  private static List<String> valid(Stream<String> ids) {
    return ids.filter(
            id -> !id.isEmpty() && id.getBytes(StandardCharsets.UTF_8).length <= MAX_ID_BYTES)
        .distinct()
        .toList();
  }

  private static String trimmed(String text) {
    return PADDING.matcher(text).replaceAll("");
  }

  private static String unquoted(String text) {
    Matcher quoted = QUOTED.matcher(trimmed(text));
    return quoted.matches() ? quoted.group(2).replace("\"\"", "\"") : trimmed(text);
  }
}
