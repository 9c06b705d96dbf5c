package io.raftoral.benchmarks.cluster;

/** One node's storage for the map. Only {@link #durableIndex} is thread-safe. */
interface MapState extends AutoCloseable {
  /** Stores a command, {@code key:4 number:8 value…}. The caller must not modify it later. */
  void assign(int key, byte[] command);

  /** Ends a batch of {@code bytes} bytes whose last entry is {@code index}. */
  void applied(long index, long bytes);

  /** Returns the index up to which the map would survive a power failure. */
  long durableIndex();

  @Override
  void close();
}
