package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.ValueReference;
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
  private @Nullable Downloaded latestDownload;

  /**
   * Reserves memory for the latest download until the value counts towards the run's own size. In a
   * probe, which replays a run only to inspect it, the reservation covers all downloads.
   */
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

  /**
   * Uploads a large value, and returns a reference to it once it is durable. A small value is
   * returned unchanged.
   */
  public byte[] upload(Envelopes envelopes, byte[] json) {
    if (!envelopes.isLarge(json)) {
      return json;
    }
    busy = true;
    // The value is in memory already. Counting it keeps further runs from loading during an outage
    // of the payload store.
    try (RunMemory.Transfer reservation = newTransfer()) {
      reservation.add(json.length);
      return branch.withCodec(() -> envelopes.offload(host.info().workflowId(), json));
    } finally {
      endTransfer();
    }
  }

  /**
   * Downloads a value and returns its JSON. Shadows do not download values: this node stops
   * shadowing the run instead, and replays it if it becomes the owner.
   */
  byte[] download(String what, ValueReference reference) {
    Downloaded cachedDownload = latestDownload;
    if (cachedDownload != null && cachedDownload.reference.equals(reference)) {
      return cachedDownload.json;
    }
    onNextOperation();
    Envelopes envelopes = services.config().envelopes();
    busy = true;
    try {
      awaitMemory(reference.jsonBytes());
      byte[] json =
          branch.withCodec(() -> envelopes.open(what, reference.encode()), reference.jsonBytes());
      latestDownload = new Downloaded(reference, json);
      return json;
    } finally {
      endTransfer();
    }
  }

  private void endTransfer() {
    branch.markProgress();
    busy = false;
  }

  /**
   * Waits until the memory budget has capacity for a download. The branch is not marked as parked,
   * because that would mean that its replay has caught up.
   */
  private void awaitMemory(int jsonBytes) {
    while (true) {
      EngineRuntime.EngineThread currentThread;
      try (ShortLock _ = host.hold()) {
        branch.incarnation().checkAlive();
        if (!host.isActive() && !host.isProbe()) {
          host.stopShadowing();
          branch.incarnation().checkAlive();
        }
        if (host.residency().tryReserveDownload(memory, jsonBytes)) {
          return;
        }
        currentThread = branch.ownThread();
      }
      sleep(Objects.requireNonNull(currentThread), MEMORY_POLL_MS);
    }
  }

  /**
   * Returns the JSON of a value to the body of this branch's effect, which may have its own thread.
   * The run is reported as blocked while the store fails.
   *
   * @throws PayloadException if the value cannot be decrypted
   */
  public byte[] downloadInEffect(
      String what, ValueReference reference, EngineRuntime.EngineThread currentThread) {
    boolean blocked = false;
    try {
      while (true) {
        try (RunMemory.Transfer reservation = newTransfer()) {
          while (!tryReserve(reservation, reference.jsonBytes())) {
            sleep(currentThread, MEMORY_POLL_MS);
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
        sleep(currentThread, RETRY_MS);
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

  private void sleep(EngineRuntime.EngineThread currentThread, long ms) {
    EngineRuntime.Cancellable timer = services.runtime().schedule(ms, currentThread::wake);
    services.runtime().park();
    timer.cancel();
  }

  /** Whether the thread waits for the store or for memory, and so is not stuck. Any thread. */
  boolean isBusy() {
    return busy;
  }

  void onNextOperation() {
    latestDownload = null;
    if (!host.isProbe()) {
      memory.close();
    }
  }

  /** Called when the thread parks or ends. A download that will be retried keeps its memory. */
  void release() {
    if (!busy) {
      latestDownload = null;
      memory.close();
    }
  }
}
