package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.log.Workers;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.workflow.internal.access.AuditText;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The audit log of the node port. It names requests and their senders, but holds no payloads. */
final class NodeAudit {
  private static final String LOGGER = "io.raftoral.audit";

  /** The limit on the total size of requests that wait for their audit entries to be written. */
  static final int MAX_WAITING_BYTES = 64 << 20;

  /** Charged for each waiting request in addition to its size, which bounds their number. */
  private static final int OVERHEAD_BYTES = 8 << 10;

  private static final Answer.Refused AUDIT_LOG_OVERLOADED =
      new Answer.Refused(
          Answer.Refusal.OVERLOADED,
          "the node cannot write its audit log fast enough: try again later");

  private final String node;
  private final Logger operatorLog;
  private final Logger routineLog;
  private final Logger refusalLog;
  private final @Nullable Executor writer;
  private final Semaphore capacity = new Semaphore(MAX_WAITING_BYTES);

  /**
   * Creates the log.
   *
   * @param loggers returns loggers by name; they may block only if there is a writer
   * @param refusalLog must not block
   * @param writer writes each entry before its request is executed; null to log without waiting
   */
  NodeAudit(
      String node, Function<String, Logger> loggers, Logger refusalLog, @Nullable Executor writer) {
    this.node = node;
    this.operatorLog = loggers.apply(LOGGER);
    this.routineLog = loggers.apply(LOGGER + ".routine");
    this.refusalLog = refusalLog;
    this.writer = writer;
  }

  /**
   * Returns a log that never delays a request, and logs routine requests, such as starts and
   * signals, at debug level.
   */
  static NodeAudit bestEffort(String node) {
    return new NodeAudit(node, QueuedLog::of, QueuedLog.of(LOGGER), null);
  }

  /** Returns a log that refuses requests instead of dropping entries. Its thread ends when idle. */
  static NodeAudit mandatory(String node) {
    return new NodeAudit(
        node,
        LoggerFactory::getLogger,
        QueuedLog.of(LOGGER),
        Workers.occasional(
            Integer.MAX_VALUE, Thread.ofPlatform().daemon().name(node + "-audit").factory()));
  }

  void denied(@Nullable CertificateIdentity sender, Request request, Answer.Refused denial) {
    refusalLog.warn("{}: denied: {}", entry(sender, request), denial.message());
  }

  /** Logs a request if it is a change or an export, and executes it. Does not block. */
  CompletableFuture<Answer> record(
      @Nullable CertificateIdentity sender,
      Request request,
      int bytes,
      Deadline deadline,
      Supplier<CompletableFuture<Answer>> execution) {
    Logger log = loggerOf(request);
    Level level = writer == null && routineLog.equals(log) ? Level.DEBUG : Level.INFO;
    if (log == null || !(level == Level.DEBUG ? log.isDebugEnabled() : log.isInfoEnabled())) {
      return execution.get();
    }
    int cost = bytes + OVERHEAD_BYTES;
    if (!capacity.tryAcquire(cost)) {
      return CompletableFuture.completedFuture(AUDIT_LOG_OVERLOADED);
    }
    String entry = entry(sender, request);
    Supplier<CompletableFuture<Answer>> logAndExecute =
        () -> {
          try {
            if (level == Level.DEBUG) {
              log.debug("{}", entry);
            } else {
              log.info("{}", entry);
            }
          } finally {
            capacity.release(cost);
          }
          return writer != null && deadline.isOver()
              ? CompletableFuture.completedFuture(AUDIT_LOG_OVERLOADED)
              : execution.get();
        };
    CompletableFuture<Answer> answer =
        writer == null
            ? logAndExecute.get()
            : CompletableFuture.completedFuture(logAndExecute)
                .thenComposeAsync(Supplier::get, task -> enqueue(writer, task, cost));
    Futures.whenDone(
        answer,
        done -> {
          if (done instanceof Answer.Refused refused) {
            refusalLog.info("{}: ended with {}", entry, refused.refusal());
          }
        },
        failure -> refusalLog.warn("{}: failed", entry, failure));
    return answer;
  }

  private void enqueue(Executor executor, Runnable task, int cost) {
    try {
      executor.execute(task);
    } catch (OutOfMemoryError noThread) {
      capacity.release(cost);
      throw noThread;
    }
  }

  private @Nullable Logger loggerOf(Request request) {
    return switch (RequestKind.of(request).audit()) {
      case OPERATOR -> operatorLog;
      case ROUTINE -> routineLog;
      case NONE -> null;
    };
  }

  private String entry(@Nullable CertificateIdentity sender, Request request) {
    return (sender == null ? "an unauthenticated client" : sender.uri())
        + " asks "
        + node
        + " for "
        + AuditText.line(describe(request));
  }

  private static String describe(Request request) {
    return switch (request) {
      // The signal's name and request ID would reveal the completion token.
      case Request.Signal signal when CompletionToken.isResponse(signal.name()) ->
          "a completion in \"" + signal.workflowId() + "\"";
      case Request.ChangeExporter change ->
          change.shown() + " (" + (change.kind() + " " + change.workflowId()).strip() + ")";
      case Request.ChangeQueue change -> change.shown() + " (" + change.kind() + ")";
      case Request.ChangeSchedule change -> change.shown() + " (" + change.kind() + ")";
      case Request.PutQueue put -> "new limits of " + put.shown();
      case Request.CreateSchedule create -> "the definition of " + create.shown();
      case Request.Replicas replicas ->
          RequestKind.describe(replicas) + " (" + replicas.decision() + ")";
      case Request.TakeBackup _ -> "a backup or export of the state";
      default -> RequestKind.describe(request);
    };
  }
}
