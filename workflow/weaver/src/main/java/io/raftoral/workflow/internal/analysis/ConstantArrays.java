package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Finds the array fields whose every change is visible to a {@link StateTrace}. If the trace has no
 * change, the array is constant, and a query can read it without a replay.
 */
final class ConstantArrays {
  private static final Pattern READERS =
      Pattern.compile(
          "java/util/Arrays.(stream|toString|copyOf|copyOfRange|binarySearch|equals|hashCode)"
              + "|java/lang/String.join|.*[.]clone");

  private final Map<Target, Boolean> tracked = new HashMap<>();

  /** Records an assignment, and whether the value is an unshared array of immutable elements. */
  void assign(Target field, boolean isTrackable) {
    tracked.merge(field, isTrackable, Boolean::logicalAnd);
  }

  /** Records that a value goes where the trace cannot follow it. */
  void escape(Aliases value) {
    value.only(Aliases.FieldArray.class).forEach(each -> tracked.put(each.target(), false));
  }

  void onLibraryCall(String owner, String name, String descriptor, Aliases operands) {
    boolean copiesVarargs =
        owner.startsWith("java/util/") && name.equals("of") && descriptor.startsWith("([");
    if (!copiesVarargs && !READERS.matcher(owner + "." + name).matches()) {
      escape(operands);
    }
  }

  boolean isTracked(Target field) {
    return tracked.getOrDefault(field, false);
  }
}
