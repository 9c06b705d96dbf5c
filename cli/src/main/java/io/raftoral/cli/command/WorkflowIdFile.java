package io.raftoral.cli.command;

import io.raftoral.workflow.base.TextInput;
import io.raftoral.workflow.base.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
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
 * contain any character, so a line can have several readings.
 */
final class WorkflowIdFile {
  private static final int MAX_ID_BYTES = 256;
  private static final Pattern PADDING =
      Pattern.compile("^[\\h\\p{Cc}\\p{Cf}]+|[\\h\\p{Cc}\\p{Cf}]+$");
  private static final Pattern QUOTED = Pattern.compile("([\"'])(.*)\\1[,;]?");
  private static final Pattern COMMENT = Pattern.compile("[\"']?(#|--|//)");
  private static final Pattern CELL = Pattern.compile("(?:\"[^\"]*+\"|[^,;|\t])++");

  private WorkflowIdFile() {}

  /**
   * Returns every plausible ID, because holding too many does no harm. Passes each line that names
   * no existing ID to {@code unknown}.
   */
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

  /**
   * Returns the held IDs for an action that cannot be undone. A line names at most one workflow: as
   * a whole, in one of its cells, or in its first word.
   *
   * @throws UsageException if it is unclear whether a line means an existing ID, or which
   */
  static List<String> readUnambiguous(
      Path file, Predicate<String> isHeld, Predicate<String> hasRun, Consumer<String> unknown) {
    Predicate<String> exists = isHeld.or(hasRun);
    Set<String> ids = new LinkedHashSet<>();
    for (String line : lines(file)) {
      List<String> named = existing(Stream.of(line, trimmed(line), unquoted(line)), exists);
      if (named.isEmpty() && !COMMENT.matcher(trimmed(line)).lookingAt()) {
        List<String> cells =
            existing(CELL.matcher(line).results().map(cell -> unquoted(cell.group())), exists);
        named = cells.isEmpty() ? existing(fields(line).stream(), exists) : cells;
        String firstWord = unquoted(trimmed(line).split("\\h", 2)[0]);
        if (!cells.isEmpty() && !trimmed(line).startsWith(cells.getFirst())) {
          // The separator may be part of a note that follows another ID.
          named = existing(Stream.concat(Stream.of(firstWord), cells.stream()).distinct(), exists);
        }
        if (named.size() > 1 || named.size() > cells.size() && !named.contains(firstWord)) {
          throw new UsageException(
              "nothing was resolved: "
                  + file
                  + " has a line that may or may not mean "
                  + named
                  + ". Write one ID per line: "
                  + Texts.cut(line, 100));
        }
      }
      // A hold also covers the padded and quoted spellings of an ID, which have no run.
      List<String> spellings = new ArrayList<>();
      for (String id : named) {
        spellings.add(id);
        if (named.size() > 1 && hasRun.test(id)) {
          break;
        }
      }
      spellings.removeIf(isHeld.negate());
      ids.addAll(spellings);
      if (spellings.isEmpty() && !trimmed(line).isEmpty()) {
        unknown.accept(trimmed(line));
      }
    }
    return List.copyOf(ids);
  }

  private static List<String> existing(Stream<String> ids, Predicate<String> exists) {
    return valid(ids).stream().filter(exists).toList();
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
