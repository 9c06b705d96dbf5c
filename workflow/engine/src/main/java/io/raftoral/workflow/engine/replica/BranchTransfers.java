package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.payload.LargeValues;
import io.raftoral.workflow.payload.ValueReference;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Moves a branch's large values to and from the payload store, within the memory budget. Failures
 * are handled {@linkplain Branch#withCodec like those of the codec}, and never reach workflow code.
 * Confined to the branch's thread, unless a method says otherwise.
 */
public final class BranchTransfers {
  static final long MEMORY_POLL_MS = 50;
  private static final long RETRY_MS = 2_000;

  private final Branch branch;
  private final RunHost host;
  private final RunServices services;

  /** The latest download. One operation may read a value several times, to check and deliver it. */
  private @Nullable Downloaded latest;

  /** Covers the latest download until the run is charged for it, or all downloads of a probe. */
  private final RunMemory.Transfer memory;

  private volatile boolean busy;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Downloaded(ValueReference reference, byte[] json) {}

  BranchTransfers(Branch branch) {
    this.branch = branch;
    host = branch.incarnation().host();
    services = branch.services();
    memory = newTransfer();
  }

  private RunMemory.Transfer newTransfer() {
    return services.memory().new Transfer();
  }

  /** Returns the reference to a value that is durable in the store, or a small value itself. */
  public byte[] upload(Envelopes envelopes, byte[] json) {
    if (!envelopes.isLarge(json)) {
      return json;
    }
    busy = true;
    // The value is in memory already. Counting it keeps further runs from loading in an outage.
    try (RunMemory.Transfer held = newTransfer()) {
      held.add(json.length);
      return branch.withCodec(() -> envelopes.offload(json));
    } finally {
      endTransfer();
    }
  }

  /** Returns the JSON of a value. A shadow ends here instead, and the run is on cold standby. */
  byte[] download(String what, ValueReference reference) {
    Downloaded known = latest;
    if (known != null && known.reference.equals(reference)) {
      return known.json;
    }
    onNextOperation();
    Envelopes envelopes = services.config().envelopes();
    busy = true;
    try {
      awaitMemory(reference.jsonBytes());
      byte[] json =
          branch.withCodec(() -> envelopes.open(what, reference.encode()), reference.jsonBytes());
      latest = new Downloaded(reference, json);
      return json;
    } finally {
      endTransfer();
    }
  }

  private void endTransfer() {
    branch.markProgress();
    busy = false;
  }

  /** The branch is not marked as parked, because that would mean that its replay has caught up. */
  private void awaitMemory(int jsonBytes) {
    while (true) {
      EngineRuntime.EngineThread self;
      try (ShortLock _ = host.hold()) {
        branch.incarnation().checkAlive();
        if (!host.isActive() && !host.isProbe()) {
          host.stopShadowing();
          branch.incarnation().checkAlive();
        }
        if (host.residency().tryReserveDownload(memory, jsonBytes)) {
          return;
        }
        self = branch.ownThread();
      }
      sleep(Objects.requireNonNull(self), MEMORY_POLL_MS);
    }
  }

  /**
   * Returns the JSON of a value to the body of this branch's effect, which may have its own thread.
   * The run is reported as blocked while the store fails.
   *
   * @throws PayloadException if the value cannot be decrypted
   */
  public byte[] downloadInEffect(
      String what, ValueReference reference, EngineRuntime.EngineThread self) {
    boolean blocked = false;
    try {
      while (true) {
        try (RunMemory.Transfer held = newTransfer()) {
          while (!tryReserve(held, reference.jsonBytes())) {
            sleep(self, MEMORY_POLL_MS);
          }
          return services.config().envelopes().open(what, reference.encode());
        } catch (PayloadException failed) {
          if (!LargeValues.isFailure(failed) && !Envelopes.isCodecOutage(failed)) {
            throw failed;
          }
          if (!blocked) {
            try (ShortLock _ = host.hold()) {
              host.blockage().beginKeyWait(failed);
              blocked = true;
            }
          }
        }
        sleep(self, RETRY_MS);
      }
    } finally {
      if (blocked) {
        try (ShortLock _ = host.hold()) {
          host.blockage().endKeyWait();
        }
      }
    }
  }

  private boolean tryReserve(RunMemory.Transfer transfer, int jsonBytes) {
    try (ShortLock _ = host.hold()) {
      branch.incarnation().checkAlive();
      return host.residency().tryReserveDownload(transfer, jsonBytes);
    }
  }

  private void sleep(EngineRuntime.EngineThread self, long ms) {
    EngineRuntime.Cancellable alarm = services.runtime().schedule(ms, self::wake);
    services.runtime().park();
    alarm.cancel();
  }

  /** Whether the thread waits for the store or for memory, and so is not stuck. Any thread. */
  boolean isBusy() {
    return busy;
  }

  void onNextOperation() {
    latest = null;
    if (!host.isProbe()) {
      memory.close();
    }
  }

  /** Called when the thread parks or ends. A download that will be retried keeps its memory. */
  void release() {
    if (!busy) {
      latest = null;
      memory.close();
    }
  }
}
