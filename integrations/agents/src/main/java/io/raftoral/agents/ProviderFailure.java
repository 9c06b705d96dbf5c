package io.raftoral.agents;

import io.raftoral.workflow.RetryLaterException;
import java.lang.reflect.Method;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP status and retry delay of a provider's exception. Provider libraries share no exception
 * class, so the accessors for the status and headers are found by name.
 *
 * @param status 0 if there was no response or the status is unknown
 * @param delay null if the provider requested none
 */
record ProviderFailure(int status, @Nullable Duration delay) {
  /** A longer requested delay is assumed to be a mistake. */
  static final Duration MAX_DELAY = Duration.ofDays(1);

  /** Retryable client errors: request timeout, conflict, too early, too many requests. */
  private static final Set<Integer> RETRYABLE = Set.of(408, 409, 425, 429);

  private static final int MAX_CAUSES = 16;

  /**
   * Matches a delay that appears only in the message: "Please try again in 1m2.5s", {@code
   * "retryDelay": "34s"}.
   */
  private static final Pattern DELAY_IN_TEXT =
      Pattern.compile(
          "(?i)(?:try again in|retryDelay\"?\\s*[:=])\\s*\"?(?:(\\d+)h)?(?:(\\d+)m(?!s))?(?:(\\d+(?:\\.\\d+)?)(ms|s))?");

  /**
   * Spring AI's own clients, such as that for Ollama, have the status only in the message: "HTTP
   * 404 - no such model".
   */
  private static final Pattern STATUS_IN_TEXT = Pattern.compile("(?:HTTP )?([45]\\d\\d) - ");

  /**
   * Extracts the status and delay from an exception and its causes. The search stops at a media
   * store failure, whose HTTP status is not the model provider's.
   */
  static ProviderFailure of(Throwable thrown) {
    int status = 0;
    Duration headerDelay = null;
    Duration inText = null;
    Throwable each = thrown;
    for (int i = 0;
        i < MAX_CAUSES && each != null && !(each instanceof LargeMedia.StoreFailedException);
        i++, each = each.getCause()) {
      status = status == 0 ? status(each) : status;
      headerDelay = headerDelay == null ? delayFromHeaders(each) : headerDelay;
      inText = inText == null ? inText(String.valueOf(each.getMessage())) : inText;
    }
    return new ProviderFailure(status, headerDelay == null ? inText : headerDelay);
  }

  /** Returns the exception that tells the engine whether and when to retry. */
  Exception toEngineException(Exception thrown) {
    if (status >= 400 && status < 500 && !RETRYABLE.contains(status)) {
      return new ModelRefusedException(status, thrown);
    }
    return delay == null
        ? thrown
        : new RetryLaterException(delay.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : delay, thrown);
  }

  private static int status(Throwable thrown) {
    for (String name : List.of("statusCode", "getStatusCode", "code")) {
      Object found = call(thrown, name);
      Object number = found instanceof Number || found == null ? found : call(found, "value");
      if (number instanceof Integer status && status >= 100 && status < 600) {
        return status;
      }
    }
    Matcher inText = STATUS_IN_TEXT.matcher(String.valueOf(thrown.getMessage()));
    return inText.lookingAt() ? Integer.parseInt(inText.group(1)) : 0;
  }

  private static @Nullable Duration delayFromHeaders(Throwable thrown) {
    for (String name : List.of("headers", "getResponseHeaders", "getHeaders")) {
      Object headers = call(thrown, name);
      if (headers != null) {
        Duration ms = parsed(header(headers, "retry-after-ms"), true);
        return ms != null ? ms : parsed(header(headers, "retry-after"), false);
      }
    }
    return null;
  }

  /** The first value of a header. */
  private static @Nullable String header(Object headers, String header) {
    for (String name : List.of("values", "get", "getFirst", "firstValue")) {
      Object found = call(headers, name, header);
      Object first = found instanceof List<?> list ? list.stream().findFirst().orElse(null) : found;
      if (first instanceof String text) {
        return text;
      }
    }
    return null;
  }

  /** Parses seconds or a date (RFC 9110, section 10.2.3). */
  static @Nullable Duration parsed(@Nullable String text, boolean isMs) {
    if (text == null) {
      return null;
    }
    try {
      return Duration.ofMillis((long) (Double.parseDouble(text.strip()) * (isMs ? 1 : 1_000)));
    } catch (NumberFormatException notANumber) {
      try {
        return Duration.between(
            Instant.now(), DateTimeFormatter.RFC_1123_DATE_TIME.parse(text.strip(), Instant::from));
      } catch (DateTimeException notADate) {
        return null;
      }
    }
  }

  /** Returns the retry delay that an error message requests, or null if it has none. */
  static @Nullable Duration inText(String text) {
    Matcher found = DELAY_IN_TEXT.matcher(text);
    if (!found.find()) {
      return null;
    }
    Duration delay = Duration.ZERO;
    delay = found.group(1) == null ? delay : delay.plusHours(Long.parseLong(found.group(1)));
    delay = found.group(2) == null ? delay : delay.plusMinutes(Long.parseLong(found.group(2)));
    if (found.group(3) != null) {
      delay =
          delay.plusMillis(
              (long)
                  (Double.parseDouble(found.group(3)) * (found.group(4).equals("ms") ? 1 : 1_000)));
    }
    return delay.isZero() ? null : delay;
  }

  /** Calls a public method by name, or returns null if there is none. */
  private static @Nullable Object call(Object target, String name, Object... arguments) {
    for (Method method : target.getClass().getMethods()) {
      if (method.getName().equals(name)
          && method.getParameterCount() == arguments.length
          && (arguments.length == 0
              || method.getParameterTypes()[0] == String.class
              || method.getParameterTypes()[0] == Object.class)) {
        try {
          method.setAccessible(true);
          return method.invoke(target, arguments);
        } catch (ReflectiveOperationException | RuntimeException inaccessible) {
          return null;
        }
      }
    }
    return null;
  }
}
