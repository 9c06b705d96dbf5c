package io.raftoral.workflow.bytecode;

import java.util.regex.Pattern;

/** What Kotlin's compiler writes into class files that nobody has written into the source. */
public final class KotlinCode {
  private static final Pattern GETTER = Pattern.compile("(get|is)[^a-z].*\\(\\)[^V].*");
  private static final Pattern SETTER = Pattern.compile("set[^a-z].*\\((\\[*(L[^;]*;|[^L\\[]))\\)V");
  private static final Pattern SUFFIX = Pattern.compile("(-[\\w-]+)?(\\$\\w+)?");

  private KotlinCode() {}

  /** Whether a method was written with this name. One that takes a value class gets a hash after it, an internal one its module. */
  public static boolean isNamed(String compiled, String written) {
    return !written.isEmpty() && compiled.startsWith(written) && SUFFIX.matcher(compiled.substring(written.length())).matches();
  }

  /** Whether a method of this descriptor is a {@code suspend fun}. */
  public static boolean suspends(String descriptor) {
    return descriptor.contains("Lkotlin/coroutines/Continuation;)");
  }

  /**
   * Whether a method of such a class looks like the getter or setter of a property.
   *
   * @param signature its name and descriptor
   */
  public static boolean isAccessor(String signature) {
    return GETTER.matcher(signature).matches() || SETTER.matcher(signature).matches();
  }
}
