package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Deletes the objects of the payload store that nothing needs, by mark and sweep on the leader.
 *
 * <p>An object to which the state does not refer gets an empty marker, {@code NAME.unused-TIME}. A
 * later pass deletes the object and its marker if the marker is older than the store's backup
 * window and there is still no reference. The collector has no state other than the markers, so a
 * new leader continues where the previous one stopped.
 */
public final class PayloadCollector {
  private static final Logger LOG = QueuedLog.of(PayloadCollector.class);

  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(10);

  /**
   * Younger objects are skipped, because the command that refers to them may still be in flight.
   */
  private static final Duration MIN_AGE = Duration.ofHours(1);

  /**
   * How long the temporary objects in {@link LargeValues#TRANSFERS} are kept, and the longest time
   * between passes.
   */
  private static final Duration DAY = Duration.ofDays(1);

  /** How many objects share one scan of the state. They take about 20 MB of heap. */
  private static final int MAX_BATCH = 100_000;

  /** Leaves an S3 store capacity to look ahead within one request of 1,000 names. */
  private static final int PAGE = 900;

  private static final String INHERITED =
      ", because the cluster from which this one was restored may still need it; if that cluster is"
          + " gone, run 'raftoral recovery confirm-original-gone'";

  private static final int SCAN_BYTES = 256 << 10;
  private static final String UNUSED = ".unused-";
  private static final Pattern OWN_NAME =
      Pattern.compile("(" + LargeValues.FILE_NAME + ")(\\" + UNUSED + "\\d{1,18})?");

  private final LargeValues values;
  private final Supplier<PayloadFolders> folders;
  private final PayloadStore store;
  private final EngineRuntime runtime;
  private final BooleanSupplier isLeader;
  private final Supplier<SnapshotView> state;
  private final Supplier<Duration> backupWindow;

  private volatile long nextPassMs;
  private volatile boolean stopped;
  private volatile @Nullable String problem;

  /**
   * Creates a collector for the cluster's folders, and for the folder {@link
   * LargeValues#TRANSFERS}.
   */
  public PayloadCollector(
      LargeValues values,
      Supplier<PayloadFolders> folders,
      EngineRuntime runtime,
      BooleanSupplier isLeader,
      Supplier<SnapshotView> state,
      Supplier<Duration> backupWindow) {
    this.backupWindow = backupWindow;
    this.values = values;
    this.folders = folders;
    store = values.store();
    this.runtime = runtime;
    this.isLeader = isLeader;
    this.state = state;
  }

  public void start() {
    runtime.schedulePoll(CHECK_INTERVAL.toMillis(), this::check);
  }

  public void stop() {
    stopped = true;
  }

  /** Returns why the last pass failed, or null. */
  public @Nullable String healthProblem() {
    return mayCollect() ? problem : null;
  }

  private boolean mayCollect() {
    return !stopped && isLeader.getAsBoolean();
  }

  private void check() {
    if (mayCollect() && values.nowMs().getAsLong() >= nextPassMs) {
      var _ = runtime.spawn("payload-collector", this::pass);
    } else if (!stopped) {
      start();
    }
  }

  private void pass() {
    try {
      PayloadFolders current = folders.get();
      for (String folder : current.all()) {
        if (current.mayDeleteIn(folder)) {
          collect(folder, backupWindow.get());
        } else if (!list(folder, "").isEmpty()) {
          LOG.warn("nothing in {} of {} is cleaned up{}", folder, store, INHERITED);
        }
      }
      collect(LargeValues.TRANSFERS, DAY);
      Duration interval = store.backupWindow().dividedBy(4);
      nextPassMs =
          values.nowMs().getAsLong() + (interval.compareTo(DAY) < 0 ? interval : DAY).toMillis();
      problem = null;
    } catch (IOException | RuntimeException failed) {
      if (!stopped) {
        problem =
            "unused objects cannot be removed from "
                + store
                + ": "
                + failed
                + "; check that it is up, and that this node may list, write and delete";
        LOG.warn("{}", problem);
      }
    } finally {
      if (!stopped) {
        start();
      }
    }
  }

  private void collect(String folder, Duration retention) throws IOException {
    long createdBeforeMs = values.nowMs().getAsLong() - MIN_AGE.toMillis();
    Map<String, List<String>> markersByObject = new LinkedHashMap<>();
    for (List<String> page = list(folder, "");
        !page.isEmpty() && mayCollect();
        page = list(folder, page.getLast())) {
      for (String name : page) {
        Matcher nameMatcher = OWN_NAME.matcher(name.substring(folder.length()));
        if (!nameMatcher.matches() || createdMs(nameMatcher.group(1)) > createdBeforeMs) {
          continue;
        }
        String object = folder + nameMatcher.group(1);
        // Markers are listed directly after their object, and must be in the same batch.
        if (markersByObject.size() >= MAX_BATCH && !markersByObject.containsKey(object)) {
          sweep(markersByObject, retention);
          markersByObject.clear();
        }
        List<String> markers = markersByObject.computeIfAbsent(object, _ -> new ArrayList<>());
        if (nameMatcher.group(2) != null) {
          markers.add(name);
        }
      }
    }
    sweep(markersByObject, retention);
  }

  /** Returns the next page of names. Some stores repeat names, which must not stall the caller. */
  private List<String> list(String folder, String after) throws IOException {
    return namesAfter(store.objects().list(folder, after, PAGE), after);
  }

  private static List<String> namesAfter(List<String> listed, String after) throws IOException {
    List<String> page =
        listed.stream().filter(name -> name.compareTo(after) > 0).distinct().sorted().toList();
    if (page.isEmpty() && listed.size() >= PAGE) {
      throw new IOException("its listing does not advance beyond " + after);
    }
    return page;
  }

  /**
   * Erases the objects with one of these tags in the next page of names.
   *
   * @param cursor what the previous call returned; empty at first
   * @param barrier is run between listing objects and searching the state for them
   * @return empty at the end
   * @throws RefusedException if the state refers to such an object, or another cluster may need it
   */
  public String erase(List<String> tags, String cursor, Runnable barrier) throws IOException {
    PayloadFolders current = folders.get();
    List<String> order = new ArrayList<>(current.all());
    // A refusal ends the erasure, so it begins with what may be deleted.
    order.add(current.mayDeleteIn(LargeValues.TRANSFERS) ? 0 : 1, LargeValues.TRANSFERS);
    String folder = order.stream().filter(cursor::startsWith).findFirst().orElse(order.getFirst());
    String after = cursor.equals(folder) ? "" : cursor;
    List<String> page = namesAfter(store.objects().listWithDeleted(folder, after, PAGE), after);
    Set<String> objects =
        page.stream()
            .filter(name ->
                name.substring(folder.length()).matches(LargeValues.FILE_NAME)
                    && tags.contains(LargeValues.tagIn(name)))
            .collect(Collectors.toCollection(TreeSet::new));
    if (!objects.isEmpty() && !current.mayDeleteIn(folder)) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "the erasure is incomplete: "
              + objects.iterator().next()
              + " is kept"
              + INHERITED
              + ", and repeat this erasure");
    }
    barrier.run();
    Set<String> unused = findUnreferenced(objects);
    if (stopped) {
      throw new IOException("the node is stopping");
    }
    for (String object : unused) {
      store.objects().erase(object);
    }
    objects.removeAll(unused);
    if (!objects.isEmpty()) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "the erasure is incomplete: another workflow, such as a parent or child, still refers to "
              + objects.iterator().next()
              + "; erase that workflow too, and then repeat this erasure");
    }
    return !page.isEmpty()
        ? page.getLast()
        : folder.equals(order.getLast()) ? "" : order.get(order.indexOf(folder) + 1);
  }

  private static long createdMs(String fileName) {
    return Long.parseLong(fileName.substring(0, fileName.indexOf('-')));
  }

  private static long markedMs(String marker) {
    return Long.parseLong(marker.substring(marker.lastIndexOf('-') + 1));
  }

  private void sweep(Map<String, List<String>> markersByObject, Duration retention)
      throws IOException {
    Set<String> unused = findUnreferenced(markersByObject.keySet());
    long nowMs = values.nowMs().getAsLong();
    for (Map.Entry<String, List<String>> each : markersByObject.entrySet()) {
      String object = each.getKey();
      List<String> markers = each.getValue();
      if (!mayCollect()) {
        return;
      } else if (!unused.contains(object)) {
        delete(markers);
      } else if (markers.isEmpty()) {
        store.objects().put(object + UNUSED + nowMs, new byte[0]);
      } else if (Duration.ofMillis(nowMs - markedMs(markers.getLast())).compareTo(retention) >= 0) {
        store.objects().delete(object);
        delete(markers);
      }
    }
  }

  private void delete(List<String> names) throws IOException {
    for (String name : names) {
      store.objects().delete(name);
    }
  }

  /**
   * Returns the objects to which the state does not refer. Searches raw records, so that no kind of
   * record can be overlooked.
   */
  private Set<String> findUnreferenced(Set<String> objects) {
    Set<String> unused = new HashSet<>(objects);
    if (unused.isEmpty() || stopped) {
      return unused;
    }
    try (SnapshotView view = state.get()) {
      byte[] cursor = SnapshotView.START;
      do {
        SnapshotView.Part part = view.read(cursor, SCAN_BYTES);
        ValueReference.forEachIn(part.data(), reference -> unused.remove(reference.name()));
        cursor = part.next();
        // Stopping is final, so the result of an incomplete scan is never used.
      } while (cursor.length > 0 && !unused.isEmpty() && !stopped);
    }
    return unused;
  }
}
