package io.raftoral.cli.command;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.LineNumberReader;
import java.io.Reader;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The JSON Lines of {@code --input}, repeated endlessly. A file is streamed. Not thread-safe. */
final class JsonLines implements AutoCloseable {
  /** The maximum size of a line, and of a source that cannot be read twice. */
  static final int MAX_BYTES = 16 << 20;

  /** Replaces invalid bytes, so that they are reported with their line. JSON never contains it. */
  private static final String INVALID = "\0";

  record Line(int number, String json) {}

  private interface Source {
    InputStream open() throws IOException;
  }

  private final Source source;
  private LineNumberReader reader = new LineNumberReader(Reader.nullReader());
  private long charsSinceLine;
  private int longestLine;

  /**
   * Checks every line of an argument in the syntax of {@link Json#argument}.
   *
   * @throws UsageException if it cannot be read, has no value, or has a line that is not JSON
   */
  JsonLines(String argument) {
    try {
      source = source(argument);
      rewind();
      for (Line line = read(); line != null; line = read()) {
        check(line);
        longestLine = Math.max(longestLine, line.json().length());
      }
    } catch (IOException | InvalidPathException e) {
      throw new UsageException("--input: cannot read " + argument + ": " + e);
    } finally {
      close();
    }
    if (longestLine == 0) {
      throw new UsageException("--input is empty; expected one JSON value per line");
    }
  }

  private static void check(Line line) {
    try {
      Json.check("--input: line " + line.number(), line.json());
    } catch (UsageException e) {
      throw new UsageException(e.getMessage() + "; expected one JSON value per line");
    }
  }

  private static Source source(String argument) throws IOException {
    if (argument.equals("-")) {
      return buffered(System.in);
    }
    if (!argument.startsWith("@")) {
      return () -> new ByteArrayInputStream(argument.getBytes(StandardCharsets.UTF_8));
    }
    Path file = Path.of(argument.substring(1));
    if (Files.isRegularFile(file)) {
      return () -> Files.newInputStream(file);
    }
    try (InputStream pipe = Files.newInputStream(file)) {
      return buffered(pipe);
    }
  }

  private static Source buffered(InputStream pipe) throws IOException {
    byte[] bytes = pipe.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw new UsageException("--input: a pipe is limited to 16 MiB; save it, and pass @FILE");
    }
    return () -> new ByteArrayInputStream(bytes);
  }

  /** Returns the length of the longest line, in characters. */
  int longestLine() {
    return longestLine;
  }

  /** Returns the next line that is not blank. The first line follows the last. */
  Line next() throws IOException {
    Line line = read();
    if (line == null) {
      rewind();
      line = read();
    }
    if (line == null) {
      throw new UsageException("--input: the file was emptied during the load");
    }
    return line;
  }

  private void rewind() throws IOException {
    close();
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    decoder.onMalformedInput(CodingErrorAction.REPLACE).replaceWith(INVALID);
    reader =
        new LineNumberReader(
            new InputStreamReader(source.open(), decoder) {
              @Override
              public int read(char[] buffer, int offset, int length) throws IOException {
                if (charsSinceLine > MAX_BYTES) {
                  throw new UsageException(
                      "--input: line " + (reader.getLineNumber() + 1) + " is longer than 16 MiB");
                }
                int count = super.read(buffer, offset, length);
                charsSinceLine += count;
                return count;
              }
            });
  }

  private @Nullable Line read() throws IOException {
    for (String text = reader.readLine(); text != null; text = reader.readLine()) {
      charsSinceLine = 0;
      int number = reader.getLineNumber();
      if (text.contains(INVALID) || text.startsWith("\ufeff")) {
        throw new UsageException(
            "--input: line "
                + number
                + " is not plain text: save it as UTF-8 without a byte order mark");
      }
      if (!text.isBlank()) {
        return new Line(number, text);
      }
    }
    return null;
  }

  @Override
  public void close() {
    try {
      reader.close();
    } catch (IOException e) {
      throw new UsageException("--input: cannot close the file: " + e);
    }
    reader = new LineNumberReader(Reader.nullReader());
  }
}
