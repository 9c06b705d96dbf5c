package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto.QueueKey;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordPage;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;

/**
 * Stores and looks up the concurrency keys of all queues.
 *
 * <p>Most keys live only briefly, for a single run or side effect. Storing each under its name
 * would cost a failed lookup and two random writes, which is more than all the rest of queueing.
 * Keys are therefore numbered sequentially, stored on {@link RecordPage}s and looked up in memory.
 * A new key is stored under its name only while {@value #MAX_NUMBERED} numbered keys exist.
 */
public final class ConcurrencyKeyTable {
  /** The limit on numbered keys across all queues. Must be the same on every node. */
  public static final int MAX_NUMBERED = 2_048;

  private final StateWriter writer;
  private int numberedCount;

  ConcurrencyKeyTable(StateWriter writer) {
    this.writer = writer;
  }

  /** Resets the count of numbered keys before the queues are {@linkplain #load reloaded}. */
  void clear() {
    numberedCount = 0;
  }

  /** Reads the numbered keys of a queue. */
  void load(LiveQueue queue) {
    writer.forEach(
        queue.keys.numberedKeys(),
        (storeKey, value) -> {
          QueueKey stored = RecordCodec.parse(QueueKey.parser(), value);
          queue.numberedKeys.put(
              stored.getName(),
              ConcurrencyKeyState.decode(
                  stored.getName(), QueueKeys.trailingNumber(storeKey), stored));
        });
    numberedCount += queue.numberedKeys.size();
  }

  /**
   * Returns the state of a key, which is empty if the key is not in use. A caller that modifies it
   * must call {@link #markChanged}.
   */
  ConcurrencyKeyState get(LiveQueue queue, String name) {
    ConcurrencyKeyState key = queue.numberedKeys.get(name);
    if (key == null && queue.namedKeyCount > 0) {
      key = queue.changedNamedKeys.get(name);
      byte[] stored = key == null ? writer.get(queue.keys.key(name)) : null;
      key =
          stored == null
              ? key
              : ConcurrencyKeyState.decode(
                  name,
                  ConcurrencyKeyState.STORED_BY_NAME,
                  RecordCodec.parse(QueueKey.parser(), stored));
    }
    return key == null ? new ConcurrencyKeyState(name) : key;
  }

  /**
   * Marks a key as changed. Keys are added and removed immediately, because their numbers must not
   * depend on batch boundaries.
   */
  void markChanged(LiveQueue queue, ConcurrencyKeyState key) {
    if (key.isUnused()) {
      remove(queue, key);
      return;
    }
    if (key.number == ConcurrencyKeyState.UNUSED) {
      add(queue, key);
    }
    if (key.number == ConcurrencyKeyState.STORED_BY_NAME) {
      queue.changedNamedKeys.put(key.name, key);
    }
    if (!key.isChanged) {
      key.isChanged = true;
      queue.changedKeys.add(key);
    }
  }

  private void add(LiveQueue queue, ConcurrencyKeyState key) {
    if (numberedCount == MAX_NUMBERED) {
      key.number = ConcurrencyKeyState.STORED_BY_NAME;
      queue.namedKeyCount++;
      return;
    }
    numberedCount++;
    key.number = queue.nextKeyNumber();
    queue.numberedKeys.put(key.name, key);
    if (key.number % RecordPage.CAPACITY == 0) {
      writer.markPageEmpty(queue.keys.key(key.number));
    }
  }

  /** Removes a key from a queue and deletes its record. */
  void remove(LiveQueue queue, ConcurrencyKeyState key) {
    if (key.number == ConcurrencyKeyState.STORED_BY_NAME) {
      queue.namedKeyCount--;
      queue.changedNamedKeys.remove(key.name);
    } else if (key.number != ConcurrencyKeyState.UNUSED) {
      numberedCount--;
      queue.numberedKeys.remove(key.name);
    }
    if (key.isWritten) {
      writer.delete(
          key.number == ConcurrencyKeyState.STORED_BY_NAME
              ? queue.keys.key(key.name)
              : queue.keys.key(key.number));
    }
    key.isWritten = false;
    key.number = ConcurrencyKeyState.UNUSED;
  }

  /**
   * Writes the keys that the batch has changed. A busy key changes with every run, but is written
   * only once.
   */
  void write(LiveQueue queue) {
    for (ConcurrencyKeyState key : queue.changedKeys) {
      key.isChanged = false;
      key.isWritten = key.number != ConcurrencyKeyState.UNUSED;
      if (key.number == ConcurrencyKeyState.STORED_BY_NAME) {
        byte[] nameKey = queue.keys.key(key.name);
        writer.put(nameKey, key.encode().build().toByteArray());
        writer.retainInCache(nameKey);
      } else if (key.isWritten) {
        writer.put(
            queue.keys.key(key.number), key.encode().setName(key.name).build().toByteArray());
      }
    }
    queue.changedKeys.clear();
    queue.changedNamedKeys.clear();
  }
}
