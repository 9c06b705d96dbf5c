package io.raftoral.spring.boot.test;

import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.unit.DataSize;

/** Replaces the payload store that an application's properties name with a temporary directory. */
final class TestPayloadStore {
  private static final String BEAN = "raftoralTestPayloadStore";
  private static final String PREFIX = "raftoral.payload-store.";

  private TestPayloadStore() {}

  static void registerIfConfigured(ConfigurableApplicationContext context) throws IOException {
    Binder binder = Binder.get(context.getEnvironment());
    if (!binder.bind(PREFIX + "directory", String.class).isBound()
        && !binder.bind(PREFIX + "s3.bucket", String.class).isBound()) {
      return;
    }
    Path directory = Files.createTempDirectory("raftoral-test-payloads-");
    PayloadStore store = PayloadStore.of(ObjectStore.directory(directory));
    context
        .getBeanFactory()
        .registerSingleton(
            BEAN,
            store
                .withThresholdBytes(bytes(binder, "threshold", store.thresholdBytes()))
                .withMaxValueBytes(bytes(binder, "max-value-size", store.maxValueBytes())));
    if (context.getBeanFactory() instanceof DefaultSingletonBeanRegistry registry) {
      registry.registerDisposableBean(BEAN, () -> FileSystemUtils.deleteRecursively(directory));
    }
  }

  private static int bytes(Binder binder, String name, int defaultBytes) {
    var size = binder.bind(PREFIX + name, DataSize.class);
    return size.isBound() ? Math.toIntExact(size.get().toBytes()) : defaultBytes;
  }
}
