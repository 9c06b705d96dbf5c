package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Child JVMs that each have their own {@link CpuQuota}. */
public final class QuotaProcesses extends ClusterProcesses {
  private static final int HEAP_MIB = 512;

  private final Map<String, CpuQuota> quotas = new TreeMap<>();

  public QuotaProcesses(Path directory) {
    super(directory);
  }

  /** Starts a JVM whose quota is initially unlimited. */
  public void launch(String name, Class<?> main, List<String> arguments) throws IOException {
    quotas.put(name, CpuQuota.create());
    launch(name, quota(name).wrap(ChildJvm.command(HEAP_MIB, main, arguments)));
  }

  public CpuQuota quota(String name) {
    return Objects.requireNonNull(quotas.get(name), name);
  }

  @Override
  public void close() {
    super.close();
    quotas.values().forEach(CpuQuota::close);
  }
}
