package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.wire.Request;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Rejects null strings in a request, such as a missing ID, on the caller's thread. A later failure
 * on a node would not show the caller's stack. Also rejects huge names, which errors and logs would
 * repeat.
 */
final class RequestNullCheck {
  private static final ClassValue<List<RecordComponent>> STRING_COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
          return Arrays.stream(type.getRecordComponents())
              .filter(each -> each.getType() == String.class)
              .toList();
        }
      };

  /** Nodes enforce the exact limits. */
  private static final int MAX_NAME_CHARS = 1_024;

  /** Free text, which nodes shorten, and tokens that nodes have issued. */
  private static final Set<String> UNLIMITED =
      Set.of("reason", "by", "cursor", "pageToken", "after", "at", "reference");

  private RequestNullCheck() {}

  /**
   * Validates a request.
   *
   * @throws NullPointerException that names what is missing
   */
  static void check(Request request) {
    if (request instanceof Request.StartAgain again) {
      check(again.start());
    } else if (request instanceof Request.CreateSchedule create) {
      checkLength("id", create.schedule().id());
      checkLength("type", create.schedule().type());
    }
    for (RecordComponent text : STRING_COMPONENTS.get(request.getClass())) {
      String value = read(text, request);
      if (value == null) {
        throw new NullPointerException(
            text.getName()
                + " must not be null: "
                + request.getClass().getSimpleName()
                + " was not sent");
      }
      if (!UNLIMITED.contains(text.getName())) {
        checkLength(text.getName(), value);
      }
    }
  }

  private static void checkLength(String what, String name) {
    if (name.length() > MAX_NAME_CHARS) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          String.format(
              Locale.ROOT,
              "the request was not sent: its %s \"%s\" has %d characters, but IDs and names have at most 256 bytes",
              what,
              Texts.cut(name, 40),
              name.length()));
    }
  }

  private static @Nullable String read(RecordComponent component, Request request) {
    try {
      return (String) component.getAccessor().invoke(request);
    } catch (IllegalAccessException | InvocationTargetException e) {
      throw new LinkageError("a record's component can be read", e);
    }
  }
}
