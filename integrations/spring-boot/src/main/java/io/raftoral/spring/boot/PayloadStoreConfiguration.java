package io.raftoral.spring.boot;

import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.unit.DataSize;

/** Opens the payload store that the properties describe, if any, and closes it at shutdown. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(PayloadStoreProperties.class)
class PayloadStoreConfiguration implements DisposableBean {
  private @Nullable ObjectStore objects;

  @Bean
  @ConditionalOnMissingBean
  @Nullable PayloadStore raftoralPayloadStore(PayloadStoreProperties properties) {
    objects =
        new ObjectStoreProperties(properties.directory(), properties.s3())
            .open(PayloadStoreProperties.PREFIX);
    return objects == null
        ? null
        : PayloadStore.of(objects)
            .withThresholdBytes(bytes(properties.threshold()))
            .withMaxValueBytes(bytes(properties.maxValueSize()))
            .withBackupWindow(properties.backupWindow());
  }

  private static int bytes(DataSize size) {
    return Math.clamp(size.toBytes(), 0, Integer.MAX_VALUE);
  }

  @Override
  public void destroy() throws Exception {
    if (objects instanceof AutoCloseable closeable) {
      closeable.close();
    }
  }
}
