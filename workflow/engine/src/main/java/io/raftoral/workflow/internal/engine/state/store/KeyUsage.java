package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds the encryption keys that a {@link StateImage} depends on. It needs no key and is not
 * thread-safe.
 *
 * <p>It searches the raw bytes of every record for {@linkplain Envelopes envelopes} (encrypted
 * values), so that no kind of record, present or future, can be overlooked. The price is that a
 * plaintext value that looks like an envelope is counted too.
 */
public final class KeyUsage {
  /** How many IDs are kept as examples for each key and kind of holder. */
  private static final int MAX_EXAMPLES = 10;

  private static final int MAX_KEYS = 10_000;
  private static final byte PART_VERSION = 1;

  /** The records of an image have no group number, so the layout's group number does not matter. */
  private final KeyLayout layout = new KeyLayout(0);

  private final Map<String, Usage> usages = new TreeMap<>();

  // The run whose records are being read; they are adjacent.
  private final Set<String> keysOfRun = new HashSet<>();
  private byte[] runPrefix = {};
  private String workflowId = "";
  private boolean finished;

  /** Runs or schedules that need a key. */
  public static final class Holders {
    private final List<String> examples = new ArrayList<>();
    private long count;

    private void add(String id) {
      count++;
      if (examples.size() < MAX_EXAMPLES && !examples.contains(id)) {
        examples.add(id);
      }
    }

    /** The number of runs or schedules that need the key. */
    public long count() {
      return count;
    }

    /** The workflow or schedule IDs of the first few holders. */
    public List<String> examples() {
      return List.copyOf(examples);
    }
  }

  /**
   * The users of one encryption key. Open runs include queued runs, and a run includes its pending
   * signals.
   */
  public record Usage(
      String key,
      Holders openRuns,
      Holders finishedRuns,
      Holders schedules,
      Holders otherRecords) {}

  /** Reads the next part of the image. */
  public void add(byte[] data) {
    ByteBuffer part = ByteBuffer.wrap(data);
    byte version = part.get();
    if (version != PART_VERSION) {
      throw new IllegalArgumentException(
          "the state has version " + version + "; use the release that wrote it, or a newer one");
    }
    while (part.hasRemaining()) {
      byte[] key = new byte[Long.BYTES + part.getInt()];
      byte[] value = new byte[part.getInt()];
      part.get(key, Long.BYTES, key.length - Long.BYTES).get(value);
      addRecord(key, value);
    }
  }

  private void addRecord(byte[] key, byte[] value) {
    Set<String> keyIds = new HashSet<>();
    Envelopes.forEachKeyId(new String(value, StandardCharsets.ISO_8859_1), keyIds::add);
    ValueReference.forEachIn(value, reference -> keyIds.add(reference.keyId()));
    keyIds.remove("");
    byte[] schedules = layout.schedules().from();
    if (startsWith(key, schedules)) {
      String id =
          new String(key, schedules.length, key.length - schedules.length, StandardCharsets.UTF_8);
      keyIds.forEach(keyId -> usage(keyId).schedules().add(id));
    } else if (belongsToRun(key)) {
      addRunRecord(key, value, keyIds);
    } else {
      keyIds.forEach(keyId -> usage(keyId).otherRecords().add(""));
    }
  }

  private boolean belongsToRun(byte[] key) {
    return key.length > layout.run(0, 0).length
        && startsWith(key, layout.run(KeyLayout.slotOf(key), KeyLayout.runNumber(key)));
  }

  private void addRunRecord(byte[] key, byte[] value, Set<String> keyIds) {
    int slot = KeyLayout.slotOf(key);
    long run = KeyLayout.runNumber(key);
    if (!Arrays.equals(runPrefix, layout.run(slot, run))) {
      endRun();
      runPrefix = layout.run(slot, run);
    }
    if (Arrays.equals(key, layout.info(slot, run))) {
      workflowId = RecordCodec.decodeInfo(run, value).workflowId();
    } else if (Arrays.equals(key, layout.head(slot, run))) {
      finished = RecordCodec.head(value).status().ended();
    }
    keysOfRun.addAll(keyIds);
  }

  private void endRun() {
    for (String keyId : keysOfRun) {
      Usage usage = usage(keyId);
      (finished ? usage.finishedRuns() : usage.openRuns()).add(workflowId);
    }
    keysOfRun.clear();
    workflowId = "";
    finished = false;
  }

  private Usage usage(String keyId) {
    if (usages.size() == MAX_KEYS && !usages.containsKey(keyId)) {
      throw new IllegalStateException(
          "the state uses more than "
              + MAX_KEYS
              + " encryption keys, which is more than can be reported");
    }
    return usages.computeIfAbsent(
        keyId, id -> new Usage(id, new Holders(), new Holders(), new Holders(), new Holders()));
  }

  private static boolean startsWith(byte[] key, byte[] prefix) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }

  /** Returns the keys in use, ordered by ID. Call it after the last part. */
  public List<Usage> finish() {
    endRun();
    return List.copyOf(usages.values());
  }
}
