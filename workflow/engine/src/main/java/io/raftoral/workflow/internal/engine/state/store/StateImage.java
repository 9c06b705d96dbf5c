package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.support.Sha256;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Exports and imports a group's entire state in parts, for snapshots and backups, and computes the
 * digest that nodes compare.
 *
 * <pre>
 * part   := version:1 (key length:4 value length:4 key without the group, value)*
 * cursor := the last key of the previous part, without the group
 * </pre>
 */
public final class StateImage {
  private static final byte VERSION = 1;

  private StateImage() {}

  /** A state digest and the applied index at which it was computed. */
  public record Digest(long index, String sha256) {}

  /**
   * Returns a point-in-time view of a group's state, to be read in parts.
   *
   * @param applied the log prefix that the state contains
   */
  public static SnapshotView view(KeyLayout keys, StateStore store, SnapshotMetadata applied) {
    return new View(keys, store.view(), applied);
  }

  /**
   * Returns a point-in-time view that reads its log prefix from the state itself, so any thread may
   * call this.
   */
  public static SnapshotView view(KeyLayout keys, StateStore store) {
    StateStore.View held = store.view();
    byte[] meta = keys.meta();
    SnapshotMetadata[] applied = {SnapshotMetadata.EMPTY};
    held.scan(
        meta,
        keys.group().to(),
        (key, value) -> {
          if (Arrays.equals(key, meta)) {
            applied[0] = RecordCodec.meta(value).applied();
          }
          return false;
        });
    return new View(keys, held, applied[0]);
  }

  static ByteArrayOutputStream newPart() {
    ByteArrayOutputStream part = new ByteArrayOutputStream();
    part.write(VERSION);
    return part;
  }

  /** Appends a record to a part, and returns its key without the group. */
  static byte[] append(ByteArrayOutputStream part, byte[] key, byte[] value) {
    byte[] keyWithoutGroup = Arrays.copyOfRange(key, Long.BYTES, key.length);
    part.writeBytes(
        ByteBuffer.allocate(2 * Integer.BYTES)
            .putInt(keyWithoutGroup.length)
            .putInt(value.length)
            .array());
    part.writeBytes(keyWithoutGroup);
    part.writeBytes(value);
    return keyWithoutGroup;
  }

  private record View(KeyLayout keys, StateStore.View held, SnapshotMetadata metadata)
      implements SnapshotView {
    @Override
    public Part read(byte[] cursor, int maxBytes) {
      byte[] group = keys.group().from();
      // The smallest key after the cursor is the cursor followed by a zero byte.
      byte[] from =
          cursor.length == 0
              ? group
              : ByteBuffer.allocate(group.length + cursor.length + 1)
                  .put(group)
                  .put(cursor)
                  .array();
      ByteArrayOutputStream part = newPart();
      byte[][] last = {START};
      boolean[] more = {false};
      held.scan(
          from,
          keys.group().to(),
          (key, value) -> {
            if (part.size() >= maxBytes && last[0].length > 0) {
              more[0] = true;
              return false;
            }
            last[0] = append(part, key, value);
            return true;
          });
      return new Part(part.toByteArray(), more[0] ? last[0] : START);
    }

    @Override
    public void close() {
      held.close();
    }
  }

  /**
   * The settings that differ in a new cluster that is bootstrapped from another cluster's backup.
   *
   * @param clusterId replaces the old cluster's ID, if it had one; null keeps the old ID
   */
  public record NewCluster(ConfState members, @Nullable String clusterId) {
    /**
     * How far terms and owner table versions are advanced. Services that check fencing tokens have
     * seen those of the old cluster, which may have kept running after the backup. It is assumed to
     * have made fewer than a million further changes.
     */
    public static final long FENCING_TOKEN_GAP = 1_000_000;
  }

  /** Stages the parts of a snapshot or backup without affecting the current state. */
  public static final class Staging implements SnapshotStaging {
    /** The log prefix that the parts claim to contain, or null if it is to be read from them. */
    private final @Nullable SnapshotMetadata expected;

    private final byte[] group;
    private final byte[] meta;
    private final byte[] roster;
    private final byte[] owners;
    private final StateStore.Replacement replacement;
    private @Nullable SnapshotMetadata stagedMetadata;

    /**
     * The settings of the new cluster, or null if the state is restored into the cluster it came
     * from.
     */
    private final @Nullable NewCluster newCluster;

    /**
     * Creates an empty staging area for a snapshot.
     *
     * @param expected the log prefix that the parts claim to contain
     */
    public Staging(KeyLayout keys, StateStore store, SnapshotMetadata expected) {
      this(keys, store, expected, null);
    }

    /**
     * Creates an empty staging area for a backup.
     *
     * @param newCluster the settings of the new cluster, or null to restore the same cluster
     */
    public Staging(KeyLayout keys, StateStore store, @Nullable NewCluster newCluster) {
      this(keys, store, null, newCluster);
    }

    private Staging(
        KeyLayout keys,
        StateStore store,
        @Nullable SnapshotMetadata expected,
        @Nullable NewCluster newCluster) {
      this.expected = expected;
      this.newCluster = newCluster;
      this.group = keys.group().from();
      this.meta = keys.meta();
      this.roster = keys.roster();
      this.owners = keys.owners();
      this.replacement = store.replace(keys.group().from(), keys.group().to());
    }

    /**
     * Adds the next part.
     *
     * @throws IllegalArgumentException if the part is malformed, has an unknown version or is out
     *     of order
     */
    @Override
    public void add(byte[] data) {
      try {
        ByteBuffer part = ByteBuffer.wrap(data);
        byte version = part.get();
        if (version != VERSION) {
          throw new IllegalArgumentException(
              "a snapshot chunk has version "
                  + version
                  + ", but this release supports version "
                  + VERSION
                  + "; use the release that wrote it, or a newer one");
        }
        while (part.hasRemaining()) {
          byte[] key = new byte[checkLength(part.getInt(), part) + group.length];
          byte[] value = new byte[checkLength(part.getInt(), part)];
          System.arraycopy(group, 0, key, 0, group.length);
          part.get(key, group.length, key.length - group.length).get(value);
          if (newCluster != null && Arrays.equals(key, roster)) {
            // Drop the old cluster's roster: the new cluster starts with its own initial members.
            continue;
          }
          if (newCluster != null && Arrays.equals(key, owners)) {
            value =
                OwnerTable.decode(RecordCodec.parse(WorkflowProto.Owners.parser(), value))
                    .forRestoredCluster(NewCluster.FENCING_TOKEN_GAP)
                    .encode()
                    .toByteArray();
          }
          if (Arrays.equals(key, meta)) {
            GroupMetadata groupMetadata = RecordCodec.meta(value);
            if (newCluster != null) {
              groupMetadata =
                  groupMetadata.forRestoredCluster(newCluster.members(), newCluster.clusterId());
              value = RecordCodec.meta(groupMetadata);
            }
            stagedMetadata = groupMetadata.applied();
          }
          replacement.put(key, value);
        }
      } catch (BufferUnderflowException e) {
        throw new IllegalArgumentException(
            "a snapshot chunk is truncated after " + data.length + " bytes", e);
      }
    }

    private static int checkLength(int length, ByteBuffer in) {
      if (length < 0 || length > in.remaining()) {
        throw new IllegalArgumentException(
            "a snapshot chunk contains a record of " + length + " bytes; it is damaged");
      }
      return length;
    }

    /**
     * Returns the log prefix that the parts contain, or empty metadata if no part has included it
     * yet.
     */
    public SnapshotMetadata stagedMetadata() {
      return stagedMetadata == null ? SnapshotMetadata.EMPTY : stagedMetadata;
    }

    /**
     * Atomically replaces the current state with the staged one. The new state is durable when this
     * returns; an earlier crash leaves either the old or the new state.
     *
     * @throws IllegalStateException if the staged state does not contain the expected log prefix;
     *     nothing is changed
     */
    public void install() {
      if (expected != null && !expected.equals(stagedMetadata)) {
        throw new IllegalStateException(
            "a state that claims to be at " + expected + " is at " + stagedMetadata);
      }
      replacement.install();
    }

    @Override
    public void close() {
      replacement.close();
    }
  }

  /**
   * SHA-256 over all keys and values of a group, in order, each with its length; the group's number
   * is left out.
   */
  public static Digest digest(KeyLayout keys, StateStore store) {
    MessageDigest sha = Sha256.newDigest();
    KeyLayout.Range group = keys.group();
    byte[] meta = keys.meta();
    long[] index = {0};
    store.scan(
        group.from(),
        group.to(),
        (key, value) -> {
          int keyBytes = key.length - group.from().length;
          sha.update(
              ByteBuffer.allocate(2 * Integer.BYTES).putInt(keyBytes).putInt(value.length).array());
          sha.update(key, group.from().length, keyBytes);
          sha.update(value);
          if (Arrays.equals(key, meta)) {
            index[0] = RecordCodec.meta(value).applied().index();
          }
          return true;
        });
    return new Digest(index[0], HexFormat.of().formatHex(sha.digest()));
  }
}
