package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.cluster.SchemaChanges.Period;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueWarnings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Gives each run of one type version the order of enum constants that was deployed when it started.
 * The journal matches steps by position, so a loop in another order would repeat and omit some.
 */
final class EnumHistory {
  /** The orders that differ from this build's, by the first run to which they apply. */
  private final NavigableMap<Long, Map<String, List<String>>> reordered = new TreeMap<>();

  private record Variant(Payloads usual, Map<String, List<String>> orders) {}

  private final Map<Variant, Payloads> codecs = new ConcurrentHashMap<>();
  private final boolean isUnchanged;

  EnumHistory(List<Period> periods, TypeSchema local) {
    List<TypeSchema> builds =
        Stream.concat(periods.stream().map(Period::schema), Stream.of(local)).toList();
    for (int i = 0; i < periods.size(); i++) {
      Map<String, List<String>> orders = new TreeMap<>();
      for (String name : local.enums().keySet()) {
        orders.put(name, firstOrder(name, builds.subList(i, builds.size())));
      }
      local.enums().forEach(orders::remove);
      reordered.put(i == 0 ? 0 : periods.get(i).since().firstRun(), orders);
    }
    isUnchanged = reordered.values().stream().allMatch(Map::isEmpty);
  }

  /** Returns the first build's order. A later constant follows the one after which it was added. */
  private static List<String> firstOrder(String name, List<TypeSchema> builds) {
    List<String> order = new ArrayList<>();
    List<String> previous = List.of();
    for (TypeSchema build : builds) {
      List<String> declared = build.enums().getOrDefault(name, previous);
      if (!declared.equals(previous)) {
        order.retainAll(declared);
        for (int i = 0; i < declared.size(); i++) {
          if (!order.contains(declared.get(i))) {
            order.add(i == 0 ? 0 : order.indexOf(declared.get(i - 1)) + 1, declared.get(i));
          }
        }
      }
      previous = declared;
    }
    return order;
  }

  Payloads payloads(RunInfo run) {
    if (isUnchanged) {
      return run.payloads();
    }
    Map<String, List<String>> orders =
        Objects.requireNonNull(reordered.floorEntry(Lineage.originalOf(run))).getValue();
    if (orders.isEmpty()) {
      return run.payloads();
    }
    boolean keepsOrder = run.has(RecordedRule.EIGHTH_CODEC);
    String warning =
        "the constants of "
            + orders.keySet()
            + " had another order when runs of "
            + run.type()
            + " started. "
            + (keepsOrder
                ? "Their decoded sets and maps keep it, but a loop over values(), an EnumSet or an EnumMap"
                : "Those runs are older than format 8, so any loop over the constants")
            + " can repeat and skip steps. If they have such a loop, restore the order until they finish";
    ValueWarnings.once(warning, warning);
    return keepsOrder
        ? codecs.computeIfAbsent(
            new Variant(run.payloads(), orders), key -> key.usual().withEnumOrders(orders))
        : run.payloads();
  }
}
