package io.raftoral.cli.command;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a path. It rejects an empty string, which would mean the working directory but usually
 * comes from an unset variable.
 */
public final class PathArgument implements ITypeConverter<Path> {
  /** Creates the converter. */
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
