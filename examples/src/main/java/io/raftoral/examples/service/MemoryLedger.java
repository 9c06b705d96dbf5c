package io.raftoral.examples.service;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Records calls in memory, with their arrival times, and detects duplicates by idempotency key. */
public final class MemoryLedger implements Ledger {
  private final List<Entry> entries = new ArrayList<>();
  private final Set<String> keys = new HashSet<>();

  /**
   * A recorded call.
   *
   * @param nanoTime its arrival, by {@link System#nanoTime}
   * @param effective whether it was the first with its idempotency key; like a payment service, the
   *     ledger treats later ones as duplicates
   */
  public record Entry(ServiceCall call, long nanoTime, boolean effective) {}

  @Override
  public synchronized void record(ServiceCall call) {
    entries.add(new Entry(call, System.nanoTime(), keys.add(call.idempotencyKey())));
  }

  /** Returns all calls in arrival order. */
  public synchronized List<Entry> entries() {
    return List.copyOf(entries);
  }

  @Override
  public void close() {
    // There are no resources to release.
  }
}
