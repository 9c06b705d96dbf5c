package io.raftoral.raft.driver;

/** A host with a manually advanced clock, which records the last requested wake-up delay. */
final class ManualClockHost implements DriverHost {
  long nanos = -3;
  long wakesWithinNanos;

  @Override
  public void wake() {}

  @Override
  public void wakeWithin(long atMost) {
    wakesWithinNanos = atMost;
  }

  @Override
  public void runApply(long group, Runnable task) {}

  @Override
  public long nanoTime() {
    return nanos;
  }

  @Override
  public void failed(Throwable cause) {}
}
