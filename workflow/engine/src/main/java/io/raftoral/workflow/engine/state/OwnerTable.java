package io.raftoral.workflow.engine.state;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who acts for which workflows: for each slot of workflow ids the process that holds it, and the epoch, which is the version of the
 * table that gave it the slot. What a process computes counts only under the present epoch of the slot (rule <b>Fence</b>).
 *
 * <p>A slot belongs to a process and not to a node (rule <b>One life</b>): after a restart a node holds nothing, and what its former
 * process has sent is told from what it sends itself.
 *
 * <p>A type that not every node can run has slots of its own, behind those of workflow ids, which only suitable nodes get. To all rules
 * they are slots like any others. A run keeps the slot with which it began ({@link RunInfo#ownerSlot}).
 *
 * <p>Versions grow with every change, and are at least the term of the entry that made it. So they serve as fencing tokens, also
 * where the leader's term was the token before there was a table.
 */
public final class OwnerTable {
  /** There is no table: whoever leads acts for all workflows. */
  public static final OwnerTable NONE = new OwnerTable(0, new Holder[0], new long[0], List.of(), new BitSet());

  /** How many slots there are for workflow ids. */
  public static final int SLOTS = KeyLayout.SLOTS;

  /** How many slots a type has that not every node can run. */
  public static final int SLOTS_OF_TYPE = 16;

  /** How many versions of types can have slots of their own. They keep them. */
  public static final int MAX_TYPES = 256;

  private final long version;

  // By slot; empty if there is no table. Never changed.
  private final Holder[] holders;
  private final long[] epochs;

  /** Which have slots of their own, in the order of these. */
  private final List<TypeVersion> types;

  /** Never changed. */
  private final BitSet marked;

  /** The slots of each process. Gathered once: the leader asks with each permit that it gives. */
  private final Map<Holder, BitSet> slots = new LinkedHashMap<>();

  private OwnerTable(long version, Holder[] holders, long[] epochs, List<TypeVersion> types, BitSet marked) {
    this.version = version;
    this.marked = marked;
    this.types = types;
    this.holders = holders;
    this.epochs = epochs;
    for (int slot = 0; slot < holders.length; slot++) {
      slots.computeIfAbsent(holders[slot], any -> new BitSet(holders.length)).set(slot);
    }
  }

  /** Whether workflows have owners. */
  public boolean inForce() {
    return version > 0;
  }

  /** Grows with every change; 0 if there is no table. */
  public long version() {
    return version;
  }

  /** The slots in which an owner may rely on a grace period for long-running effects. */
  public BitSet marked() {
    return (BitSet) marked.clone();
  }

  /** Returns the table with exactly these slots {@link #marked}. Its version is the same, because no owner changes. */
  public OwnerTable withMarked(BitSet slots) {
    return inForce() ? new OwnerTable(version, holders, epochs, types, slots.get(0, holders.length)) : this;
  }

  /** The types that have slots of their own. */
  public List<TypeVersion> types() {
    return types;
  }

  /** The slots of a type; none if it has none of its own. */
  public BitSet slots(TypeVersion type) {
    BitSet slots = new BitSet(holders.length);
    int place = types.indexOf(type);
    if (place >= 0) {
      slots.set(SLOTS + place * SLOTS_OF_TYPE, SLOTS + (place + 1) * SLOTS_OF_TYPE);
    }
    return slots;
  }

  /** How many of a type's slots a process has. */
  public int share(TypeVersion type, Holder holder) {
    BitSet own = slots(type);
    return (int) own.stream().filter(slot -> holders[slot].equals(holder)).count();
  }

  /** The type whose own slot this is; null if it is one of workflow ids. */
  public @Nullable TypeVersion type(int slot) {
    return slot < SLOTS || slot >= holders.length ? null : types.get((slot - SLOTS) / SLOTS_OF_TYPE);
  }

  /** The slot that says who acts for a run of a type that begins now. */
  public int slot(String workflowId, String type, int version) {
    int slot = KeyLayout.slot(workflowId);
    int place = types.isEmpty() ? -1 : types.indexOf(new TypeVersion(type, version));
    return place < 0 ? slot : SLOTS + place * SLOTS_OF_TYPE + slot % SLOTS_OF_TYPE;
  }

  /**
   * Who acts for the workflows of a slot, {@link Holder#NOBODY} if no suitable node is up; null if there is no table. A slot that only a
   * later table has is nobody's: whoever reads the state may find a run there before this node has been told of that table.
   */
  public @Nullable Holder holder(int slot) {
    return !inForce() ? null : slot < holders.length ? holders[slot] : Holder.NOBODY;
  }

  /** Since which version of the table {@link #holder} does. */
  public long epoch(int slot) {
    return epochs[slot];
  }

  /** All who have slots. */
  public Set<Holder> holders() {
    return Collections.unmodifiableSet(slots.keySet());
  }

  /** The slots of a process, those of types included. */
  public BitSet slots(Holder holder) {
    BitSet own = slots.get(holder);
    return own == null ? new BitSet(holders.length) : (BitSet) own.clone();
  }

  /** How many slots of workflow ids each process has; those without any are missing. */
  public Map<Holder, Integer> shares() {
    Map<Holder, Integer> shares = new LinkedHashMap<>();
    slots.forEach(
        (holder, own) -> {
          int ofIds = own.get(0, SLOTS).cardinality();
          if (ofIds > 0) {
            shares.put(holder, ofIds);
          }
        });
    return shares;
  }

  /**
   * The table after a change.
   *
   * @param parts who gets what; the first table of all needs an owner for every slot
   * @param from the version that the change was made from: slots that have changed since stay as they are
   * @param term of the entry that holds the change
   * @return this table if nothing changes
   */
  public OwnerTable assigned(List<Command.AssignSlots.Part> parts, long from, long term) {
    long next = Math.max(version + 1, term);
    Holder[] changedHolders = inForce() ? holders.clone() : new Holder[SLOTS];
    long[] changedEpochs = inForce() ? epochs.clone() : new long[SLOTS];
    boolean changed = false;
    for (Command.AssignSlots.Part part : parts) {
      for (int slot = 0; slot < changedHolders.length; slot++) {
        if ((part.slots().isEmpty() || part.slots().get(slot))
            && changedEpochs[slot] <= from
            && !part.to().equals(changedHolders[slot])) {
          changedHolders[slot] = part.to();
          changedEpochs[slot] = next;
          changed = true;
        }
      }
    }
    boolean whole = inForce() || Arrays.stream(changedHolders).noneMatch(Objects::isNull);
    return changed && whole ? new OwnerTable(next, changedHolders, changedEpochs, types, marked) : this;
  }

  /**
   * The table in which these types have slots of their own, as far as there is room for more. Nobody acts for them at first.
   *
   * @param term of the entry that says so
   * @return this table if nothing changes
   */
  public OwnerTable withTypes(List<TypeVersion> more, long term) {
    List<TypeVersion> all = new ArrayList<>(types);
    for (TypeVersion type : more) {
      if (!all.contains(type) && all.size() < MAX_TYPES) {
        all.add(type);
      }
    }
    if (!inForce() || all.size() == types.size()) {
      return this;
    }
    long next = Math.max(version + 1, term);
    int length = SLOTS + all.size() * SLOTS_OF_TYPE;
    Holder[] changedHolders = Arrays.copyOf(holders, length);
    long[] changedEpochs = Arrays.copyOf(epochs, length);
    Arrays.fill(changedHolders, holders.length, length, Holder.NOBODY);
    Arrays.fill(changedEpochs, epochs.length, length, next);
    return new OwnerTable(next, changedHolders, changedEpochs, List.copyOf(all), marked);
  }

  /**
   * The table of a cluster that is made of this one's backup. Its tokens are greater than all that the old cluster may have given
   * since.
   */
  OwnerTable founding(long gap) {
    return inForce() ? new OwnerTable(version + gap, holders, epochs, types, new BitSet()) : this;
  }

  // ------------------------------------------------------------------------------------------- as it is kept

  WorkflowProto.Owners encode() {
    List<Holder> distinct = new ArrayList<>(holders());
    WorkflowProto.Owners.Builder out = WorkflowProto.Owners.newBuilder().setVersion(version);
    distinct.forEach(holder -> out.addHolders(holder.encode()));
    types.forEach(type -> out.addTypes(Stored.type(type)));
    out.setMarked(ByteString.copyFrom(marked.toByteArray()));
    int from = 0;
    while (from < holders.length) {
      int to = from + 1;
      while (to < holders.length && holders[to].equals(holders[from]) && epochs[to] == epochs[from]) {
        to++;
      }
      out.addSpans(
          WorkflowProto.Owners.Span.newBuilder()
              .setSlots(to - from)
              .setHolder(distinct.indexOf(holders[from]))
              .setEpoch(epochs[from]));
      from = to;
    }
    return out.build();
  }

  static OwnerTable decode(WorkflowProto.Owners in) {
    List<TypeVersion> types = in.getTypesList().stream().map(Stored::type).toList();
    int slots = SLOTS + types.size() * SLOTS_OF_TYPE;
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
      throw new IllegalStateException("the table of owners names " + from + " of " + slots + " slots; the state is damaged");
    }
    return new OwnerTable(in.getVersion(), holders, epochs, types, BitSet.valueOf(in.getMarked().toByteArray()));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof OwnerTable that
        && version == that.version
        && types.equals(that.types)
        && marked.equals(that.marked)
        && Arrays.equals(holders, that.holders)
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
}
