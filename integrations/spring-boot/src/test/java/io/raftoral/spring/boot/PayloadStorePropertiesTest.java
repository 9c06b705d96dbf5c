package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.PayloadStore;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class PayloadStorePropertiesTest {
  private static ApplicationContextRunner application(String... properties) {
    ApplicationContextRunner runner =
        new ApplicationContextRunner().withUserConfiguration(PayloadStoreConfiguration.class);
    for (String property : properties) {
      runner = runner.withPropertyValues("raftoral.payload-store." + property);
    }
    return runner;
  }

  @Test
  void thereIsNoStoreByDefault() {
    application()
        .run(context ->
            assertThat(context.getBeanProvider(PayloadStore.class).getIfAvailable()).isNull());
  }

  @Test
  void aBucketIsConfiguredWithoutContactingIt() {
    application(
            "s3.bucket=shop",
            "s3.prefix=prod",
            "s3.endpoint=http://127.0.0.1:1",
            "s3.region=us-east-1",
            "s3.access-key=a",
            "s3.secret-key=b",
            "threshold=2KB",
            "max-value-size=8MB",
            "backup-window=3d")
        .run(context -> {
          PayloadStore store = context.getBean(PayloadStore.class);
          assertThat(store.objects()).hasToString("s3://shop/prod/");
          assertThat(store.thresholdBytes()).isEqualTo(2048);
          assertThat(store.maxValueBytes()).isEqualTo(8 << 20);
          assertThat(store.backupWindow()).isEqualTo(Duration.ofDays(3));
        });
  }

  @Test
  void incompleteOrExcessiveSettingsFailTheStart() {
    application("s3.prefix=prod")
        .run(context ->
            assertThat(context).getFailure().hasMessageContaining("s3.bucket is not set"));
    application("directory=values", "max-value-size=5GB")
        .run(
            context -> assertThat(context).getFailure().hasMessageContaining("maximum value size"));
  }
}
