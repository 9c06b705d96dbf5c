package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto.QueueKey;
import io.raftoral.workflow.engine.state.codec.QueueKeys;
import io.raftoral.workflow.engine.state.codec.RecordPage;
import io.raftoral.workflow.engine.state.codec.Stored;
import io.raftoral.workflow.engine.state.store.StateWriter;

/**
 * Stores and looks up the concurrency keys of all queues.
 *
 * <p>Most keys live only briefly, for a single run or side effect. Storing each under its name would cost a failed
 * lookup and two random writes, which is more than all the rest of queueing. Keys are therefore numbered sequentially,
 * stored on {@link RecordPage}s and looked up in memory. A new key is stored under its name only while
 * {@value #MAX_NUMBERED} numbered keys exist.
 */
public final class LiveKeys {
  /** The limit on numbered keys across all queues. Part of the state machine. */
  public static final int MAX_NUMBERED = 2_048;

  private final StateWriter writer;
  private int numbered;

  LiveKeys(StateWriter writer) {
    this.writer = writer;
  }

  /** Resets the count of numbered keys before the queues are {@linkplain #load reloaded}. */
  void clear() {
    numbered = 0;
  }

  /** Reads the numbered keys of a queue. */
  void load(LiveQueue queue) {
    writer.each(
        queue.keys.numberedKeys(),
        (at, value) -> {
          QueueKey stored = Stored.parse(QueueKey.parser(), value);
          queue.numberedKeys.put(stored.getName(), LiveKey.decode(stored.getName(), QueueKeys.number(at), stored));
        });
    numbered += queue.numberedKeys.size();
  }

  /**
   * Returns the state of a key, which is empty if the key is not in use. A caller that modifies it must call
   * {@link #changed}.
   */
  LiveKey get(LiveQueue queue, String name) {
    LiveKey key = queue.numberedKeys.get(name);
    if (key == null && queue.namedKeys > 0) {
      key = queue.changedNamedKeys.get(name);
      byte[] stored = key == null ? writer.get(queue.keys.key(name)) : null;
      key = stored == null ? key : LiveKey.decode(name, LiveKey.NAMED, Stored.parse(QueueKey.parser(), stored));
    }
    return key == null ? new LiveKey(name) : key;
  }

  /**
   * Marks a key as changed. Keys are added and removed immediately, because their numbers must not depend on batch
   * boundaries.
   */
  void changed(LiveQueue queue, LiveKey key) {
    if (key.isOver()) {
      remove(queue, key);
      return;
    }
    if (key.number == LiveKey.NOWHERE) {
      add(queue, key);
    }
    if (key.number == LiveKey.NAMED) {
      queue.changedNamedKeys.put(key.name, key);
    }
    if (!key.isChanged) {
      key.isChanged = true;
      queue.changedKeys.add(key);
    }
  }

  private void add(LiveQueue queue, LiveKey key) {
    if (numbered == MAX_NUMBERED) {
      key.number = LiveKey.NAMED;
      queue.namedKeys++;
      return;
    }
    numbered++;
    key.number = queue.nextKeyNumber();
    queue.numberedKeys.put(key.name, key);
    if (key.number % RecordPage.SIZE == 0) {
      writer.beginsPage(queue.keys.key(key.number));
    }
  }

  /** Removes a key from a queue and deletes its record. */
  void remove(LiveQueue queue, LiveKey key) {
    if (key.number == LiveKey.NAMED) {
      queue.namedKeys--;
      queue.changedNamedKeys.remove(key.name);
    } else if (key.number != LiveKey.NOWHERE) {
      numbered--;
      queue.numberedKeys.remove(key.name);
    }
    if (key.isWritten) {
      writer.delete(key.number == LiveKey.NAMED ? queue.keys.key(key.name) : queue.keys.key(key.number));
    }
    key.isWritten = false;
    key.number = LiveKey.NOWHERE;
  }

  /** Writes the keys that the batch has changed. A busy key changes with every run, but is written only once. */
  void write(LiveQueue queue) {
    for (LiveKey key : queue.changedKeys) {
      key.isChanged = false;
      key.isWritten = key.number != LiveKey.NOWHERE;
      if (key.number == LiveKey.NAMED) {
        byte[] named = queue.keys.key(key.name);
        writer.put(named, key.encode().build().toByteArray());
        writer.keep(named);
      } else if (key.isWritten) {
        writer.put(queue.keys.key(key.number), key.encode().setName(key.name).build().toByteArray());
      }
    }
    queue.changedKeys.clear();
    queue.changedNamedKeys.clear();
  }
}
