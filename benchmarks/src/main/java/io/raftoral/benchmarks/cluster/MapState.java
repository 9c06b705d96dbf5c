package io.raftoral.benchmarks.cluster;

/**
 * One node's storage for the replicated map of a {@link MapCluster}. Only {@link #durableIndex} is
 * thread-safe.
 */
interface MapState extends AutoCloseable {
  /**
   * Stores a command: a 4-byte key, an 8-byte operation number and the value. The caller must not
   * modify it later.
   */
  void assign(int key, byte[] command);

  /** Ends a batch of {@code bytes} bytes whose last entry is {@code index}. */
  void applied(long index, long bytes);

  /** Returns the index up to which the map would survive a power failure. */
  long durableIndex();

  @Override
  void close();
}
