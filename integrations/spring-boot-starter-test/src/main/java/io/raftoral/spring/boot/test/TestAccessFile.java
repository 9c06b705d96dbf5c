package io.raftoral.spring.boot.test;

import io.raftoral.spring.boot.NodeBuilderCustomizer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * Hides {@code raftoral.access-file} from the test node, which has no TLS and so cannot identify
 * clients. An empty value cannot override the property, because that is rejected.
 *
 * @param hasSslBundle whether the application takes its certificates from the bundle that the test
 *     node ignores. Otherwise its own customizer may provide them, and the access file then applies
 */
record TestAccessFile(ListableBeanFactory beans, boolean hasSslBundle)
    implements ConfigurationPropertiesBindHandlerAdvisor {
  static final String BEAN = "raftoralTestAccessFile";

  private static final ConfigurationPropertyName PROPERTY =
      ConfigurationPropertyName.of("raftoral.access-file");

  @Override
  public BindHandler apply(BindHandler next) {
    return new AbstractBindHandler(next) {
      @Override
      public <T> @Nullable Bindable<T> onStart(
          ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        return name.equals(PROPERTY) && (hasSslBundle || !hasApplicationCustomizer())
            ? null
            : super.onStart(name, target, context);
      }
    };
  }

  private boolean hasApplicationCustomizer() {
    String ownPackage = NodeBuilderCustomizer.class.getPackageName();
    return Arrays.stream(beans.getBeanNamesForType(NodeBuilderCustomizer.class, true, false))
        .map(beans::getType)
        .anyMatch(
            type -> type == null || type.isInterface() || !type.getName().startsWith(ownPackage));
  }
}
