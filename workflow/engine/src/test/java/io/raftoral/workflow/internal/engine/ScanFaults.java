package io.raftoral.workflow.internal.engine;

import io.raftoral.storage.StateStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;

/** Makes the scans of node 1's store fail temporarily, while its writes succeed. */
final class ScanFaults {
  private final TestCluster cluster;
  private volatile boolean failing;

  /** Restarts node 1 with a faulty store, and elects it. */
  ScanFaults(TestCluster cluster) {
    this.cluster = cluster;
    cluster.crash(1);
    cluster.node(1).storeWrapper = this::wrap;
    cluster.restart(1);
    cluster.elect(1);
    cluster.settle();
  }

  /** Advances the clock while every scan fails. */
  void failFor(long durationMs) {
    failing = true;
    cluster.advance(durationMs);
    failing = false;
  }

  private StateStore wrap(StateStore store) {
    return (StateStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StateStore.class},
            (_, method, arguments) -> {
              if (failing && method.getName().equals("scan")) {
                throw new UncheckedIOException(new IOException("injected read error"));
              }
              return method.invoke(store, arguments);
            });
  }
}
