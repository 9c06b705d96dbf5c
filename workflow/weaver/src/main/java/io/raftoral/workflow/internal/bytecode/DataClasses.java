package io.raftoral.workflow.internal.bytecode;

import java.lang.reflect.Modifier;
import java.util.List;

/** Tells data classes from services, in the same way for class files and for loaded classes. */
public final class DataClasses {
  private DataClasses() {}

  /** Whether a field with these modifiers is part of an object's state. */
  public static boolean isState(int modifiers) {
    return !Modifier.isStatic(modifiers) && !Modifier.isTransient(modifiers);
  }

  /** Whether a field is state that is neither public nor has a getter. A data class has none. */
  public static boolean isHidden(String field, int modifiers, List<String> methods) {
    return isState(modifiers)
        && !Modifier.isPublic(modifiers)
        && methods.stream()
            .noneMatch(each ->
                each.equals(field)
                    || each.equalsIgnoreCase("get" + field)
                    || each.equalsIgnoreCase("is" + field));
  }
}
