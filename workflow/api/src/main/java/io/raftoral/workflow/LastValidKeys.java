package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.Providers;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Validates the keys that a file or supplier provides, and falls back to the last valid keys while
 * the source is broken.
 *
 * <p>A source that is being rewritten can be missing, empty or incomplete. None of these states may
 * turn encryption off, or replace the bytes of the key that encrypts. Thread-safe and lock-free: it
 * is called for every value.
 */
final class LastValidKeys implements Supplier<EncryptionKeys> {
  private static final Logger LOG = Providers.clients().logger(LastValidKeys.class);

  private final String sourceName;
  private final Callable<? extends @Nullable EncryptionKeys> source;
  private final AtomicReference<@Nullable EncryptionKeys> lastValid = new AtomicReference<>();

  /**
   * The kind of failure that was last logged, so that an outage causes one warning and not one per
   * value.
   */
  private final AtomicReference<@Nullable Class<?>> reportedFailure = new AtomicReference<>();

  LastValidKeys(String sourceName, Callable<? extends @Nullable EncryptionKeys> source) {
    this.sourceName = sourceName;
    this.source = source;
  }

  /**
   * Returns the current keys, or the last valid ones.
   *
   * @throws ConfigurationException if the source has never provided valid keys
   */
  @Override
  public EncryptionKeys get() {
    try {
      EncryptionKeys keys = load();
      if (reportedFailure.get() != null && reportedFailure.getAndSet(null) != null) {
        LOG.info("{} is valid again: using {}", sourceName, keys);
      }
      return keys;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return fallBack(interrupted);
    } catch (Exception failure) {
      return fallBack(failure);
    }
  }

  @SuppressWarnings("ReferenceEquality") // an unchanged source returns the same instance
  private EncryptionKeys load() throws Exception {
    EncryptionKeys previous = lastValid.get();
    EncryptionKeys keys = source.call();
    if (keys == null || keys.isEmpty()) {
      throw invalid("contains no keys; add one, such as \"encrypt ID BASE64\"");
    }
    if (keys != previous) {
      if (previous != null) {
        checkChange(previous, keys);
      }
      // A thread that read older keys must not overwrite what a faster thread has accepted since.
      if (lastValid.compareAndSet(previous, keys)
          && previous == null
          && keys.encrypting() == null) {
        LOG.warn(
            "{} has only decryption keys: this process does not encrypt new values", sourceName);
      }
    }
    return keys;
  }

  private void checkChange(EncryptionKeys previous, EncryptionKeys next) {
    String id = previous.encrypting();
    if (id == null) {
      return;
    }
    if (next.encrypting() == null) {
      throw invalid(
          "no longer has a key that encrypts; add one, or restart the process to stop encrypting");
    }
    byte[] replacement = next.key(id);
    if (replacement != null && !Arrays.equals(replacement, previous.key(id))) {
      throw invalid(
          "changes the bytes of key "
              + id
              + ", which would make its values unreadable; give the new key a new ID");
    }
  }

  private ConfigurationException invalid(String problem) {
    return new ConfigurationException("encryption keys: " + sourceName + " " + problem);
  }

  private EncryptionKeys fallBack(Exception failure) {
    ConfigurationException problem =
        failure instanceof ConfigurationException configurationError
            ? configurationError
            : new ConfigurationException(
                "encryption keys: " + sourceName + " cannot be read: " + failure, failure);
    EncryptionKeys keys = lastValid.get();
    if (keys == null) {
      throw problem;
    }
    if (!failure.getClass().equals(reportedFailure.getAndSet(failure.getClass()))) {
      LOG.warn("{}. Still using the last valid {}", problem.getMessage(), keys);
    }
    return keys;
  }
}
