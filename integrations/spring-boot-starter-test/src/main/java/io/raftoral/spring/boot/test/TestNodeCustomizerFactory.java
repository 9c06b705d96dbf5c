package io.raftoral.spring.boot.test;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContextAnnotationUtils;

/**
 * Applies {@link TestNodeCustomizer} to test classes that have {@link AutoConfigureRaftoral}. This
 * factory is registered in {@code META-INF/spring.factories}.
 */
final class TestNodeCustomizerFactory implements ContextCustomizerFactory {
  @Override
  public @Nullable ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    return TestContextAnnotationUtils.hasAnnotation(testClass, AutoConfigureRaftoral.class)
        ? new TestNodeCustomizer()
        : null;
  }
}
