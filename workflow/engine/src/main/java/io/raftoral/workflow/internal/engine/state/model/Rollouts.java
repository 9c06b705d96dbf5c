package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The replicated record of completed rollouts: since when all members have continuously had each
 * code fingerprint (see {@link Build}) and each version marker. A rollout also waits for members
 * that are down. It does not wait for members that have never announced a build, or for members
 * that lack the workflow type, because they cannot execute its runs.
 *
 * <p>Journal entries already carry the group clock at which they were applied. That clock never
 * decreases, so comparing it with a {@link Since} shows whether an entry was applied after a
 * rollout completed, at no cost per entry. When a rollback interrupts a rollout, its {@code Since}
 * is dropped, and the next one is later. Instances are immutable.
 *
 * @param builds the IDs of the most recent builds that were deployed on all members, newest last
 */
public record Rollouts(SortedMap<TypeVersion, TypeRollout> types, List<String> builds) {
  /** The state before any member has announced a build. */
  public static final Rollouts NONE = new Rollouts(new TreeMap<>(Build.TYPE_ORDER), List.of());

  /** The number of rollouts whose builds are remembered. */
  private static final int MAX_BUILDS = 8;

  /**
   * The point in the log at which a rollout completed.
   *
   * @param timeMs the group clock at that point
   * @param firstRun the number of the first run that started after it
   */
  public record Since(long timeMs, long firstRun) {
    /** Precedes every run. */
    public static final Since ALWAYS = new Since(0, 0);

    /**
     * Whether an event of a run certainly happened after this point. An event in the same
     * millisecond may have been earlier.
     */
    public boolean precedes(long run, long eventMs) {
      return run >= firstRun || eventMs > timeMs;
    }
  }

  /**
   * The completed rollouts of one version of a workflow type.
   *
   * @param fingerprint the fingerprint that all members have, if {@code codeSince} is not null
   * @param markers by change ID, since when all members have had at least each version
   */
  public record TypeRollout(
      int fingerprint,
      @Nullable Since codeSince,
      SortedMap<String, NavigableMap<Integer, Since>> markers) {
    private static final TypeRollout NONE = new TypeRollout(0, null, Collections.emptySortedMap());

    private TypeRollout update(List<Build.Code> members, Since now, Since newMarkers) {
      Build.Code first = members.getFirst();
      SortedMap<String, NavigableMap<Integer, Since>> activeMarkers = new TreeMap<>(markers);
      Set<String> ids = new TreeSet<>(markers.keySet());
      ids.addAll(first.markers().keySet());
      for (String id : ids) {
        int commonVersion =
            members.stream().mapToInt(code -> code.markers().getOrDefault(id, 0)).min().orElse(0);
        if (commonVersion == 0) {
          activeMarkers.remove(id);
        } else {
          NavigableMap<Integer, Since> before =
              markers.getOrDefault(id, Collections.emptyNavigableMap());
          NavigableMap<Integer, Since> after = new TreeMap<>(before.headMap(commonVersion, false));
          Map.Entry<Integer, Since> covering = before.ceilingEntry(commonVersion);
          after.put(commonVersion, covering == null ? newMarkers : covering.getValue());
          activeMarkers.put(id, after);
        }
      }
      if (members.stream().anyMatch(code -> code.fingerprint() != first.fingerprint())) {
        return new TypeRollout(0, null, activeMarkers);
      }
      boolean unchanged = codeSince != null && fingerprint == first.fingerprint();
      return new TypeRollout(first.fingerprint(), unchanged ? codeSince : now, activeMarkers);
    }
  }

  /** Returns the rollouts of a type, which are empty if no member has it. */
  public TypeRollout of(TypeVersion type) {
    return types.getOrDefault(type, TypeRollout.NONE);
  }

  /**
   * Returns the record after the members or their builds have changed.
   *
   * @param members the builds of the members that have announced one, in the order of their node
   *     IDs
   * @param newMarkers the activation point to record for markers that all members now have for the
   *     first time
   */
  public Rollouts update(List<Build> members, Since now, Since newMarkers) {
    SortedMap<TypeVersion, TypeRollout> updated = new TreeMap<>(Build.TYPE_ORDER);
    for (Build member : members) {
      for (TypeVersion type : member.types().keySet()) {
        updated.computeIfAbsent(type, _ -> of(type).update(codeOf(type, members), now, newMarkers));
      }
    }
    boolean complete =
        updated.entrySet().stream()
            .allMatch(type ->
                type.getValue().codeSince != null
                    && isOnAllNodesThatNeedIt(type.getKey(), members));
    return new Rollouts(updated, complete ? buildsWith(members) : builds);
  }

  private static List<Build.Code> codeOf(TypeVersion type, List<Build> members) {
    return members.stream()
        .map(member -> member.types().get(type))
        .filter(Objects::nonNull)
        .toList();
  }

  private static boolean isOnAllNodesThatNeedIt(TypeVersion type, List<Build> members) {
    List<Build.Code> present = codeOf(type, members);
    return present.size() == members.size() || present.stream().allMatch(Build.Code::limited);
  }

  /**
   * Returns the recent build IDs with the members' current ones last. Members with different
   * node-restricted types have different builds, so one rollout may add several.
   */
  private List<String> buildsWith(List<Build> members) {
    List<String> current =
        members.stream().map(Build::id).filter(id -> !id.isEmpty()).distinct().toList();
    List<String> all = new ArrayList<>(builds);
    all.removeAll(current);
    all.addAll(current);
    return List.copyOf(
        all.subList(
            Math.max(0, all.size() - MAX_BUILDS * Math.max(1, current.size())), all.size()));
  }
}
