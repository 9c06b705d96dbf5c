package io.raftoral.storage;

import org.jspecify.annotations.Nullable;

/**
 * An ordered key-value store that holds the applied state of every group on a node.
 *
 * <p>Keys are ordered as unsigned bytes. Batches are atomic and immediately visible. They become
 * durable later, in write order, so a crash preserves a prefix of them. The applier therefore
 * includes the applied index in each batch, and replays the log from there.
 *
 * <p>Any thread may read. Only one thread at a time may write a given group's batches.
 */
public interface StateStore extends AutoCloseable {

  /** The value of {@code key}, or null. */
  byte @Nullable [] get(byte[] key);

  /** Writes a batch atomically. The batch is empty afterwards and may be used again. */
  void write(Batch batch);

  /** A new, empty batch. */
  Batch newBatch();

  /**
   * Iterates over the keys in {@code [from, to)} of a consistent snapshot.
   *
   * @param visitor returns whether to continue
   */
  void scan(byte[] from, byte[] to, Visitor visitor);

  /** Like {@link #scan}, from the greatest key below {@code to} downwards. */
  void scanBackwards(byte[] from, byte[] to, Visitor visitor);

  /**
   * Performs an ascending skip scan of {@code [from, to)}, in which the visitor chooses the next
   * key to seek to. Cheaper than one {@link #scan} per key when the keys are far apart. The visitor
   * may read the store.
   */
  void skipScan(byte[] from, byte[] to, SeekingVisitor visitor);

  /**
   * Returns a key, at or above {@code from}, such that the store has no key from {@code from} up to
   * it. This only lets callers skip empty ranges: a store for which the lookup could be slow, as it
   * is across RocksDB's tombstones, returns {@code from}.
   */
  default byte[] skipGap(byte[] from) {
    return from;
  }

  /**
   * Returns a point-in-time view that later writes do not affect. It is cheap, but must be closed.
   */
  View view();

  /**
   * Starts replacing all keys in {@code [from, to)}. The new content may be larger than memory. A
   * range has one replacement at a time; data staged by an earlier one is discarded.
   *
   * @param from also identifies the range, so it must differ between concurrent replacements
   */
  Replacement replace(byte[] from, byte[] to);

  /** Makes everything durable that was written so far. Blocks. */
  void flush();

  @Override
  void close();

  /** Changes that take effect together. Not safe for use by several threads. */
  interface Batch {
    /**
     * Sets {@code key} to {@code value}. Both are copied or must not change until the batch is
     * written.
     */
    void put(byte[] key, byte[] value);

    /** Sets {@code key} to the {@code length} bytes that {@code value} writes right now. */
    void put(byte[] key, int length, ValueWriter value);

    /** Removes {@code key}, if it is there. */
    void delete(byte[] key);

    /** Removes all keys in {@code [from, to)}. */
    void deleteRange(byte[] from, byte[] to);
  }

  /** Writes a value directly into the batch's buffer. */
  @FunctionalInterface
  interface ValueWriter {
    /** Writes exactly the declared number of bytes, starting at {@code at}. */
    void write(byte[] into, int at);
  }

  /** A point-in-time view of the store. Not thread-safe. */
  interface View extends AutoCloseable {
    /** Iterates over the keys in {@code [from, to)}. */
    void scan(byte[] from, byte[] to, Visitor visitor);

    /** May be called twice, and after the store was closed. */
    @Override
    void close();
  }

  /** Staged content that will replace a key range. Not thread-safe. */
  interface Replacement extends AutoCloseable {
    /**
     * Stages a key and its value.
     *
     * @throws IllegalArgumentException if the key is outside the range or not greater than the
     *     previous key
     */
    void put(byte[] key, byte[] value);

    /**
     * Replaces the old content atomically and durably. After a power loss during the call, the
     * store opens with either the old or the new content. The range must not be written
     * concurrently.
     */
    void install();

    /** Discards the staged content unless it was installed. Idempotent. */
    @Override
    void close();
  }

  /** The visitor of a skip scan. */
  @FunctionalInterface
  interface SeekingVisitor {
    /** Returns the key to seek to next, which must be greater than {@code key}, or null to stop. */
    byte @Nullable [] visit(byte[] key, byte[] value);
  }

  /** Receives the keys and values of a scan. */
  @FunctionalInterface
  interface Visitor {
    /** Returns whether to continue. */
    boolean visit(byte[] key, byte[] value);
  }
}
