package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Distinguishes compiler-generated wrappers of method references from similar methods. */
class WrappersTest {
  static final class Target {
    String run(long first, String second, int third) {
      return first + second + third;
    }

    Object boxed(Integer value) {
      return value;
    }
  }

  static String passes(Target target, long first, String second, int third) {
    return target.run(first, second, third);
  }

  static Object boxes(Target target, int value) {
    return target.boxed(value);
  }

  static Object casts(Object target, Object value) {
    return ((Target) target).boxed((Integer) value);
  }

  static String swaps(Target target, long first, String second, int third) {
    return target.run(third, second, (int) first);
  }

  static String givesAConstant(Target target, long first, String second, int third) {
    return target.run(first, "x", third);
  }

  static String decides(Target target, long first, String second, int third) {
    return first > 0 ? target.run(first, second, third) : "";
  }

  static String callsTwice(Target target, long first, String second, int third) {
    target.run(first, second, third);
    return target.run(first, second, third);
  }

  static void hasNoCall() {}

  @Test
  void unwrapsAMethodThatOnlyForwardsItsParameters() {
    assertThat(wrapped("passes")).isEqualTo("run");
    assertThat(wrapped("boxes")).isEqualTo("boxed");
    assertThat(wrapped("casts")).isEqualTo("boxed");
  }

  @Test
  void doesNotUnwrapAMethodWithAdditionalLogic() {
    assertThat(wrapped("swaps")).isNull();
    assertThat(wrapped("givesAConstant")).isNull();
    assertThat(wrapped("decides")).isNull();
    assertThat(wrapped("callsTwice")).isNull();
    assertThat(wrapped("hasNoCall")).isNull();
  }

  private static @Nullable String wrapped(String name) {
    for (java.lang.reflect.Method each : WrappersTest.class.getDeclaredMethods()) {
      if (each.getName().equals(name)) {
        Wrappers.Forwarding wrapper =
            Wrappers.wrapped(
                WrappersTest.class.getClassLoader(),
                WrappersTest.class.getName().replace('.', '/'),
                name,
                WorkflowClass.descriptor(each));
        return wrapper == null ? null : wrapper.call().method();
      }
    }
    throw new AssertionError(name);
  }
}
