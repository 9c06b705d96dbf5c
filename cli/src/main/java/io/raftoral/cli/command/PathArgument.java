package io.raftoral.cli.command;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Reads files and directories. An empty text would mean the present directory, and mostly comes of
 * a variable that is not set.
 */
public final class PathArgument implements ITypeConverter<Path> {
  /** For all options of a command line. */
  public PathArgument() {}

  @Override
  public Path convert(String text) {
    if (text.isBlank()) {
      throw new TypeConversionException(
          "the path is empty. Is a shell variable unset? Use . for the current directory");
    }
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new TypeConversionException("\"" + text + "\" is not a valid path: " + e.getReason());
    }
  }
}
