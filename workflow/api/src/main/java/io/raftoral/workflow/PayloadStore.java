package io.raftoral.workflow;

import java.time.Duration;
import java.util.Objects;

/**
 * Keeps large values in an {@link ObjectStore}, so that the journal holds only a reference and a
 * checksum. All nodes need the same store, and so do the clients and workers that exchange large
 * values; see {@link NodeBuilder#payloadStore} and {@link RaftoralClient#connect(ClientOptions,
 * PayloadStore)}. The {@code with…} methods return a modified copy.
 */
public final class PayloadStore {
  private static final int MIN_THRESHOLD_BYTES = 1 << 10;
  private static final int MAX_THRESHOLD_BYTES = 2 << 20;
  private static final int MAX_VALUE_BYTES = 256 << 20;

  private final ObjectStore objects;
  private final int thresholdBytes;
  private final int maxValueBytes;
  private final Duration backupWindow;

  private PayloadStore(
      ObjectStore objects, int thresholdBytes, int maxValueBytes, Duration backupWindow) {
    checkRange("threshold", thresholdBytes, MIN_THRESHOLD_BYTES, MAX_THRESHOLD_BYTES);
    checkRange("maximum value size", maxValueBytes, MAX_THRESHOLD_BYTES, MAX_VALUE_BYTES);
    if (backupWindow.compareTo(Duration.ofHours(1)) < 0) {
      throw new ConfigurationException(
          "the payload store's backup window must be at least 1 hour, but is " + backupWindow);
    }
    this.objects = Objects.requireNonNull(objects);
    this.thresholdBytes = thresholdBytes;
    this.maxValueBytes = maxValueBytes;
    this.backupWindow = backupWindow;
  }

  private static void checkRange(String what, int bytes, int min, int max) {
    if (bytes < min || bytes > max) {
      throw new ConfigurationException(
          "the payload store's "
              + what
              + " must be "
              + min
              + " to "
              + max
              + " bytes, but is "
              + bytes);
    }
  }

  /** Returns a payload store with the default settings. */
  public static PayloadStore of(ObjectStore objects) {
    return new PayloadStore(objects, 1 << 20, 32 << 20, Duration.ofDays(30));
  }

  /** Sets the JSON size above which a value goes to the store: 1 KiB to 2 MiB. Default: 1 MiB. */
  public PayloadStore withThresholdBytes(int changed) {
    return new PayloadStore(objects, changed, maxValueBytes, backupWindow);
  }

  /**
   * Sets the JSON size above which a value is rejected: 2 to 256 MiB. Default: 32 MiB. Values are
   * held in memory, so keep this at a sixteenth of the heap or less.
   */
  public PayloadStore withMaxValueBytes(int changed) {
    return new PayloadStore(objects, thresholdBytes, changed, backupWindow);
  }

  /**
   * Sets how long an object is kept after the last run that refers to it was deleted. Backups hold
   * only references, so an older backup may lack values. At least 1 hour. Default: 30 days.
   */
  public PayloadStore withBackupWindow(Duration changed) {
    return new PayloadStore(objects, thresholdBytes, maxValueBytes, changed);
  }

  /** Returns the store that holds the values. */
  public ObjectStore objects() {
    return objects;
  }

  /** Returns the JSON size above which a value goes to the store. */
  public int thresholdBytes() {
    return thresholdBytes;
  }

  /** Returns the JSON size above which a value is rejected. */
  public int maxValueBytes() {
    return maxValueBytes;
  }

  /** Returns how long unreferenced objects are kept for backups. */
  public Duration backupWindow() {
    return backupWindow;
  }

  @Override
  public String toString() {
    return "the payload store (" + objects + ")";
  }
}
