package io.raftoral.storage.memory;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.StateStoreContract;

/** Runs the state store contract on an in-memory disk that loses unsynced writes in a crash. */
class MemoryStateStoreContractTest extends StateStoreContract {
  @Override
  protected Harness newHarness() {
    return new Harness() {
      private final MemoryDisk disk = new MemoryDisk();

      @Override
      public StateStore open() {
        return new MemoryStateStore(disk);
      }

      @Override
      public void abandon() {
        disk.crash(0);
      }
    };
  }
}
