package io.raftoral.cli.command;

import io.raftoral.workflow.internal.base.Durations;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads durations such as {@code 250ms}, {@code 10s} or {@code 2m}. */
public final class DurationArgument implements ITypeConverter<Duration> {
  /** Creates the converter. */
  public DurationArgument() {}

  @Override
  public Duration convert(String text) {
    try {
      return Durations.parse(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}
