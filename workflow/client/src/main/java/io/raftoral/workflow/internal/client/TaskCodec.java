package io.raftoral.workflow.internal.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.spi.Names;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import io.raftoral.workflow.internal.wire.TaskReport;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes and decodes the messages of the worker protocol. Decoding validates all names, counts and
 * ranges.
 */
final class TaskCodec {
  private TaskCodec() {}

  static ClientProto.TaskRequest encode(Request.OfWorker request) {
    ClientProto.TaskRequest.Builder out =
        ClientProto.TaskRequest.newBuilder().setNode(request.node());
    return switch (request) {
      case Request.ReportAbandoned report ->
          out.setWorker(report.worker())
              .addAllNames(report.names())
              .setAbandoned(report.handlers())
              .setHung(report.hung())
              .setExchange(
                  ClientProto.TaskExchange.newBuilder().setLeaseMs(Worker.DEFAULT_LEASE.toMillis()))
              .build();
      case Request.AskTasks ask -> out.setStatus(true).build();
      case Request.AwaitTasks await ->
          out.setWorker(await.worker()).addAllNames(await.names()).setAwait(true).build();
      case Request.ExchangeTasks exchange -> {
        boolean allIssuedByTarget =
            exchange.reports().stream()
                .allMatch(report -> TaskExecution.isIssuedBy(report.execution(), exchange.node()));
        (allIssuedByTarget ? out.getExchangeBuilder() : out.getReattachBuilder())
            .addAllReports(exchange.reports().stream().map(TaskCodec::encode).toList())
            .setTakeId(exchange.takeId())
            .setMax(exchange.max())
            .setLeaseMs(exchange.leaseMs())
            .setReattaches(exchange.reattaches())
            .setEmbedded(exchange.embedded());
        yield out.setWorker(exchange.worker()).addAllNames(exchange.names()).build();
      }
    };
  }

  static Request.OfWorker decode(ClientProto.TaskRequest in) throws InvalidProtocolBufferException {
    try {
      String node = Names.check("node", in.getNode());
      return switch (in.getKindCase()) {
        case STATUS -> new Request.AskTasks(node);
        case AWAIT ->
            new Request.AwaitTasks(
                node,
                Names.check("worker", in.getWorker()),
                TaskProtocol.checkNames(in.getNamesList()));
        case EXCHANGE -> in.hasAbandoned() ? abandoned(node, in) : exchange(node, in);
        case REATTACH -> exchange(node, in);
        case KIND_NOT_SET ->
            throw new InvalidProtocolBufferException(
                "a task request of a newer release: upgrade this node");
      };
    } catch (ConfigurationException | UnknownCommandException invalid) {
      throw new InvalidProtocolBufferException(String.valueOf(invalid.getMessage()));
    }
  }

  private static Request.ExchangeTasks exchange(String node, ClientProto.TaskRequest in) {
    ClientProto.TaskExchange exchange = in.hasReattach() ? in.getReattach() : in.getExchange();
    checkRange("the number of reports", exchange.getReportsCount(), TaskProtocol.MAX_BATCH);
    checkRange("the number of tasks to take", exchange.getMax(), TaskProtocol.MAX_BATCH);
    checkRange(
        "the length of the take ID", exchange.getTakeId().length(), TaskExecution.MAX_ID_LENGTH);
    boolean anonymous = in.getWorker().isEmpty() && exchange.getTakeId().isEmpty();
    return new Request.ExchangeTasks(
        node,
        anonymous ? "" : Names.check("worker", in.getWorker()),
        anonymous ? List.of() : TaskProtocol.checkNames(in.getNamesList()),
        exchange.getReportsList().stream().map(TaskCodec::decode).toList(),
        exchange.getTakeId(),
        exchange.getMax(),
        TaskProtocol.checkLease(Duration.ofMillis(exchange.getLeaseMs())),
        exchange.getReattaches(),
        exchange.getEmbedded());
  }

  private static Request.ReportAbandoned abandoned(String node, ClientProto.TaskRequest in) {
    checkRange("the number of abandoned handlers", in.getAbandoned(), TaskProtocol.MAX_CONCURRENCY);
    return new Request.ReportAbandoned(
        node,
        Names.check("worker", in.getWorker()),
        TaskProtocol.checkNames(in.getNamesList()),
        in.getAbandoned(),
        in.getHung());
  }

  private static void checkRange(String what, int value, int max) {
    if (value < 0 || value > max) {
      throw new ConfigurationException(
          what + " must be 0 to " + max + ", but is " + Integer.toUnsignedString(value));
    }
  }

  private static ClientProto.TaskReport encode(TaskReport report) {
    ClientProto.TaskReport.Builder out =
        ClientProto.TaskReport.newBuilder()
            .setExecution(report.execution())
            .putAllCounts(report.counts())
            .setReleased(report.released() && !report.isDeclined())
            .setDeclined(report.isDeclined());
    byte[] progress = report.progress();
    if (progress != null) {
      out.setProgress(UnsafeByteOperations.unsafeWrap(progress));
    }
    Result result = report.result();
    return (result == null ? out : out.setResult(Result.encode(result))).build();
  }

  private static TaskReport decode(ClientProto.TaskReport in) {
    checkRange(
        "the length of an execution ID", in.getExecution().length(), TaskExecution.MAX_ID_LENGTH);
    checkRange("the number of counters", in.getCountsCount(), EffectCounts.MAX_NAMES);
    return new TaskReport(
        in.getExecution(),
        in.hasProgress() ? in.getProgress().toByteArray() : null,
        in.hasResult() ? Result.decode(in.getResult()) : null,
        new TreeMap<>(in.getCountsMap()),
        in.getReleased() || in.getDeclined());
  }

  static ClientProto.TaskBatch encode(Answer.TaskBatch batch) {
    ClientProto.TaskBatch.Builder out = ClientProto.TaskBatch.newBuilder().setMore(batch.more());
    batch.executions().forEach(execution -> out.addExecutions(encode(execution)));
    batch
        .rejections()
        .forEach((execution, receipt) ->
            out.addRejections(
                ClientProto.TaskBatch.Rejection.newBuilder()
                    .setExecution(execution)
                    .setVerdict(verdictName(receipt))
                    .setMessage(receipt.message())));
    return out.build();
  }

  static Answer.TaskBatch decode(ClientProto.TaskBatch in) {
    Map<String, Tasks.Receipt> rejections = new LinkedHashMap<>();
    for (ClientProto.TaskBatch.Rejection each : in.getRejectionsList()) {
      rejections.put(
          each.getExecution(),
          switch (each.getVerdict()) {
            case "RETRY" -> TaskProtocol.RETRY;
            case "STOP" -> Tasks.STOP_REQUESTED;
            default -> new Tasks.Receipt(verdict(each.getVerdict()), each.getMessage());
          });
    }
    return new Answer.TaskBatch(
        in.getExecutionsList().stream().map(TaskCodec::decode).toList(), rejections, in.getMore());
  }

  private static String verdictName(Tasks.Receipt receipt) {
    if (receipt.equals(TaskProtocol.RETRY)) {
      return "RETRY";
    }
    return receipt.equals(Tasks.STOP_REQUESTED) ? "STOP" : receipt.verdict().name();
  }

  /**
   * Decodes a verdict. An unknown one, from a newer release, is taken to mean that the execution
   * has ended.
   */
  private static Tasks.Verdict verdict(String name) {
    for (Tasks.Verdict verdict : Tasks.Verdict.values()) {
      if (verdict.name().equals(name)) {
        return verdict;
      }
    }
    return Tasks.Verdict.GONE;
  }

  private static ClientProto.TaskExecution encode(TaskExecution execution) {
    EffectContext effect = execution.effect();
    return ClientProto.TaskExecution.newBuilder()
        .setId(execution.id())
        .setInput(UnsafeByteOperations.unsafeWrap(execution.input()))
        .setProgress(UnsafeByteOperations.unsafeWrap(execution.progress()))
        .setWorkflowId(effect.workflowId())
        .setName(effect.effect())
        .setAttempt(effect.attempt())
        .setIdempotencyKey(effect.idempotencyKey())
        .setAttemptKey(execution.attemptKey())
        .setOperationKey(effect.operationKey())
        .setFencingToken(effect.fencingToken())
        .setNode(effect.node())
        .setWorkflowType(effect.workflowType())
        .addAllHeaders(WireCodec.encode(effect.headers()))
        .setMayHaveBegun(effect.mayHaveBegun())
        .putAllCounts(execution.counts())
        .setMaxPayloadBytes(execution.maxPayloadBytes())
        .build();
  }

  private static TaskExecution decode(ClientProto.TaskExecution in) {
    return new TaskExecution(
        in.getId(),
        in.getInput().toByteArray(),
        in.getProgress().toByteArray(),
        new EffectContext(
            in.getWorkflowId(),
            in.getName(),
            in.getAttempt(),
            in.getIdempotencyKey(),
            in.getOperationKey(),
            in.getFencingToken(),
            in.getNode(),
            EffectProgress.NONE,
            in.getWorkflowType(),
            WireCodec.decode(in.getHeadersList()),
            in.getMayHaveBegun(),
            EffectCounts.NONE),
        in.getAttemptKey().isEmpty() ? in.getIdempotencyKey() : in.getAttemptKey(),
        new TreeMap<>(in.getCountsMap()),
        in.getMaxPayloadBytes());
  }

  static ClientProto.TaskStatus encode(Answer.OpenTasks open) {
    TaskStatus status = open.status();
    ClientProto.TaskStatus.Builder out =
        ClientProto.TaskStatus.newBuilder().putAllAbandoned(open.abandoned());
    for (TaskStatus.Demand task : status.tasks()) {
      out.addTasks(
          ClientProto.TaskStatus.Demand.newBuilder()
              .setName(task.name())
              .setWaiting(task.waiting())
              .setRunning(task.running())
              .setWorkers(task.workers())
              .setOldestAgeMs(task.oldestAge().toMillis())
              .setOldestWorkflowId(task.oldestWorkflowId()));
    }
    for (TaskStatus.ConnectedWorker worker : status.workers()) {
      out.addWorkers(
          ClientProto.TaskStatus.Worker.newBuilder()
              .setName(worker.name())
              .addAllTasks(worker.tasks())
              .setRunning(worker.running())
              .setLastSeenMs(worker.lastSeen().toMillis()));
    }
    return out.build();
  }

  static Answer.OpenTasks decode(ClientProto.TaskStatus in) {
    List<TaskStatus.Demand> tasks = new ArrayList<>();
    for (ClientProto.TaskStatus.Demand task : in.getTasksList()) {
      tasks.add(
          new TaskStatus.Demand(
              task.getName(),
              task.getWaiting(),
              task.getRunning(),
              task.getWorkers(),
              Duration.ofMillis(task.getOldestAgeMs()),
              task.getOldestWorkflowId()));
    }
    List<TaskStatus.ConnectedWorker> workers = new ArrayList<>();
    for (ClientProto.TaskStatus.Worker worker : in.getWorkersList()) {
      workers.add(
          new TaskStatus.ConnectedWorker(
              worker.getName(),
              worker.getTasksList(),
              worker.getRunning(),
              Duration.ofMillis(worker.getLastSeenMs())));
    }
    return new Answer.OpenTasks(
        new TaskStatus(tasks, workers, List.of()), new TreeMap<>(in.getAbandonedMap()));
  }
}
