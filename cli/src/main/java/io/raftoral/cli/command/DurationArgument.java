package io.raftoral.cli.command;

import io.raftoral.workflow.internal.base.Durations;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads durations such as {@code 250ms}, {@code 10s} or {@code 2m}. */
public final class DurationArgument implements ITypeConverter<Duration> {
  /** Creates the converter. */
  public DurationArgument() {}

  /** Like {@link Durations#parse}, but warns if months were probably meant. */
  static Duration parse(String text) {
    String warning = Durations.monthsWarning(text);
    if (warning != null) {
      System.err.println("warning: " + text + " " + warning);
    }
    return Durations.parse(text);
  }

  @Override
  public Duration convert(String text) {
    try {
      return parse(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}
