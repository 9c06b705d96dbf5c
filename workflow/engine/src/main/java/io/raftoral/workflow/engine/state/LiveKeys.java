package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto.QueueKey;

/**
 * Keeps what queues have of their keys. Most keys come and go within moments, with the one run or side effect that has them. Under its
 * name each would cost the store a look in vain and two writes at random places, more than all else that it takes to wait. So keys are
 * numbered as they come, stored on {@link RecordPage}s, and found in memory. Only those that come while there are {@value #MAX_NUMBERED}
 * are stored under their names.
 */
final class LiveKeys {
  /** In all queues together. Part of the state machine. */
  static final int MAX_NUMBERED = 2_048;

  private final StateWriter writer;
  private int numbered;

  LiveKeys(StateWriter writer) {
    this.writer = writer;
  }

  /** The store may hold another state, whose queues are {@linkplain #load loaded} next. */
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

  /** What a queue has of a key, which may be nothing. Whoever changes it says so. */
  LiveKey get(LiveQueue queue, String name) {
    LiveKey key = queue.numberedKeys.get(name);
    if (key == null && queue.namedKeys > 0) {
      key = queue.changedNamedKeys.get(name);
      byte[] stored = key == null ? writer.get(queue.keys.key(name)) : null;
      key = stored == null ? key : LiveKey.decode(name, LiveKey.NAMED, Stored.parse(QueueKey.parser(), stored));
    }
    return key == null ? new LiveKey(name) : key;
  }

  /** Whether a key comes or goes is decided at once: its number must not depend on how the log is cut into batches. */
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

  /** The queue has nothing of a key any more. */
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

  /** Writes what the batch has changed: a busy key changes with every run, and is written once. */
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
