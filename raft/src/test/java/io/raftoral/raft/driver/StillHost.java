package io.raftoral.raft.driver;

/** A host whose clock stands still until a test moves it, and that notes how soon it was asked to wake the loop. */
final class StillHost implements DriverHost {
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
