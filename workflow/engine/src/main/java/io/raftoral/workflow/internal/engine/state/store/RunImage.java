package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordReferences;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@link StateImage} of one finished run, its type's schema history and the group's
 * metadata. It holds no iterator between parts, so a slow consumer pins nothing in the store.
 */
public final class RunImage {
  private static final int PART_BYTES = 256 << 10;

  private final StateReader reader;
  private final RunInfo run;
  private final GroupMetadata meta;
  private final Set<ValueReference> seen = new HashSet<>();
  private final Deque<ValueReference> references = new ArrayDeque<>();

  /** The first key of the next part; null after the last part. */
  private byte @Nullable [] next;

  public RunImage(StateReader reader, RunInfo run, GroupMetadata meta) {
    this.reader = reader;
    this.run = run;
    this.meta = meta;
    next = reader.keys.run(run.slot(), run.run());
  }

  /**
   * Returns the next part, or null at the end.
   *
   * @throws IllegalStateException if the run has been deleted
   */
  public byte @Nullable [] nextPart() {
    if (next == null) {
      return null;
    }
    KeyLayout keys = reader.keys;
    KeyLayout.Range range = new KeyLayout.Range(next, keys.run(run.slot(), run.run() + 1));
    ByteArrayOutputStream part = StateImage.newPart();
    int emptyBytes = part.size();
    next = null;
    reader.scan(
        range,
        (key, value) -> {
          if (part.size() >= PART_BYTES) {
            next = key;
            return false;
          }
          StateImage.append(part, key, value);
          RecordReferences.forEach(key, value, this::addReference);
          return true;
        });
    if (part.size() == emptyBytes) {
      throw deleted(run.run());
    }
    if (next == null) {
      byte[] schemaKey = keys.schemaHistory(run.type());
      byte[] schemas = reader.get(schemaKey);
      if (schemas != null) {
        StateImage.append(part, schemaKey, schemas);
      }
      StateImage.append(part, keys.meta(), RecordCodec.meta(meta));
    }
    return part.toByteArray();
  }

  private void addReference(ValueReference reference) {
    if (seen.add(reference)) {
      references.add(reference);
    }
  }

  /** Returns the next large value that the parts so far refer to, or null if there is none. */
  public @Nullable ValueReference nextReference() {
    return references.poll();
  }

  /** Returns the error for a run that was deleted while an exporter was still reading it. */
  public static IllegalStateException deleted(long run) {
    return new IllegalStateException(
        "run " + run + " has been deleted; an exporter must read a run before it returns");
  }
}
