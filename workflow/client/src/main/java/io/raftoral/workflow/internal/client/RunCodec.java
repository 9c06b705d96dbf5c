package io.raftoral.workflow.internal.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RunAction;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.internal.support.HistoryFacts;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the run filters and descriptions of the client protocol. */
final class RunCodec {
  /** The level of search conditions that this release supports, which each response states. */
  private static final int CONDITION_LEVEL = 5;

  private RunCodec() {}

  static ClientProto.ListRuns filter(RunFilter filter) {
    RunStatus status = filter.status();
    String type = filter.type();
    ClientProto.ListRuns.Builder out = ClientProto.ListRuns.newBuilder();
    Instant from = filter.startedFrom();
    if (from != null) {
      out.setStartedFromMs(from.toEpochMilli());
    }
    Instant before = filter.startedBefore();
    if (before != null) {
      out.setStartedBeforeMs(before.toEpochMilli());
    }
    if (filter.stuckFor() != null) {
      out.setStuckForMs(TimeUnit.MILLISECONDS.convert(filter.stuckFor()));
    }
    for (VariableCondition condition : filter.variables()) {
      out.addVariables(
          ClientProto.VariableCondition.newBuilder()
              .setName(condition.variable())
              .setComparison(comparison(condition.comparison()))
              .setValueJson(condition.json()));
    }
    String id = filter.workflowId();
    return out.setType(type == null ? "" : type)
        .setWorkflowId(id == null ? "" : id)
        .setDiverged(filter.diverged())
        .setNewest(filter.newest())
        .setChanged(Objects.requireNonNullElse(filter.changed(), ""))
        .setUnchanged(Objects.requireNonNullElse(filter.unchanged(), ""))
        .setStatus(status == null ? ClientProto.RunStatus.RUN_STATUS_UNSPECIFIED : status(status))
        .setPageSize(filter.pageSize())
        .setPageToken(filter.pageToken())
        .build();
  }

  static RunFilter filter(ClientProto.ListRuns in) throws InvalidProtocolBufferException {
    if (in.getPageSize() < 1 || in.getPageSize() > RunFilter.MAX_PAGE_SIZE) {
      throw new InvalidProtocolBufferException(
          "page size must be 1 to " + RunFilter.MAX_PAGE_SIZE + ", but is " + in.getPageSize());
    }
    if (in.getVariablesCount() > RunFilter.MAX_VARIABLES) {
      throw new InvalidProtocolBufferException(
          "a filter with " + in.getVariablesCount() + " conditions on variables");
    }
    List<VariableCondition> variables = new ArrayList<>();
    for (ClientProto.VariableCondition condition : in.getVariablesList()) {
      variables.add(
          new VariableCondition(
              condition.getName(),
              comparison(condition.getComparison()),
              condition.getValueJson()));
    }
    return new RunFilter(
        in.getType().isEmpty() ? null : in.getType(),
        in.getStatus() == ClientProto.RunStatus.RUN_STATUS_UNSPECIFIED
            ? null
            : status(in.getStatus()),
        in.hasStartedFromMs() ? Instant.ofEpochMilli(in.getStartedFromMs()) : null,
        in.hasStartedBeforeMs() ? Instant.ofEpochMilli(in.getStartedBeforeMs()) : null,
        variables,
        in.getPageSize(),
        in.getPageToken(),
        in.hasStuckForMs() ? Duration.ofMillis(Math.max(0, in.getStuckForMs())) : null,
        in.getWorkflowId().isEmpty() ? null : in.getWorkflowId(),
        in.getDiverged(),
        in.getNewest(),
        in.getChanged().isEmpty() ? null : in.getChanged(),
        in.getUnchanged().isEmpty() ? null : in.getUnchanged());
  }

  private static ClientProto.Comparison comparison(VariableCondition.Comparison comparison) {
    return switch (comparison) {
      case EQUAL -> ClientProto.Comparison.COMPARISON_EQUAL;
      case NOT_EQUAL -> ClientProto.Comparison.COMPARISON_NOT_EQUAL;
      case LESS -> ClientProto.Comparison.COMPARISON_LESS;
      case AT_MOST -> ClientProto.Comparison.COMPARISON_AT_MOST;
      case GREATER -> ClientProto.Comparison.COMPARISON_GREATER;
      case AT_LEAST -> ClientProto.Comparison.COMPARISON_AT_LEAST;
    };
  }

  private static VariableCondition.Comparison comparison(ClientProto.Comparison comparison)
      throws InvalidProtocolBufferException {
    return switch (comparison) {
      case COMPARISON_EQUAL -> VariableCondition.Comparison.EQUAL;
      case COMPARISON_NOT_EQUAL -> VariableCondition.Comparison.NOT_EQUAL;
      case COMPARISON_LESS -> VariableCondition.Comparison.LESS;
      case COMPARISON_AT_MOST -> VariableCondition.Comparison.AT_MOST;
      case COMPARISON_GREATER -> VariableCondition.Comparison.GREATER;
      case COMPARISON_AT_LEAST -> VariableCondition.Comparison.AT_LEAST;
      case UNRECOGNIZED -> throw new InvalidProtocolBufferException("an unknown comparison");
    };
  }

  static ClientProto.Search encode(RunSearch search) {
    ClientProto.Search.Builder out =
        ClientProto.Search.newBuilder()
            .setFilter(filter(search.filter()))
            .setIdPrefix(search.idPrefix())
            .setParent(search.parent())
            .setText(search.text())
            .setFailure(search.failure())
            .setGroupBy(search.groupBy())
            .setOrder(search.order().name());
    search.statuses().forEach(status -> out.addStatuses(status(status)));
    Instant from = search.endedFrom();
    if (from != null) {
      out.setEndedFromMs(from.toEpochMilli());
    }
    Instant before = search.endedBefore();
    if (before != null) {
      out.setEndedBeforeMs(before.toEpochMilli());
    }
    Instant due = search.dueBefore();
    if (due != null) {
      out.setDueBeforeMs(due.toEpochMilli());
    }
    return out.build();
  }

  static RunSearch decode(ClientProto.Search in) throws InvalidProtocolBufferException {
    Set<RunStatus> statuses = EnumSet.noneOf(RunStatus.class);
    for (ClientProto.RunStatus status : in.getStatusesList()) {
      statuses.add(status(status));
    }
    RunSearch.@Nullable Order order =
        ClusterCodec.enumConstant(RunSearch.Order.class, in.getOrder());
    if (order == null) {
      throw new InvalidProtocolBufferException(
          "an order of runs that this version does not know: " + in.getOrder());
    }
    return new RunSearch(
        filter(in.getFilter()),
        statuses,
        in.getIdPrefix(),
        in.hasEndedFromMs() ? Instant.ofEpochMilli(in.getEndedFromMs()) : null,
        in.hasEndedBeforeMs() ? Instant.ofEpochMilli(in.getEndedBeforeMs()) : null,
        in.getParent(),
        order,
        in.getText(),
        in.getFailure(),
        in.hasDueBeforeMs() ? Instant.ofEpochMilli(in.getDueBeforeMs()) : null,
        in.getGroupBy());
  }

  static ClientProto.Matches encode(Answer.Matches matches) {
    RunMatches page = matches.page();
    ClientProto.Matches.Builder out =
        ClientProto.Matches.newBuilder()
            .setKnows(CONDITION_LEVEL)
            .setNextPageToken(page.nextPageToken())
            .setTotal(page.total())
            .setExamined(page.examined())
            .setIndex(ClusterCodec.encode(page.index()));
    page.matches()
        .forEach(match -> {
          ClientProto.Match.Builder matchBuilder =
              ClientProto.Match.newBuilder()
                  .setRun(encode(match.run()))
                  .setParent(match.parent())
                  .setFailure(match.failure());
          match
              .values()
              .forEach((name, json) ->
                  matchBuilder.addValues(
                      ClientProto.Variable.newBuilder().setName(name).setValueJson(json)));
          out.addMatches(matchBuilder);
        });
    for (RunMatches.Group group : page.groups()) {
      out.addGroups(
          ClientProto.RunGroup.newBuilder()
              .setValue(group.value())
              .setRuns(group.runs())
              .setOpen(group.open())
              .setFailed(group.failed())
              .setTookMs(group.tookMs()));
    }
    page.failures()
        .forEach(count ->
            out.addFailures(
                ClientProto.FailureCount.newBuilder()
                    .setFailure(count.failure())
                    .setRuns(count.runs())));
    return out.build();
  }

  static Answer decode(ClientProto.Matches in) {
    RunMatches page =
        new RunMatches(
            in.getMatchesList().stream().map(RunCodec::decode).toList(),
            in.getNextPageToken(),
            in.getTotal(),
            in.getExamined(),
            ClusterCodec.decode(in.getIndex()),
            in.getFailuresList().stream()
                .map(count -> new RunMatches.FailureCount(count.getFailure(), count.getRuns()))
                .toList(),
            in.getGroupsList().stream()
                .map(group ->
                    new RunMatches.Group(
                        group.getValue(),
                        group.getRuns(),
                        group.getOpen(),
                        group.getFailed(),
                        group.getTookMs()))
                .toList());
    return ifConditionsKnown(in.getKnows(), new Answer.Matches(page));
  }

  /** A node ignores unknown conditions, so a batch would act on runs that do not match. */
  private static Answer ifConditionsKnown(int nodeLevel, Answer found) {
    return nodeLevel >= CONDITION_LEVEL
        ? found
        : new Answer.Refused(
            Answer.Refusal.UNAVAILABLE,
            "the responding cluster has a node older than release 0.10.0: upgrade its nodes");
  }

  private static RunMatches.Match decode(ClientProto.Match in) {
    Map<String, String> values = new LinkedHashMap<>();
    in.getValuesList().forEach(value -> values.put(value.getName(), value.getValueJson()));
    return new RunMatches.Match(decode(in.getRun()), in.getParent(), in.getFailure(), values);
  }

  static ClientProto.RunSummary encode(RunSummary summary) {
    ClientProto.RunSummary.Builder out =
        ClientProto.RunSummary.newBuilder()
            .setWorkflowId(summary.workflowId())
            .setRun(summary.run())
            .setType(summary.type())
            .setVersion(summary.version())
            .setStatus(status(summary.status()))
            .setStartedAtMs(summary.startedAt().toEpochMilli())
            .setCheckpoints(summary.checkpoints())
            .setSuccessor(summary.successor());
    Instant endedAt = summary.endedAt();
    if (endedAt != null) {
      out.setEndedAtMs(endedAt.toEpochMilli());
    }
    if (summary.activity() != null) {
      out.setActivity(WireCodec.encode(summary.activity()));
    }
    return out.build();
  }

  static RunSummary decode(ClientProto.RunSummary in) {
    return new RunSummary(
        in.getWorkflowId(),
        in.getRun(),
        in.getType(),
        in.getVersion(),
        statusOrFallback(in),
        Instant.ofEpochMilli(in.getStartedAtMs()),
        in.hasEndedAtMs() ? Instant.ofEpochMilli(in.getEndedAtMs()) : null,
        in.getCheckpoints(),
        in.hasActivity() ? WireCodec.decode(in.getActivity()) : null,
        in.getSuccessor());
  }

  /**
   * Decodes a status. An unknown one maps to running or unsuccessful, because {@link RunStatus}
   * cannot gain constants.
   */
  private static RunStatus statusOrFallback(ClientProto.RunSummary in) {
    try {
      return status(in.getStatus());
    } catch (InvalidProtocolBufferException unknown) {
      return in.hasEndedAtMs() ? RunStatus.FAILED : RunStatus.RUNNING;
    }
  }

  static ClientProto.RunDescription encode(RunDescription description) {
    ClientProto.RunDescription.Builder out =
        ClientProto.RunDescription.newBuilder()
            .setSummary(encode(description.summary()))
            .setInputJson(description.input())
            .addAllHeaders(WireCodec.encode(description.headers()));
    if (description.result() != null) {
      out.setResultJson(description.result());
    }
    if (description.failureType() != null) {
      out.setFailureType(description.failureType());
    }
    if (description.failureMessage() != null) {
      out.setFailureMessage(description.failureMessage());
    }
    if (description.failureTrace() != null) {
      out.setFailureTrace(description.failureTrace());
    }
    if (description.problem() != null) {
      out.setProblem(description.problem());
    }
    description
        .variables()
        .forEach((name, value) ->
            out.addVariables(ClientProto.Variable.newBuilder().setName(name).setValueJson(value)));
    for (RunDescription.Checkpoint checkpoint : description.journal()) {
      out.addJournal(
          ClientProto.Checkpoint.newBuilder()
              .setPosition(checkpoint.position())
              .setKind(checkpoint.kind())
              .setName(checkpoint.name())
              .setValue(checkpoint.value())
              .setTerm(checkpoint.term()));
    }
    description.activities().forEach(activity -> out.addActivities(WireCodec.encode(activity)));
    out.setPrevious(description.previous())
        .addAllSignals(description.signals())
        .setParent(description.parent());
    description
        .divergences()
        .forEach(divergence -> out.addDivergences(WireCodec.encode(divergence)));
    for (RunAction action : description.actions()) {
      out.addActions(
          ClientProto.RunAction.newBuilder()
              .setAtMs(action.at().toEpochMilli())
              .setKind(action.kind())
              .setAbout(action.about())
              .setBy(action.by()));
    }
    if (description.owner() != null) {
      out.setOwner(description.owner());
    }
    return out.build();
  }

  static RunDescription decode(ClientProto.RunDescription in) {
    Map<String, String> variables = new LinkedHashMap<>();
    for (ClientProto.Variable variable : in.getVariablesList()) {
      variables.put(variable.getName(), variable.getValueJson());
    }
    List<RunDescription.Checkpoint> journal = new ArrayList<>(in.getJournalCount());
    for (ClientProto.Checkpoint checkpoint : in.getJournalList()) {
      journal.add(
          new RunDescription.Checkpoint(
              checkpoint.getPosition(),
              checkpoint.getKind(),
              checkpoint.getName(),
              checkpoint.getValue(),
              checkpoint.getTerm()));
    }
    return new RunDescription(
        decode(in.getSummary()),
        in.getInputJson(),
        in.hasResultJson() ? in.getResultJson() : null,
        in.hasFailureType() ? in.getFailureType() : null,
        in.hasFailureMessage() ? in.getFailureMessage() : null,
        variables,
        journal,
        in.hasProblem() ? in.getProblem() : null,
        in.hasFailureTrace() ? in.getFailureTrace() : null,
        in.getActivitiesList().stream().map(WireCodec::decode).toList(),
        WireCodec.decode(in.getHeadersList()),
        in.getPrevious(),
        in.getDivergencesList().stream().map(WireCodec::decode).toList(),
        in.getSignalsList(),
        in.getParent(),
        in.hasOwner() ? in.getOwner() : null,
        in.getActionsList().stream()
            .map(action ->
                new RunAction(
                    Instant.ofEpochMilli(action.getAtMs()),
                    action.getKind(),
                    action.getAbout(),
                    action.getBy()))
            .toList());
  }

  static ClientProto.RunPage encode(Answer.Listed listed) {
    ClientProto.RunPage.Builder out =
        ClientProto.RunPage.newBuilder()
            .setNextPageToken(listed.page().nextPageToken())
            .setKnowsAll(true)
            .setKnows(CONDITION_LEVEL);
    listed.page().runs().forEach(run -> out.addRuns(encode(run)));
    return out.build();
  }

  static Answer decode(ClientProto.RunPage in) {
    List<RunSummary> runs = new ArrayList<>(in.getRunsCount());
    for (ClientProto.RunSummary run : in.getRunsList()) {
      runs.add(decode(run));
    }
    return ifConditionsKnown(
        in.getKnows(), new Answer.Listed(new RunPage(runs, in.getNextPageToken())));
  }

  static ClientProto.RunStatus status(RunStatus status) {
    return switch (status) {
      case RUNNING -> ClientProto.RunStatus.RUN_STATUS_RUNNING;
      case COMPLETED -> ClientProto.RunStatus.RUN_STATUS_COMPLETED;
      case FAILED -> ClientProto.RunStatus.RUN_STATUS_FAILED;
      case CANCELLED -> ClientProto.RunStatus.RUN_STATUS_CANCELLED;
      case TERMINATED -> ClientProto.RunStatus.RUN_STATUS_TERMINATED;
      case TIMED_OUT -> ClientProto.RunStatus.RUN_STATUS_TIMED_OUT;
      case CONTINUED_AS_NEW -> ClientProto.RunStatus.RUN_STATUS_CONTINUED_AS_NEW;
    };
  }

  static RunStatus status(ClientProto.RunStatus status) throws InvalidProtocolBufferException {
    return switch (status) {
      case RUN_STATUS_RUNNING -> RunStatus.RUNNING;
      case RUN_STATUS_COMPLETED -> RunStatus.COMPLETED;
      case RUN_STATUS_FAILED -> RunStatus.FAILED;
      case RUN_STATUS_CANCELLED -> RunStatus.CANCELLED;
      case RUN_STATUS_TERMINATED -> RunStatus.TERMINATED;
      case RUN_STATUS_TIMED_OUT -> RunStatus.TIMED_OUT;
      case RUN_STATUS_CONTINUED_AS_NEW -> RunStatus.CONTINUED_AS_NEW;
      case RUN_STATUS_UNSPECIFIED, UNRECOGNIZED ->
          throw new InvalidProtocolBufferException(
              "the status of a run is one that this version does not know");
    };
  }

  static ClientProto.HistoryPage encode(Answer.History history) {
    HistoryPage page = history.page();
    ClientProto.HistoryPage.Builder out =
        ClientProto.HistoryPage.newBuilder().setNextPageToken(page.nextPageToken());
    ClientProto.RestartFacts runFacts = history.restartFacts().get(HistoryFacts.WHOLE_RUN);
    if (runFacts != null) {
      out.setRunFacts(runFacts);
    }
    for (HistoryEntry entry : page.entries()) {
      ClientProto.HistoryEntry.Builder encoded =
          ClientProto.HistoryEntry.newBuilder()
              .setBranch(entry.branch())
              .setPosition(entry.position())
              .setTimeMs(entry.time().toEpochMilli())
              .setKind(entry.kind())
              .setName(entry.name())
              .setValue(entry.value())
              .setTerm(entry.term())
              .setKey(entry.key())
              .setInput(entry.input())
              .setWorker(history.worker(entry).orElse(""));
      ClientProto.RestartFacts facts = history.restartFacts().get(Answer.History.key(entry));
      out.addEntries(facts == null ? encoded : encoded.setRestartFacts(facts));
    }
    return out.build();
  }

  static Answer.History decode(ClientProto.HistoryPage in) {
    Map<String, String> workers = new TreeMap<>();
    Map<String, ClientProto.RestartFacts> facts = new TreeMap<>();
    if (in.hasRunFacts()) {
      facts.put(HistoryFacts.WHOLE_RUN, in.getRunFacts());
    }
    List<HistoryEntry> entries = new ArrayList<>(in.getEntriesCount());
    for (ClientProto.HistoryEntry entry : in.getEntriesList()) {
      entries.add(
          new HistoryEntry(
              entry.getBranch(),
              entry.getPosition(),
              Instant.ofEpochMilli(entry.getTimeMs()),
              entry.getKind(),
              entry.getName(),
              entry.getValue(),
              entry.getTerm(),
              entry.getKey(),
              entry.getInput()));
      if (!entry.getWorker().isEmpty()) {
        workers.put(Answer.History.key(entries.getLast()), entry.getWorker());
      }
      if (entry.hasRestartFacts()) {
        facts.put(Answer.History.key(entries.getLast()), entry.getRestartFacts());
      }
    }
    return new Answer.History(new HistoryPage(entries, in.getNextPageToken()), workers, facts);
  }

  static ClientProto.RunReplicas encode(List<RunReplica> replicas) {
    ClientProto.RunReplicas.Builder out = ClientProto.RunReplicas.newBuilder();
    for (RunReplica replica : replicas) {
      ClientProto.RunReplica.Builder replicaBuilder =
          ClientProto.RunReplica.newBuilder()
              .setNode(replica.node())
              .setState(replica.state().name())
              .setPosition(replica.position());
      RunProblem problem = replica.problem();
      if (problem != null) {
        replicaBuilder.setProblem(
            ClientProto.RunProblem.newBuilder()
                .setKind(problem.kind().name())
                .setMessage(problem.message())
                .setPosition(problem.position())
                .setExpected(problem.expected())
                .setActual(problem.actual())
                .setLine(problem.line())
                .addAllStack(problem.stack()));
      }
      for (RunThread thread : replica.threads()) {
        replicaBuilder.addThreads(
            ClientProto.RunThread.newBuilder()
                .setActivity(WireCodec.encode(thread.activity()))
                .addAllStack(thread.stack()));
      }
      out.addReplicas(replicaBuilder);
    }
    return out.build();
  }

  static List<RunReplica> decode(ClientProto.RunReplicas in) {
    List<RunReplica> replicas = new ArrayList<>(in.getReplicasCount());
    for (ClientProto.RunReplica replica : in.getReplicasList()) {
      replicas.add(
          new RunReplica(
              replica.getNode(),
              ClusterCodec.enumConstant(
                  RunReplica.State.class, replica.getState(), RunReplica.State.UNKNOWN),
              replica.hasProblem() ? problem(replica.getProblem()) : null,
              replica.getThreadsList().stream()
                  .map(thread ->
                      new RunThread(WireCodec.decode(thread.getActivity()), thread.getStackList()))
                  .toList(),
              replica.getPosition()));
    }
    return replicas;
  }

  private static RunProblem problem(ClientProto.RunProblem in) {
    RunProblem.Kind kind =
        ClusterCodec.enumConstant(
            RunProblem.Kind.class, in.getKind(), RunProblem.Kind.ENGINE_FAILURE);
    return new RunProblem(
        kind,
        kind.name().equals(in.getKind()) ? in.getMessage() : in.getKind() + ": " + in.getMessage(),
        in.getPosition(),
        in.getExpected(),
        in.getActual(),
        in.getLine(),
        in.getStackList());
  }
}
