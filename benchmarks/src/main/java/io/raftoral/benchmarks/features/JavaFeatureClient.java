package io.raftoral.benchmarks.features;

import io.raftoral.workflow.Change;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.VariableCondition.Comparison;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;

/** Uses a remote Java client, which also closes its worker. */
record JavaFeatureClient(RaftoralClient client) implements FeatureClient {
  @Override
  public void start(String id, String input) {
    client.start(FeatureWorkflow.TYPE, id, input);
  }

  @Override
  public long result(String id) {
    return client.handle(id, Long.class).result();
  }

  @Override
  public void signal(String id, long value) {
    client.handle(id).signal("add", value);
  }

  @Override
  public long update(String id, long value) {
    return client.handle(id).update("addAndGet", Long.class, value);
  }

  @Override
  public long query(String id, long value) {
    return client.handle(id).query("totalPlus", Long.class, value);
  }

  @Override
  public void cancel(String id) {
    client.cancel(id, "benchmark");
  }

  @Override
  public void enqueue(String id, String input) {
    client.start(
        FeatureWorkflow.TYPE, id, input, StartOptions.DEFAULT.withQueue(FeatureNode.RUN_QUEUE));
  }

  @Override
  public void complete(String token, long value) {
    client.complete(token, value);
  }

  @Override
  public long watch(String id) {
    try (Stream<Change<Long>> changes = client.handle(id).watch("total", Long.class, "")) {
      return changes.mapToLong(Change::value).sum();
    }
  }

  @Override
  public long countSteps(String id) {
    return client.history(id).filter(entry -> entry.kind().equals("effect")).count();
  }

  @Override
  public boolean isCompleted(String id) {
    return client.describe(id).summary().status() == RunStatus.COMPLETED;
  }

  @Override
  public long countRuns(String idPrefix, long minLabel) {
    RunFilter all = RunFilter.ALL.withPageSize(PAGE);
    RunFilter filter = minLabel == 0 ? all : all.where("label", Comparison.AT_LEAST, "" + minLabel);
    RunSearch search = RunSearch.ALL.withFilter(filter).withIdPrefix(idPrefix);
    RunMatches page = client.search(search);
    long count = page.matches().size();
    while (!page.nextPageToken().isEmpty()) {
      page = client.search(search.after(page));
      count += page.matches().size();
    }
    return count;
  }

  @Override
  public void backfill(String schedule, String input, Instant from, Instant before) {
    ScheduleTiming daily = ScheduleTiming.every(Duration.ofDays(1));
    client
        .schedules()
        .create(schedule, daily, FeatureWorkflow.TYPE, input, ScheduleOptions.DEFAULT);
    client.schedules().backfill(schedule, from, before);
  }

  @Override
  public void serve(String task) {
    client.worker().handle(FeatureWorkflow.task(task), (value, _) -> value).start();
  }

  @Override
  public void close() {
    client.close();
  }
}
