package io.raftoral.workflow.internal.engine.state.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout.Range;
import io.raftoral.workflow.internal.engine.state.model.ExpiryPartition;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * The keys of the expiry index, which lists finished runs from format 5 on. Each row shows a key
 * without the common prefix, and then its value. {@code name:N} is a field of N bytes.
 *
 * <pre>
 * 0                                        slot:4 ended:8, where the migration of the per-slot indexes continues
 * 1 status:1 length:4 type                 ended:8, the watermark: no entry of the partition is older
 * 2 status:1 length:4 type ended:8 run:8   FinishedRun
 * 3 run:8                                  slot:4, of an expired run that another run still needs
 * </pre>
 */
public final class ExpiryKeys {
  private static final int MIGRATION = 0;
  private static final int WATERMARK = 1;
  private static final int ENTRY = 2;
  private static final int RETAINED = 3;

  private final byte[] prefix;

  ExpiryKeys(byte[] prefix) {
    this.prefix = prefix;
  }

  public byte[] migration() {
    return key(MIGRATION, 0).array();
  }

  public byte[] watermark(ExpiryPartition partition) {
    return key(WATERMARK, partition, 0).array();
  }

  public Range watermarks() {
    return new Range(key(WATERMARK, 0).array(), key(WATERMARK + 1, 0).array());
  }

  /** Extracts the partition from the key of a watermark or an entry. */
  public ExpiryPartition partition(byte[] key) {
    ByteBuffer in = ByteBuffer.wrap(key).position(prefix.length + 1);
    WorkflowProto.RunHead.Status status =
        Objects.requireNonNullElse(
            WorkflowProto.RunHead.Status.forNumber(in.get()),
            WorkflowProto.RunHead.Status.UNRECOGNIZED);
    int length = in.getInt();
    return new ExpiryPartition(
        new String(key, in.position(), length, UTF_8), RecordCodec.status(status));
  }

  public byte[] entry(ExpiryPartition partition, long endedMs, long run) {
    return key(ENTRY, partition, 2 * Long.BYTES).putLong(endedMs).putLong(run).array();
  }

  public Range entriesFrom(ExpiryPartition partition, long endedMs) {
    return new Range(entry(partition, endedMs, 0), entry(partition, -1, -1));
  }

  public byte[] retained(long run) {
    return key(RETAINED, Long.BYTES).putLong(run).array();
  }

  public Range retainedFrom(long run) {
    return new Range(retained(run), retained(-1));
  }

  /** Extracts the end time from the key of an entry. */
  public static long endedMs(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - 2 * Long.BYTES);
  }

  /** Extracts the run number from the key of an entry or a retained run. */
  public static long run(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  private ByteBuffer key(int kind, ExpiryPartition partition, int extraBytes) {
    byte[] type = partition.type().getBytes(UTF_8);
    return key(kind, 1 + Integer.BYTES + type.length + extraBytes)
        .put((byte) RecordCodec.status(partition.status()).getNumber())
        .putInt(type.length)
        .put(type);
  }

  private ByteBuffer key(int kind, int extraBytes) {
    return ByteBuffer.allocate(prefix.length + 1 + extraBytes).put(prefix).put((byte) kind);
  }
}
