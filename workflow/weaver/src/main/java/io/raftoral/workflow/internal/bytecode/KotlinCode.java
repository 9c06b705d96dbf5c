package io.raftoral.workflow.internal.bytecode;

import java.util.regex.Pattern;

/** Recognizes code that the Kotlin compiler generates. */
public final class KotlinCode {
  private static final Pattern GETTER = Pattern.compile("(get|is)[^a-z].*\\(\\)[^V].*");
  private static final Pattern SETTER =
      Pattern.compile("set[^a-z].*\\((\\[*(L[^;]*;|[^L\\[]))\\)V");
  private static final Pattern SUFFIX = Pattern.compile("(-[\\w-]+)?(\\$\\w+)?");

  private KotlinCode() {}

  /**
   * Whether a compiled method name matches a source name. Kotlin appends a hash for value class
   * parameters, and the module name for internal methods.
   */
  public static boolean isNamed(String compiled, String written) {
    return !written.isEmpty()
        && compiled.startsWith(written)
        && SUFFIX.matcher(compiled.substring(written.length())).matches();
  }

  /** Whether a method of this descriptor is a {@code suspend fun}. */
  public static boolean suspends(String descriptor) {
    return descriptor.contains("Lkotlin/coroutines/Continuation;)");
  }

  /**
   * Whether a method of a Kotlin class looks like the getter or setter of a property.
   *
   * @param signature its name and descriptor
   */
  public static boolean isAccessor(String signature) {
    return GETTER.matcher(signature).matches() || SETTER.matcher(signature).matches();
  }
}
