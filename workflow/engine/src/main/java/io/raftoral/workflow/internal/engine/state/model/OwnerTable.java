package io.raftoral.workflow.internal.engine.state.model;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The immutable table that maps each slot (a partition of the workflow IDs) to its owner and epoch.
 * The epoch is the version of the table that assigned the slot to that owner. A process's outcomes
 * are accepted only under the slot's current epoch (rule <b>Fence</b>).
 *
 * <p>A slot belongs to a process, not to a node (rule <b>One life</b>). A restarted node owns
 * nothing, and commands from its previous process generation can be distinguished from its own.
 *
 * <p>A type that not every node can execute has dedicated slots, which are assigned only to nodes
 * that can. They are numbered after the slots of workflow IDs and follow the same rules. A run
 * keeps the slot in which it started ({@link RunInfo#ownerSlot}).
 *
 * <p>The version increases with every change and is at least the term of the entry that made the
 * change. Versions can therefore serve as fencing tokens, even in a group that used the leader's
 * term as its token before it had a table.
 */
public final class OwnerTable {
  /** The absence of a table: the leader executes all workflows. */
  public static final OwnerTable NONE =
      new OwnerTable(0, new Holder[0], new long[0], List.of(), new BitSet());

  /** The number of slots for workflow IDs. */
  public static final int SLOTS = 4096;

  /** The number of dedicated slots of a type that not every node can execute. */
  public static final int SLOTS_PER_TYPE = 16;

  /**
   * The maximum number of type versions with dedicated slots. Dedicated slots are never released.
   */
  public static final int MAX_TYPES = 256;

  private final long version;

  // Indexed by slot; empty if there is no table. Never modified.
  private final Holder[] owners;
  private final long[] epochs;

  /** The types with dedicated slots, in slot order. */
  private final List<TypeVersion> types;

  /** See {@link #marked()}. Never modified. */
  private final BitSet marked;

  /**
   * The slots of each process. Precomputed, because the leader needs them for every lease that it
   * grants.
   */
  private final Map<Holder, BitSet> slots = new LinkedHashMap<>();

  private OwnerTable(
      long version, Holder[] holders, long[] epochs, List<TypeVersion> types, BitSet marked) {
    this.version = version;
    this.marked = marked;
    this.types = types;
    this.owners = holders;
    this.epochs = epochs;
    for (int slot = 0; slot < holders.length; slot++) {
      slots.computeIfAbsent(holders[slot], any -> new BitSet(holders.length)).set(slot);
    }
  }

  /** Whether the table is in effect, so that workflows have owners. */
  public boolean isInEffect() {
    return version > 0;
  }

  /**
   * Returns the version, which increases with every change of owners or types; 0 if there is no
   * table.
   */
  public long version() {
    return version;
  }

  /** The slots in which an owner may rely on a grace period for long-running effects. */
  public BitSet marked() {
    return (BitSet) marked.clone();
  }

  /**
   * Returns the table with exactly these slots {@link #marked}. Its version is the same, because no
   * owner changes.
   */
  public OwnerTable withMarked(BitSet slots) {
    return isInEffect()
        ? new OwnerTable(version, owners, epochs, types, slots.get(0, owners.length))
        : this;
  }

  /** Returns the types that have dedicated slots. */
  public List<TypeVersion> types() {
    return types;
  }

  /** Returns a type's dedicated slots; empty if it has none. */
  public BitSet slots(TypeVersion type) {
    BitSet slots = new BitSet(owners.length);
    int typeIndex = types.indexOf(type);
    if (typeIndex >= 0) {
      slots.set(SLOTS + typeIndex * SLOTS_PER_TYPE, SLOTS + (typeIndex + 1) * SLOTS_PER_TYPE);
    }
    return slots;
  }

  /** Returns how many of a type's dedicated slots a process owns. */
  public int share(TypeVersion type, Holder holder) {
    BitSet typeSlots = slots(type);
    return (int) typeSlots.stream().filter(slot -> owners[slot].equals(holder)).count();
  }

  /** Returns the type to which a slot is dedicated; null if it is a slot for workflow IDs. */
  public @Nullable TypeVersion type(int slot) {
    return slot < SLOTS || slot >= owners.length
        ? null
        : types.get((slot - SLOTS) / SLOTS_PER_TYPE);
  }

  /** Returns the slot that determines the owner of a run that starts now. */
  public int slot(String workflowId, String type, int version) {
    int slot = hashSlot(workflowId);
    int typeIndex = types.isEmpty() ? -1 : types.indexOf(new TypeVersion(type, version));
    return typeIndex < 0 ? slot : SLOTS + typeIndex * SLOTS_PER_TYPE + slot % SLOTS_PER_TYPE;
  }

  /**
   * Returns a slot's owner; {@link Holder#NOBODY} if no suitable node is up, and null if there is
   * no table. A slot that exists only in a later table has no owner: a reader of the state may find
   * a run in it before this node has been notified of that table.
   */
  public @Nullable Holder owner(int slot) {
    return !isInEffect() ? null : slot < owners.length ? owners[slot] : Holder.NOBODY;
  }

  /** Returns the table version that assigned the slot to its current {@link #owner}. */
  public Epoch epoch(int slot) {
    return Epoch.of(epochs[slot]);
  }

  /**
   * Returns the epoch that a slot's commands must carry in a log entry of {@code entryTerm}: the
   * slot's {@link #epoch}, or that of the term's leader if there is no table.
   */
  public Epoch requiredEpoch(int slot, long entryTerm) {
    return isInEffect() ? epoch(slot) : Epoch.ofTerm(entryTerm);
  }

  /** Returns all processes that own slots. */
  public Set<Holder> owners() {
    return Collections.unmodifiableSet(slots.keySet());
  }

  /** Returns the slots of a process, including dedicated slots. */
  public BitSet slots(Holder holder) {
    BitSet ownedSlots = slots.get(holder);
    return ownedSlots == null ? new BitSet(owners.length) : (BitSet) ownedSlots.clone();
  }

  /** Returns the number of workflow ID slots of each process that owns any. */
  public Map<Holder, Integer> shares() {
    Map<Holder, Integer> shares = new LinkedHashMap<>();
    slots.forEach((holder, ownedSlots) -> {
      int idSlotCount = ownedSlots.get(0, SLOTS).cardinality();
      if (idSlotCount > 0) {
        shares.put(holder, idSlotCount);
      }
    });
    return shares;
  }

  /**
   * Returns the table with these assignments applied.
   *
   * @param assignments the assignments; those for the first table must cover every slot
   * @param baseVersion the version on which the change is based; slots that have changed since then
   *     keep their owners
   * @param term the term of the entry that contains the change
   * @return this table if nothing changes
   */
  public OwnerTable withAssignments(
      List<Command.AssignSlots.Assignment> assignments, long baseVersion, long term) {
    long nextVersion = Math.max(version + 1, term);
    Holder[] changedHolders = isInEffect() ? owners.clone() : new Holder[SLOTS];
    long[] changedEpochs = isInEffect() ? epochs.clone() : new long[SLOTS];
    boolean changed = false;
    for (Command.AssignSlots.Assignment part : assignments) {
      for (int slot = 0; slot < changedHolders.length; slot++) {
        if ((part.slots().isEmpty() || part.slots().get(slot))
            && changedEpochs[slot] <= baseVersion
            && !part.to().equals(changedHolders[slot])) {
          changedHolders[slot] = part.to();
          changedEpochs[slot] = nextVersion;
          changed = true;
        }
      }
    }
    boolean allSlotsAssigned =
        isInEffect() || Arrays.stream(changedHolders).noneMatch(Objects::isNull);
    return changed && allSlotsAssigned
        ? new OwnerTable(nextVersion, changedHolders, changedEpochs, types, marked)
        : this;
  }

  /**
   * Returns the table with dedicated slots for these types, up to {@link #MAX_TYPES}. The new slots
   * have no owner.
   *
   * @param term the term of the entry that contains the change
   * @return this table if nothing changes
   */
  public OwnerTable withTypes(List<TypeVersion> more, long term) {
    List<TypeVersion> all = new ArrayList<>(types);
    for (TypeVersion type : more) {
      if (!all.contains(type) && all.size() < MAX_TYPES) {
        all.add(type);
      }
    }
    if (!isInEffect() || all.size() == types.size()) {
      return this;
    }
    long nextVersion = Math.max(version + 1, term);
    int length = SLOTS + all.size() * SLOTS_PER_TYPE;
    Holder[] changedHolders = Arrays.copyOf(owners, length);
    long[] changedEpochs = Arrays.copyOf(epochs, length);
    Arrays.fill(changedHolders, owners.length, length, Holder.NOBODY);
    Arrays.fill(changedEpochs, epochs.length, length, nextVersion);
    return new OwnerTable(nextVersion, changedHolders, changedEpochs, List.copyOf(all), marked);
  }

  /**
   * Returns the table for a cluster that is restored from a backup. The version skips {@code gap},
   * so that its fencing tokens exceed any that the old cluster may have issued after the backup.
   */
  public OwnerTable forRestoredCluster(long gap) {
    return isInEffect() ? new OwnerTable(version + gap, owners, epochs, types, new BitSet()) : this;
  }

  public WorkflowProto.Owners encode() {
    List<Holder> distinct = new ArrayList<>(owners());
    WorkflowProto.Owners.Builder out = WorkflowProto.Owners.newBuilder().setVersion(version);
    distinct.forEach(holder -> out.addHolders(holder.encode()));
    types.forEach(type ->
        out.addTypes(
            WorkflowProto.TypeVersion.newBuilder()
                .setType(type.type())
                .setVersion(type.version())));
    out.setMarked(ByteString.copyFrom(marked.toByteArray()));
    int from = 0;
    while (from < owners.length) {
      int to = from + 1;
      while (to < owners.length && owners[to].equals(owners[from]) && epochs[to] == epochs[from]) {
        to++;
      }
      out.addSpans(
          WorkflowProto.Owners.Span.newBuilder()
              .setSlots(to - from)
              .setHolder(distinct.indexOf(owners[from]))
              .setEpoch(epochs[from]));
      from = to;
    }
    return out.build();
  }

  public static OwnerTable decode(WorkflowProto.Owners in) {
    List<TypeVersion> types =
        in.getTypesList().stream()
            .map(type -> new TypeVersion(type.getType(), type.getVersion()))
            .toList();
    int slots = SLOTS + types.size() * SLOTS_PER_TYPE;
    Holder[] holders = new Holder[slots];
    long[] epochs = new long[slots];
    List<Holder> distinct = in.getHoldersList().stream().map(Holder::decode).toList();
    int from = 0;
    for (WorkflowProto.Owners.Span span : in.getSpansList()) {
      int to = Math.addExact(from, span.getSlots());
      Arrays.fill(holders, from, to, distinct.get(span.getHolder()));
      Arrays.fill(epochs, from, to, span.getEpoch());
      from = to;
    }
    if (from != slots) {
      throw new IllegalStateException(
          "the table of owners names " + from + " of " + slots + " slots; the state is damaged");
    }
    return new OwnerTable(
        in.getVersion(), holders, epochs, types, BitSet.valueOf(in.getMarked().toByteArray()));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof OwnerTable that
        && version == that.version
        && types.equals(that.types)
        && marked.equals(that.marked)
        && Arrays.equals(owners, that.owners)
        && Arrays.equals(epochs, that.epochs);
  }

  @Override
  public int hashCode() {
    return Objects.hash(version, Arrays.hashCode(epochs));
  }

  @Override
  public String toString() {
    return "owners " + version + " " + shares();
  }

  /** Returns the slot to which a workflow ID hashes. */
  public static int hashSlot(String workflowId) {
    CRC32C hash = new CRC32C();
    hash.update(workflowId.getBytes(StandardCharsets.UTF_8));
    return (int) (hash.getValue() % SLOTS);
  }
}
