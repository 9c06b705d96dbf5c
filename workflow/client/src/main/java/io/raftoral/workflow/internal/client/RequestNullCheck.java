package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.internal.wire.Request;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;

/**
 * Rejects null strings in a request, such as a missing ID, on the caller's thread. A later failure
 * on a node would not show the caller's stack.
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

  private RequestNullCheck() {}

  /**
   * Validates a request.
   *
   * @throws NullPointerException that names what is missing
   */
  static void check(Request request) {
    if (request instanceof Request.StartAgain again) {
      check(again.start());
    }
    for (RecordComponent text : STRING_COMPONENTS.get(request.getClass())) {
      if (isNull(text, request)) {
        throw new NullPointerException(
            text.getName()
                + " must not be null: "
                + request.getClass().getSimpleName()
                + " was not sent");
      }
    }
  }

  private static boolean isNull(RecordComponent component, Request request) {
    try {
      return component.getAccessor().invoke(request) == null;
    } catch (IllegalAccessException | InvocationTargetException e) {
      throw new LinkageError("a record's component can be read", e);
    }
  }
}
