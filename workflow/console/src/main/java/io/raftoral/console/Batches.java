package io.raftoral.console;

import io.raftoral.console.Batch.BatchView;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this console's recent batches, each of which applies one action to many runs. They stop
 * when the console stops. If the console has a directory, they can be resumed after a restart.
 */
final class Batches {
  private static final int MAX_RUNNING = 2;

  /** Batches with a rate may run for hours, so they must not keep urgent ones from starting. */
  private static final int MAX_RUNNING_WITH_RATE = 10;

  private static final int MAX_KEPT = 20;

  /** The limit for all batches together. Each run takes a few hundred bytes of memory. */
  private static final int MAX_RUNS = 200_000;

  private final RaftoralClient client;
  private final @Nullable Path directory;
  private final Envelopes envelopes;
  private final boolean hidesValues;

  /** By idempotency key, oldest first. Loaded on first use. */
  private @Nullable Map<String, Batch> batchesByKey;

  Batches(
      RaftoralClient client, @Nullable Path directory, Envelopes envelopes, boolean hidesValues) {
    this.hidesValues = hidesValues;
    this.envelopes = envelopes;
    this.client = client;
    this.directory = directory;
  }

  private Map<String, Batch> loadedBatches() {
    Map<String, Batch> existing = batchesByKey;
    if (existing == null) {
      existing = new LinkedHashMap<>();
      for (BatchFile.StoredBatch each :
          directory == null
              ? List.<BatchFile.StoredBatch>of()
              : BatchFile.all(directory, envelopes)) {
        existing.put(each.head().key(), new Batch(each, hidesValues));
      }
      batchesByKey = existing;
    }
    return existing;
  }

  /** Starts a batch, or returns the existing one with this idempotency key. */
  synchronized Batch begin(String key, boolean hasRate, Supplier<BatchFile.Head> definition) {
    Batch existing = loadedBatches().get(key);
    if (existing != null) {
      return existing;
    }
    checkRunningLimit(hasRate);
    BatchFile.Head head = definition.get();
    Batch newBatch =
        new Batch(
            head,
            directory == null ? null : BatchFile.create(directory, head, envelopes),
            hidesValues);
    loadedBatches().put(key, newBatch);
    newBatch.begin(client);
    forgetOldest();
    return newBatch;
  }

  /** Resumes a batch. */
  synchronized void resume(Batch batch) {
    if (batch.isOver()) {
      checkRunningLimit(batch.hasRate());
    }
    batch.begin(client);
  }

  private void checkRunningLimit(boolean hasRate) {
    List<Batch> running =
        loadedBatches().values().stream()
            .filter(batch -> !batch.isOver() && batch.hasRate() == hasRate)
            .toList();
    if (running.size() >= (hasRate ? MAX_RUNNING_WITH_RATE : MAX_RUNNING)
        || running.stream().mapToInt(Batch::size).sum() >= MAX_RUNS) {
      throw new ProblemException(
          429,
          "OVERLOADED",
          running.size() + " batches are running, which is the limit; wait for one or stop it");
    }
  }

  private void forgetOldest() {
    int runs = loadedBatches().values().stream().mapToInt(Batch::size).sum();
    for (Iterator<Batch> each = loadedBatches().values().iterator();
        each.hasNext() && (loadedBatches().size() > MAX_KEPT || runs > MAX_RUNS); ) {
      Batch oldest = each.next();
      if (oldest.isOver()) {
        runs -= oldest.size();
        oldest.forget();
        each.remove();
      }
    }
  }

  synchronized Batch find(String id) {
    return loadedBatches().values().stream()
        .filter(batch -> id.equals(batch.id()))
        .findFirst()
        .orElseThrow(() ->
            ProblemException.notFound(
                "there is no batch "
                    + id
                    + " here: each console knows only its own recent batches, so a proxy must always use the same console"));
  }

  /** Returns the recent batches, newest first. */
  synchronized List<BatchView> latest() {
    return List.copyOf(loadedBatches().values()).reversed().stream().map(Batch::view).toList();
  }

  /** Stops all batches after the actions in flight. */
  synchronized void stop() {
    if (batchesByKey != null) {
      batchesByKey.values().forEach(Batch::stop);
    }
  }
}
