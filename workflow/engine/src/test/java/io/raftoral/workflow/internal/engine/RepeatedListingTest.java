package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RepeatedListingTest {
  @Test
  void cleanupEndsIfTheStoreRepeatsTheLastName(@TempDir Path directory) throws IOException {
    ObjectStore files = ObjectStore.directory(directory);
    files.put("transfers/0-" + "a".repeat(32), new byte[1]);
    AtomicInteger listings = new AtomicInteger();
    ObjectStore repeating =
        (ObjectStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ObjectStore.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("list")) {
                    if (listings.incrementAndGet() > 100) {
                      throw new IOException("the cleanup loops");
                    }
                    arguments[1] = "";
                  }
                  return method.invoke(files, arguments);
                });
    TestCluster cluster =
        TestCluster.unopened(
            1,
            config -> config.withEnvelopes(Envelopes.NONE.withStore(PayloadStore.of(repeating))));
    cluster.open().elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(Duration.ofHours(50).toMillis());
    assertThat(files.list("", "", 1)).isEmpty();
  }
}
