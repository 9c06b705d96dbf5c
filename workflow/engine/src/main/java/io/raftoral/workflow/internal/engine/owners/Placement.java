package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.workflow.internal.engine.state.model.Command.AssignSlots.Assignment;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes how to distribute slots among owners. Workflow IDs are hashed to slots, so equal slot
 * counts mean equal shares of workflows.
 */
final class Placement {
  /** An owner may exceed its fair share by one part in this many before slots move. */
  private static final int TOLERANCE_DIVISOR = 20;

  static final Comparator<Holder> BY_NODE =
      Comparator.comparingLong(Holder::node).thenComparingLong(Holder::life);

  /**
   * A request to hand off a number of slots to another process.
   *
   * @param candidates the type-specific slots to choose from; empty for workflow ID slots
   */
  record Handoff(Holder to, int slotCount, BitSet candidates) {}

  /** Finds the candidates for owning a type that only some nodes can run. */
  interface TypeCandidates {
    /**
     * Returns the live processes that can run the type; only {@link Holder#NOBODY} if there are
     * none.
     */
    Collection<Holder> forType(TypeVersion type);
  }

  private Placement() {}

  /**
   * Distributes the slots of {@code formerOwner} so that the recipients end up with roughly equal
   * shares. The slots of a type that none of them can run become unowned.
   *
   * @param recipients the candidates for the workflow ID slots; if empty, those slots do not move
   */
  static List<Assignment> reassign(
      OwnerTable owners,
      Holder formerOwner,
      Collection<Holder> recipients,
      TypeCandidates candidates) {
    Map<Holder, BitSet> slotsByRecipient = new LinkedHashMap<>();
    BitSet slots = owners.slots(formerOwner);
    if (!recipients.isEmpty()) {
      spread(slots.get(0, OwnerTable.SLOTS), shares(owners, recipients), slotsByRecipient);
    }
    for (TypeVersion type : owners.types()) {
      BitSet ownedTypeSlots = owners.slots(type);
      ownedTypeSlots.and(slots);
      if (!ownedTypeSlots.isEmpty()) {
        spread(ownedTypeSlots, shares(owners, type, candidates.forType(type)), slotsByRecipient);
      }
    }
    slotsByRecipient.remove(formerOwner);
    List<Assignment> all = new ArrayList<>();
    slotsByRecipient.forEach((recipient, share) -> all.add(new Assignment(share, recipient)));
    return all;
  }

  private static void spread(
      BitSet slots, Map<Holder, Integer> shares, Map<Holder, BitSet> slotsByRecipient) {
    // Plain arrays, because this rarely used code is interpreted while lease renewals wait for it.
    List<Holder> holders = List.copyOf(shares.keySet());
    int[] counts = shares.values().stream().mapToInt(Integer::intValue).toArray();
    BitSet[] received = new BitSet[counts.length];
    for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
      int least = 0;
      for (int i = 1; i < counts.length; i++) {
        least = counts[i] < counts[least] ? i : least;
      }
      if (received[least] == null) {
        received[least] = slotsByRecipient.computeIfAbsent(holders.get(least), any -> new BitSet());
      }
      counts[least]++;
      received[least].set(slot);
    }
  }

  /**
   * Returns the handoffs that balance the workflow ID slots, by current owner.
   *
   * @param targets the processes that should own equal shares; all others hand off all their slots
   */
  static Map<Holder, Handoff> idHandoffs(OwnerTable owners, Collection<Holder> targets) {
    Map<Holder, Handoff> handoffs = new LinkedHashMap<>();
    if (targets.isEmpty()) {
      return handoffs;
    }
    int fairShare = (OwnerTable.SLOTS + targets.size() - 1) / targets.size();
    Map<Holder, Integer> shares = shares(owners, targets);
    for (Map.Entry<Holder, Integer> owner : owners.shares().entrySet()) {
      boolean isTarget = shares.containsKey(owner.getKey());
      int surplus = isTarget ? owner.getValue() - fairShare : owner.getValue();
      Holder leastLoaded = leastLoaded(shares);
      int deficit = fairShare - shares.getOrDefault(leastLoaded, 0);
      int slots = Math.min(surplus, Math.max(deficit, isTarget ? 0 : 1));
      if (slots > (isTarget ? fairShare / TOLERANCE_DIVISOR : 0)
          && !leastLoaded.equals(owner.getKey())) {
        handoffs.put(owner.getKey(), new Handoff(leastLoaded, slots, new BitSet()));
        shares.merge(leastLoaded, slots, Integer::sum);
      }
    }
    return handoffs;
  }

  /**
   * Returns the next handoff of an owner's type-specific slots; null if there is none. The owner
   * keeps a fair share of each type that it can run.
   *
   * @param firstType the index of the type to check first, modulo the number of types
   */
  static @Nullable Handoff typeHandoff(
      OwnerTable owners, Holder owner, TypeCandidates candidates, long firstType) {
    BitSet all = owners.slots(owner);
    if (all.length() <= OwnerTable.SLOTS) {
      return null;
    }
    List<TypeVersion> types = owners.types();
    for (int i = 0; i < types.size(); i++) {
      TypeVersion type = types.get(Math.floorMod(firstType + i, types.size()));
      BitSet ownedTypeSlots = owners.slots(type);
      ownedTypeSlots.and(all);
      if (ownedTypeSlots.isEmpty()) {
        continue;
      }
      Map<Holder, Integer> shares = shares(owners, type, candidates.forType(type));
      int fairShare = (OwnerTable.SLOTS_PER_TYPE + shares.size() - 1) / shares.size();
      int surplus = ownedTypeSlots.cardinality() - (shares.containsKey(owner) ? fairShare : 0);
      if (surplus > 0) {
        Holder leastLoaded = leastLoaded(shares);
        return new Handoff(
            leastLoaded,
            Math.min(surplus, Math.max(1, fairShare - shares.getOrDefault(leastLoaded, 0))),
            ownedTypeSlots);
      }
    }
    return null;
  }

  private static Map<Holder, Integer> shares(
      OwnerTable owners, TypeVersion type, Collection<Holder> holders) {
    Map<Holder, Integer> shares = new TreeMap<>(BY_NODE);
    holders.forEach(holder -> shares.put(holder, owners.share(type, holder)));
    return shares;
  }

  private static Map<Holder, Integer> shares(OwnerTable owners, Collection<Holder> holders) {
    Map<Holder, Integer> currentShares = owners.shares();
    Map<Holder, Integer> shares = new TreeMap<>(BY_NODE);
    holders.forEach(holder -> shares.put(holder, currentShares.getOrDefault(holder, 0)));
    return shares;
  }

  private static Holder leastLoaded(Map<Holder, Integer> shares) {
    return Collections.min(shares.entrySet(), Map.Entry.comparingByValue()).getKey();
  }
}
