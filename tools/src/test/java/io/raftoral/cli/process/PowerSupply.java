package io.raftoral.cli.process;

import io.raftoral.storage.testing.LoopDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Simulates power failures. Each node has its own loop device, which loses its unsynced writes. */
final class PowerSupply implements AutoCloseable {
  private final Map<String, LoopDisk> disks = new TreeMap<>();

  private PowerSupply() {}

  /** Mounts a disk at each node's data directory. */
  static PowerSupply of(Path directory) throws IOException, InterruptedException {
    PowerSupply power = new PowerSupply();
    try {
      for (String name : NodeProcesses.NAMES) {
        power.disks.put(
            name, LoopDisk.create(directory.resolve(name + ".disk"), directory.resolve(name)));
      }
      return power;
    } catch (Throwable unusable) {
      power.close();
      throw unusable;
    }
  }

  /** Cuts the power of the named nodes simultaneously. They can be restarted when this returns. */
  void cut(ProcessCluster cluster, List<String> names) throws IOException, InterruptedException {
    for (String name : names) {
      long pid = cluster.nodes().process(name).pid();
      if (ProcessHandle.of(pid).isPresent()) {
        LoopDisk.freeze(pid);
      }
    }
    List<LoopDisk> affectedDisks = names.stream().map(disks::get).toList();
    for (LoopDisk disk : affectedDisks) {
      disk.shutDown();
    }
    cluster.kill(names);
    for (LoopDisk disk : affectedDisks) {
      disk.mountAgain();
    }
  }

  @Override
  public void close() {
    disks.values().forEach(LoopDisk::close);
  }
}
