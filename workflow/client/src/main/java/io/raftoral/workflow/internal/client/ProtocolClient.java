package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ChangePage;
import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.HistoryDetails;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.PausedType;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.Scheduling;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StartSignal;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.TypeDescription;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.DecodingLoss;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ResultViews;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.payload.ValueRelay;
import io.raftoral.workflow.internal.payload.ValueWarnings;
import io.raftoral.workflow.internal.restart.RestartPoint;
import io.raftoral.workflow.internal.spi.ClientProvider;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.spi.Names;
import io.raftoral.workflow.internal.spi.SpanRecorder;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.BackupFile;
import io.raftoral.workflow.internal.wire.CompletionResponse;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.PauseQueues;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.Replicas.Decision;
import io.raftoral.workflow.internal.worker.WorkerBuilder;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements the client API over the client protocol. The embedded and the remote client differ in
 * their {@link Requester} alone.
 */
public final class ProtocolClient implements RaftoralClient, ClientProvider.JsonCalls {
  private final Requester requester;
  private volatile boolean isClosed;

  /** The default request timeout. */
  private final Duration timeout;

  /** The default start options. */
  private final StartOptions options;

  /** Whether unknown JSON properties are rejected. */
  private final boolean strict;

  /** The run that signals and other changes are meant for. */
  private final long run;

  /** The caller identity to record; empty for none. */
  private final String callerIdentity;

  /** The client's interceptors, outermost first. */
  private final List<ClientInterceptor> interceptors;

  /** Shared with the clients derived from this one, like the connections. */
  private final AsyncCalls async;

  private final WaitDiagnosis waitDiagnosis;
  private final Tasks tasks;

  /**
   * Creates a client that owns {@code requester}; the first interceptor is the outermost.
   *
   * @param codec encrypts and decrypts the cluster's values; null if there is none
   */
  public ProtocolClient(
      Requester requester,
      Duration timeout,
      List<ClientInterceptor> interceptors,
      @Nullable ValueCodec codec) {
    this(new RequestRouter(requester), timeout, interceptors, codec);
  }

  private ProtocolClient(
      RequestRouter requester,
      Duration timeout,
      List<ClientInterceptor> interceptors,
      @Nullable ValueCodec codec) {
    this(
        new SealingRequester(
            requester, Envelopes.of(codec).withRelay(relay(requester, timeout, false))),
        timeout,
        StartOptions.DEFAULT,
        false,
        Request.Command.ANY_RUN,
        "",
        List.copyOf(interceptors),
        new AsyncCalls(
            interceptors, requester::needsCallerThread, timeout, AsyncCalls.MAX_PENDING));
    if (codec != null) {
      SpanRecorder.makeDiscreet(interceptors);
    }
  }

  /** Returns a client with the same connections that uses a payload store; null for none. */
  public ProtocolClient withPayloadStore(@Nullable PayloadStore store) {
    return with(requester(), envelopes().withStore(store));
  }

  ProtocolClient withCodec(Supplier<@Nullable ValueCodec> codec) {
    return with(requester(), envelopes().withCodec(codec));
  }

  /** Returns a client with the same connections that gets large results through the nodes. */
  public ProtocolClient withRelayedValues() {
    return relaying(requester());
  }

  /**
   * Returns a client with the same connections that reads one run from the PostgreSQL export.
   *
   * @param number the run number, or {@link Request.Describe#NEWEST}
   */
  public ProtocolClient exported(String id, long number) {
    Requester cluster = requester();
    return relaying(
        new Requester() {
          @Override
          public Answer ask(Request read, Deadline deadline) {
            return cluster.ask(new Request.ReadExport(id, number, read.plain()), deadline);
          }

          @Override
          public void close() {
            cluster.close();
          }
        });
  }

  /** Returns a client that shows each response to a check before its values are downloaded. */
  public ProtocolClient inspecting(Consumer<Answer> check) {
    Requester cluster = requester();
    return with(
        new Requester() {
          @Override
          public Answer ask(Request request, Deadline deadline) {
            Answer answer = cluster.ask(request, deadline);
            check.accept(answer);
            return answer;
          }

          @Override
          public boolean isClosed() {
            return cluster.isClosed();
          }

          @Override
          public void close() {
            cluster.close();
          }
        },
        envelopes());
  }

  private ProtocolClient relaying(Requester next) {
    return with(next, envelopes().withStore(null).withRelay(relay(next, timeout, true)));
  }

  /** Returns null in a simulation, where all processes have the same store and keys. */
  private static @Nullable ValueRelay relay(
      Requester next, Duration timeout, boolean replacesStore) {
    return next.needsCallerThread()
        ? null
        : new ProtocolRelay(request -> next.ask(request, Deadline.after(timeout)), replacesStore);
  }

  private ProtocolClient with(Requester next, Envelopes changed) {
    return new ProtocolClient(
        new SealingRequester(next, changed),
        timeout,
        options,
        strict,
        run,
        callerIdentity,
        interceptors,
        async);
  }

  /** Returns the underlying requester, which does not encrypt values. */
  Requester requester() {
    return requester instanceof SealingRequester sealing ? sealing.next() : requester;
  }

  private ProtocolClient(
      Requester requester,
      Duration timeout,
      StartOptions options,
      boolean strict,
      long run,
      String callerIdentity,
      List<ClientInterceptor> interceptors,
      AsyncCalls async) {
    this.async = async;
    this.requester = requester;
    this.timeout = timeout;
    this.options = options;
    this.strict = strict;
    this.run = run;
    this.callerIdentity = callerIdentity;
    this.interceptors = interceptors;
    waitDiagnosis = new WaitDiagnosis(requester);
    tasks = new ProtocolTasks(requester(), envelopes(), timeout);
  }

  @Override
  public RaftoralClient with(StartOptions changed) {
    return new ProtocolClient(
        requester, timeout, changed, strict, run, callerIdentity, interceptors, async);
  }

  @Override
  public RaftoralClient strict() {
    return new ProtocolClient(
        requester, timeout, options, true, run, callerIdentity, interceptors, async);
  }

  @Override
  public RaftoralClient forRun(long meant) {
    if (meant < 1) {
      throw new ConfigurationException("a run number must be at least 1, but is " + meant);
    }
    return new ProtocolClient(
        requester, timeout, options, strict, meant, callerIdentity, interceptors, async);
  }

  @Override
  public RaftoralClient actingFor(String somebody) {
    return new ProtocolClient(
        requester, timeout, options, strict, run, somebody, interceptors, async);
  }

  @Override
  public WorkflowHandle<String> start(
      String type, String id, String inputJson, StartOptions options) {
    long run = start(type, 0, id, bytes(inputJson), options);
    return handle(id, run, String.class, json -> new String(json, StandardCharsets.UTF_8));
  }

  @Override
  public <I, O extends @Nullable Object> WorkflowHandle<O> start(
      WorkflowType<I, O> type, String id, I input, StartOptions options) {
    byte[] json =
        Payloads.ofRequests()
            .rejectingLoss()
            .encode("the input of workflow \"" + id + "\"", type.inputType(), input);
    long run = start(type.name(), type.version(), id, json, options);
    return handleOf(id, run, type.resultType());
  }

  @Override
  public void signal(String id, String signal, String requestId, String json) {
    sendCommand(
        new Request.Signal(id, requestId, signal, bytes(json), false, run, false, callerIdentity));
  }

  @Override
  public void complete(String token, Object result) {
    completeJson(token, json(Payloads.ofRequests(), "the result of a completion", result));
  }

  @Override
  public void completeJson(String token, String resultJson) {
    CompletionToken completion = CompletionToken.parse(token);
    String what = "the result of completion " + completion.name();
    try {
      // The JSON is embedded in the response, so it must be exactly one value.
      if (Payloads.ofRequests().decode(what, Object.class, bytes(resultJson)) == null) {
        throw new RefusedException(RefusedException.Code.BAD_REQUEST, what + " must not be null");
      }
    } catch (PayloadException malformed) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST, String.valueOf(malformed.getMessage()));
    }
    respond("complete", completion, CompletionResponse.ofResult(resultJson));
  }

  @Override
  public void fail(String token, String message) {
    String json = json("the failure of a completion", Objects.requireNonNull(message, "message"));
    respond("fail", CompletionToken.parse(token), CompletionResponse.ofFailure(json));
  }

  private void respond(String operation, CompletionToken token, String json) {
    String id = token.workflowId();
    Request signal =
        new Request.Signal(
            id, token.requestId(), token.signal(), bytes(json), false, run, false, callerIdentity);
    try {
      var ignored =
          intercepted(
              0,
              call(operation, id, token.name()),
              () -> expected(Answer.Accepted.class, send(signal)));
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.ID_IN_USE) {
        throw refused;
      }
      throw new RefusedException(
          refused.code(),
          "completion "
              + token.name()
              + " of workflow \""
              + id
              + "\" already has a different response; the first one counts");
    }
  }

  @Override
  public String update(String id, String update, String requestId, String json) {
    Request.Signal request =
        new Request.Signal(id, requestId, update, bytes(json), true, run, false, callerIdentity);
    return intercepted(request, () -> update(request));
  }

  private String update(Request.Signal update) {
    Deadline deadline = Deadline.after(timeout);
    var unusedAnswer = expected(Answer.Accepted.class, send(update));
    return awaitUpdate(update, deadline);
  }

  @Override
  public String startAndUpdate(
      String type, String id, String inputJson, String update, String json) {
    return sendStartAndUpdate(type, 0, id, bytes(inputJson), update, json);
  }

  @Override
  @SuppressWarnings({"unchecked", "NullAway"}) // decoded as R; null only if R may be
  public <I, R extends @Nullable Object> R startAndUpdate(
      WorkflowType<I, ?> type,
      String id,
      I input,
      String update,
      Class<R> resultClass,
      @Nullable Object value) {
    String result =
        startAndUpdateJson(type, id, input, update, json("the value of update " + update, value));
    return (R)
        Payloads.ofRequests()
            .trusted()
            .decode(
                "the result of update " + update + " of workflow \"" + id + "\"",
                resultClass,
                bytes(result));
  }

  @Override
  public <I> String startAndUpdateJson(
      WorkflowType<I, ?> type, String id, I input, String update, String json) {
    byte[] inputJson =
        Payloads.ofRequests()
            .rejectingLoss()
            .encode("the input of workflow \"" + id + "\"", type.inputType(), input);
    return sendStartAndUpdate(type.name(), type.version(), id, inputJson, update, json);
  }

  private String sendStartAndUpdate(
      String type, int version, String id, byte[] inputJson, String update, String json) {
    if (options.signal() != null) {
      throw new ConfigurationException(
          "workflow \"" + id + "\" cannot be started with both a signal and an update");
    }
    String requestId =
        Objects.requireNonNullElseGet(options.requestId(), ProtocolClient::requestId);
    StartCall start = prepareStart(type, version, id, inputJson, options.withRequestId(requestId));
    Request.Signal message =
        new Request.Signal(id, requestId, update, bytes(json), true, run, false, callerIdentity);
    Supplier<Long> send =
        () ->
            sendStart(
                ((Request.StartAgain) start.request().get()).withUpdate(update, message.json()));
    // Interceptors see an update around a start, so either call can be rejected before it is sent.
    return intercepted(
        message,
        () -> {
          Deadline deadline = Deadline.after(timeout);
          var ignored = intercepted(0, start.call(), send);
          return awaitUpdate(message, deadline);
        });
  }

  private String awaitUpdate(Request.Signal update, Deadline deadline) {
    String id = update.workflowId();
    Answer answer;
    try {
      answer = requester.ask(new Request.AwaitUpdate(id, update.requestId()), deadline);
    } catch (NodeStoppedException | RefusedException failed) {
      if (failed instanceof RefusedException refused && !refused.retryable()) {
        throw refused;
      }
      // Only the wait has failed. A refusal would invite a retry under a new request ID.
      var unknown =
          new RequestOutcomeUnknownException(
              "update \""
                  + update.name()
                  + "\" of workflow \""
                  + id
                  + "\" was accepted, but its result is unknown ("
                  + failed.getMessage()
                  + "); repeat it with the request id "
                  + update.requestId()
                  + " to wait again",
              failed);
      throw failed instanceof NodeStoppedException
          ? new NodeStoppedException(String.valueOf(unknown.getMessage()), unknown)
          : unknown;
    }
    return switch (answer) {
      case Answer.Answered answered -> new String(answered.json(), StandardCharsets.UTF_8);
      case Answer.Failed failed ->
          throw failed.explain(
              new UpdateFailedException(
                  "update \"" + update.name() + "\" of workflow \"" + id + "\"",
                  failed.failureType(),
                  failed.failureMessage()));
      case Answer.StillRunning ignored ->
          throw new RequestOutcomeUnknownException(
              "update \""
                  + update.name()
                  + "\" of workflow \""
                  + id
                  + "\" was accepted, but had no result after "
                  + timeout
                  + "; repeat it with the request id "
                  + update.requestId()
                  + " to wait again, or see what the workflow does now (describe)"
                  + waitDiagnosis.reason(id, timeout));
      case Answer other -> throw unexpected(other);
    };
  }

  @Override
  public String query(String id, String query, String json) {
    Request.Query request = new Request.Query(id, query, bytes(json));
    return intercepted(request, () -> query(request));
  }

  @Override
  public ChangePage changes(String id, String variable, String cursor, Duration wait) {
    return watch(id, run, variable, cursor, watch -> watch.poll(wait));
  }

  /** Runs one call that uses a new watch through the interceptors. */
  <T extends @Nullable Object> T watch(
      String id, long firstRun, String variable, String cursor, Function<Watch, T> body) {
    Objects.requireNonNull(cursor, "cursor must not be null: pass \"\" or Change.LATEST");
    var first =
        new Request.AwaitChanges(
            id, firstRun, variable, cursor, false, Request.AwaitChanges.MAX_ENTRIES);
    RequestNullCheck.check(first);
    return intercepted(
        0,
        call("watch", id, variable),
        () -> body.apply(new Watch(requester, requester()::nanoTime, timeout, first)));
  }

  private String query(Request.Query query) {
    return new String(expected(Answer.Answered.class, send(query)).json(), StandardCharsets.UTF_8);
  }

  @Override
  public <I, O extends @Nullable Object> CompletableFuture<WorkflowHandle<O>> startAsync(
      WorkflowType<I, O> type, String id, I input) {
    byte[] json =
        Payloads.ofRequests()
            .rejectingLoss()
            .encode("the input of workflow \"" + id + "\"", type.inputType(), input);
    StartCall start = prepareStart(type.name(), type.version(), id, json, options);
    return async.submit(
        start.call(),
        start.request(),
        request -> handleOf(id, sendStart(request), type.resultType()));
  }

  CompletableFuture<@Nullable Void> signalAsync(
      String id, String signal, String requestId, String json) {
    return this.<Request, @Nullable Void>submit(
        new Request.Signal(id, requestId, signal, bytes(json), false, run, false, callerIdentity),
        request -> {
          var ignored = expected(Answer.Accepted.class, send(request));
          return null;
        });
  }

  CompletableFuture<String> updateAsync(String id, String update, String requestId, String json) {
    return submit(
        new Request.Signal(id, requestId, update, bytes(json), true, run, false, callerIdentity),
        this::update);
  }

  CompletableFuture<String> queryAsync(String id, String query, String json) {
    return submit(new Request.Query(id, query, bytes(json)), this::query);
  }

  private <R extends Request, T extends @Nullable Object> CompletableFuture<T> submit(
      R request, Function<R, T> exchange) {
    return async.submit(Objects.requireNonNull(call(request)), () -> request, exchange);
  }

  @Override
  public void cancel(String id, String reason) {
    cancel(id, reason, requestId());
  }

  @Override
  public void terminate(String id, String reason) {
    terminate(id, reason, requestId());
  }

  @Override
  public void cancel(String id, String reason, String requestId) {
    sendCommand(new Request.Cancel(id, requestId, reason, false, run, callerIdentity));
  }

  @Override
  public void terminate(String id, String reason, String requestId) {
    sendCommand(new Request.Cancel(id, requestId, reason, true, run, callerIdentity));
  }

  @Override
  public void retryStep(String id, String step, String requestId, boolean confirmed) {
    retryStep(id, step, requestId, confirmed, _ -> {});
  }

  /** Passes a risk that the caller has confirmed to {@code onWarning}. */
  void retryStep(
      String id, String step, String requestId, boolean confirmed, Consumer<String> onWarning) {
    try {
      endBackoff(id, step, false, requestId, confirmed);
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.RUN_ENDED) {
        throw refused;
      }
      RunDescription latest = describe(id);
      long number = latest.summary().run();
      if (!latest.summary().status().ended() || run != Request.Command.ANY_RUN && run != number) {
        throw refused;
      }
      sendCommand(
          new Request.DecideStep(
              id,
              requestId,
              step,
              false,
              number,
              callerIdentity,
              RestartPoint.forRetry(
                  this, latest, step, confirmed ? onWarning : RunTargets::refuseUnconfirmed),
              confirmed));
    }
  }

  @Override
  public void failStep(String id, String step, String requestId) {
    endBackoff(id, step, true, requestId, false);
  }

  @Override
  public String completeStep(
      String id, String step, String at, @Nullable Object result, String requestId) {
    return completeStepJson(id, step, at, json("the result of step " + step, result), requestId);
  }

  @Override
  public String completeStepJson(
      String id, String step, String at, String resultJson, String requestId) {
    return intercepted(
        0,
        call(Request.CompleteStep.KIND, id, step),
        () -> {
          var found = sendCompletion(id, step, run, at, resultJson, requestId);
          var done =
              found.completed()
                  ? found
                  : sendCompletion(id, step, found.run(), found.at(), resultJson, requestId);
          return done.inDoubt() ? Request.CompleteStep.doubtWarning(step) : "";
        });
  }

  Request.CompleteStep.Response sendCompletion(
      String id, String step, long number, String at, String json, String requestId) {
    Answer answer =
        send(
            new Request.CompleteStep(id, requestId, step, number, at, bytes(json), callerIdentity));
    return (Request.CompleteStep.Response)
        Objects.requireNonNull(
            Payloads.ofRequests()
                .decode(
                    "the response",
                    Request.CompleteStep.Response.class,
                    expected(Answer.Answered.class, answer).json()));
  }

  void endBackoff(String id, String step, boolean fail, String requestId, boolean confirmed) {
    sendCommand(
        new Request.DecideStep(
            id,
            requestId,
            step,
            fail,
            run,
            callerIdentity,
            Request.DecideStep.OPEN_RUN,
            confirmed));
  }

  @Override
  public void restart(String id, long position) {
    restart(id, position, requestId());
  }

  @Override
  public void restart(String id, long position, String requestId) {
    restart(id, position, LaterSignals.DELIVER_AGAIN, requestId);
  }

  @Override
  public void restart(String id, long position, LaterSignals later, String requestId) {
    restart(id, position, later, requestId, Request.Restart.ANY_STEPS);
  }

  void restart(String id, long position, LaterSignals later, String requestId, long expectedSteps) {
    sendCommand(
        new Request.Restart(
            id,
            position,
            0,
            requestId,
            run,
            callerIdentity,
            later == LaterSignals.DROP,
            expectedSteps));
  }

  @Override
  public boolean delete(String id) {
    return deleteRun(id, run == Request.Command.ANY_RUN ? Request.Describe.NEWEST : run);
  }

  @Override
  public boolean delete(String id, long number) {
    if (number < 1) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "nothing was deleted: run numbers start at 1, but this one is " + number);
    }
    return deleteRun(id, number);
  }

  @Override
  public void erase(String id) {
    RunFilter filter = RunFilter.ALL.withWorkflowId(id).withPageSize(RunFilter.MAX_PAGE_SIZE);
    // The latest run goes first: it may be open, or may depend on earlier runs.
    deleteRun(id, Request.Describe.NEWEST);
    RunPage page;
    do {
      page = list(filter);
      page.runs().reversed().forEach(each -> deleteRun(id, each.run()));
    } while (!page.nextPageToken().isEmpty());
    String cursor = "";
    do {
      cursor =
          Payloads.text(ask(new Request.EraseValues(id, cursor), Answer.Answered.class).json());
    } while (!cursor.isEmpty());
  }

  private boolean deleteRun(String id, long number) {
    return intercepted(
        0,
        call("delete", id, ""),
        () -> {
          RunSummary found = find(id, number);
          if (found == null) {
            return false;
          }
          if (!found.status().ended()) {
            // If it continued as new before the request was applied, the caller would believe that
            // the workflow is gone.
            throw Request.Delete.stillOpen(id);
          }
          var ignored =
              expected(
                  Answer.Accepted.class, send(new Request.Delete(id, found.run(), requestId())));
          return true;
        });
  }

  /** Returns a run, or null if it does not exist. Bypasses the interceptors. */
  private @Nullable RunSummary find(String id, long number) {
    try {
      return expected(Answer.Described.class, send(new Request.Describe(id, number)))
          .description()
          .summary();
    } catch (RefusedException refused) {
      if (refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW) {
        return null;
      }
      throw refused;
    }
  }

  @Override
  public void addNode(String name, String address, boolean vote) {
    changeMember(Request.ChangeMember.Kind.ADD, name, memberAddress(name, address), vote);
  }

  @Override
  public void updateAddress(String name, String address) {
    changeMember(Request.ChangeMember.Kind.MOVE, name, memberAddress(name, address), false);
  }

  /**
   * Resolves the name to a member ID first, so that a late retry cannot affect a replacement member
   * with the same name, or undo a later change.
   */
  private void changeMember(
      Request.ChangeMember.Kind kind, String name, String address, boolean vote) {
    var roster = expected(Answer.Members.class, send(new Request.AskMembers(true))).roster();
    sendCommand(
        new Request.ChangeMember(
            kind, name, address, vote, roster.latestId(name), roster.revision() + 1));
  }

  private static String memberAddress(String name, String address) {
    HostPort parsed = HostPort.parse("address of " + Names.check("node", name), address);
    if (parsed.port() == 0) {
      throw new ConfigurationException("address of " + name + ": cannot connect to port 0");
    }
    return parsed.toString();
  }

  @Override
  public void promoteNode(String name) {
    sendCommand(new Request.ChangeMember(Request.ChangeMember.Kind.PROMOTE, name, "", true));
  }

  @Override
  public void removeNode(String name) {
    changeMember(Request.ChangeMember.Kind.REMOVE, name, "", false);
  }

  @Override
  public void drainNode(String name) {
    changeMember(Request.ChangeMember.Kind.DRAIN, name, "", false);
  }

  @Override
  public void undrainNode(String name) {
    changeMember(Request.ChangeMember.Kind.UNDRAIN, name, "", false);
  }

  @Override
  public List<ImpairedNode> impairedNodes() {
    return ask(new Request.AskNode(true), Answer.Node.class).impaired();
  }

  @Override
  public void acceptChange(String type, String name) {
    var _ = ask(new Request.AcceptChange(type, name, requestId()), Answer.Accepted.class);
  }

  @Override
  public void acceptBuild(String node) {
    var ignored = ask(new Request.AcceptBuild(node), Answer.Accepted.class);
  }

  @Override
  public void detachExporter(String name) {
    sendCommand(
        new Request.ChangeExporter(name, Request.ChangeExporter.Kind.DETACH, "", 0, requestId()));
  }

  @Override
  public void attachExporter(String name) {
    sendCommand(
        new Request.ChangeExporter(name, Request.ChangeExporter.Kind.ATTACH, "", 0, requestId()));
  }

  @Override
  public void skipExport(String name, String id, long run) {
    sendCommand(
        new Request.ChangeExporter(name, Request.ChangeExporter.Kind.SKIP, id, run, requestId()));
  }

  private void sendCommand(Request.Command command) {
    var ignored = ask(command, Answer.Accepted.class);
  }

  static byte[] bytes(String json) {
    return json.getBytes(StandardCharsets.UTF_8);
  }

  static String requestId() {
    return UUID.randomUUID().toString();
  }

  @Override
  public <O extends @Nullable Object> WorkflowHandle<O> handle(String id, Class<O> resultClass) {
    return handleOf(id, Request.AwaitEnd.ANY, resultClass);
  }

  @Override
  public <O extends @Nullable Object> WorkflowHandle<O> handle(String id, TypeRef<O> result) {
    return handleOf(id, Request.AwaitEnd.ANY, result.type());
  }

  /** Returns the handle of a run whose start is known. */
  @SuppressWarnings("TypeParameterUnusedInFormals") // callers pass a resultType that matches O
  public <O extends @Nullable Object> WorkflowHandle<O> handleOf(
      String id, long run, Type resultType) {
    return handle(id, run, resultType, json -> ProtocolClient.<O>result(id, resultType, json));
  }

  @Override
  public WorkflowHandle<String> handle(String id) {
    return handle(
        id, Request.AwaitEnd.ANY, String.class, json -> new String(json, StandardCharsets.UTF_8));
  }

  @Override
  public RunDescription describe(String id) {
    return ask(new Request.Describe(id), Answer.Described.class).description();
  }

  @Override
  public RunDescription describe(String id, long run) {
    return described(id, run).description();
  }

  @Override
  public Scheduling scheduling(String id, long run) {
    return ask(new Request.Describe(id, run), Answer.Described.class).cooperative()
        ? Scheduling.COOPERATIVE
        : Scheduling.THREADS;
  }

  /** Returns a run's description together with its warnings, in one request. */
  public Answer.Described described(String id, long run) {
    return ask(new Request.Describe(id, run), Answer.Described.class);
  }

  @Override
  public int edition(String id, long run) {
    return ask(new Request.Describe(id, run), Answer.Described.class).edition();
  }

  @Override
  public List<RunWarning> warnings(String id, long run) {
    return ask(new Request.Describe(id, run), Answer.Described.class).warnings();
  }

  @Override
  public RunPage list(RunFilter filter) {
    // Reserve half of the timeout for the last request.
    return fullPage(filter, timeout.dividedBy(2), this::page);
  }

  @Override
  public RunMatches search(RunSearch search) {
    return ask(new Request.Search(search), Answer.Matches.class).page();
  }

  @Override
  public List<FailingStepGroup> failingSteps() {
    return askFailingSteps("");
  }

  @Override
  public List<FailingStepGroup> failingSteps(String id) {
    if (id.isEmpty()) {
      throw new IllegalArgumentException("the workflow ID is empty");
    }
    return askFailingSteps(id);
  }

  private List<FailingStepGroup> askFailingSteps(String id) {
    return FailingGroupCodec.decode(
        ask(new Request.AskFailingSteps(id), Answer.FailingSteps.class));
  }

  @Override
  public List<TypeDescription> types() {
    return ask(new Request.AskTypes(), Answer.Types.class).types();
  }

  @Override
  public RunStatistics statistics(int seconds) {
    return ask(new Request.AskStatistics(seconds), Answer.Statistics.class).statistics();
  }

  /**
   * Fetches until the page is full or the list ends. A node scans a bounded number of runs per
   * request, so one response may have few matches or none.
   *
   * @param time after which a partial page is returned
   */
  static RunPage fullPage(RunFilter filter, Duration time, Function<RunFilter, RunPage> ask) {
    Deadline deadline = Deadline.after(time);
    List<RunSummary> runs = new ArrayList<>();
    String next = filter.pageToken();
    do {
      RunPage page =
          ask.apply(filter.withPageSize(filter.pageSize() - runs.size()).withPageToken(next));
      runs.addAll(page.runs());
      next = page.nextPageToken();
    } while (!next.isEmpty() && runs.size() < filter.pageSize() && !deadline.isOver());
    return new RunPage(runs, next);
  }

  private RunPage page(RunFilter filter) {
    return ask(new Request.ListRuns(filter), Answer.Listed.class).page();
  }

  @Override
  public HistoryPage history(String id, String pageToken) {
    return history(id, pageToken, HistoryPage.MAX_PAGE_SIZE);
  }

  @Override
  public HistoryPage history(String id, String pageToken, int limit) {
    return historyDetails(id, pageToken, limit).page();
  }

  @Override
  public HistoryDetails historyDetails(String id, String pageToken, int limit) {
    return ask(new Request.History(id, pageToken, limit), Answer.History.class);
  }

  @Override
  public List<RunReplica> replicas(String id) {
    return decide(id, Decision.NONE);
  }

  @Override
  public List<RunReplica> retry(String id) {
    return decide(id, Decision.RETRY);
  }

  @Override
  public List<RunReplica> skip(String id) {
    return decide(id, Decision.SKIP);
  }

  @Override
  public List<RunThread> threads(String id) {
    return replicas(new Request.Replicas(id, Decision.NONE, true)).stream()
        .flatMap(replica -> replica.threads().stream())
        .toList();
  }

  @Override
  public List<RunReplica> retry(String id, String node) {
    return replicas(new Request.Replicas(id, Decision.RETRY, false, node));
  }

  @Override
  public List<RunReplica> skip(String id, String node) {
    return replicas(new Request.Replicas(id, Decision.SKIP, false, node));
  }

  private List<RunReplica> decide(String id, Decision decision) {
    return replicas(new Request.Replicas(id, decision));
  }

  private List<RunReplica> replicas(Request.Replicas request) {
    return ask(request, Answer.Replicas.class).replicas();
  }

  @Override
  public Schedules schedules() {
    return new ProtocolSchedules(this::ask, Payloads.ofRequests(), this::declare);
  }

  private void declare(ScheduleDeclaration declaration) {
    if (requester.needsCallerThread()) {
      declaration.attempt();
    } else {
      declaration.startAndWait(() -> isClosed);
    }
  }

  @Override
  public ClusterRecovery recovery() {
    return new ProtocolRecovery(this::ask);
  }

  @Override
  public Queues queues() {
    return new ProtocolQueues(this::ask);
  }

  @Override
  public void pauseType(String type) {
    var ignored =
        ask(new Request.PauseType(type, false, 0, 1_000, requestId()), Answer.Accepted.class);
  }

  @Override
  public void resumeType(String type, int rate, Duration period) {
    long periodMs = TimeUnit.MILLISECONDS.convert(period);
    var ignored =
        ask(new Request.PauseType(type, true, rate, periodMs, requestId()), Answer.Accepted.class);
  }

  @Override
  public List<PausedType> pausedTypes() {
    return ask(new Request.AskQueues(PauseQueues.ALL), Answer.Queues.class).queues().stream()
        .map(queue ->
            new PausedType(
                queue.name(),
                queue.createdAt(),
                queue.waiting(),
                !queue.paused(),
                queue.limits().rate(),
                queue.limits().period()))
        .sorted(Comparator.comparing(PausedType::type))
        .toList();
  }

  @Override
  public Worker.Builder worker() {
    return new WorkerBuilder(requester()::newWorkerRuntime, envelopes()).tracedBy(interceptors);
  }

  @Override
  public Tasks tasks() {
    return tasks;
  }

  /** Returns the codec and payload store of this client. */
  public Envelopes envelopes() {
    return requester instanceof SealingRequester sealing ? sealing.envelopes() : Envelopes.NONE;
  }

  @Override
  public Backup backup(Path file, boolean stale) {
    return BackupFile.fetch(file, stale, request -> ask(request, Answer.BackupPart.class));
  }

  /** Writes an exported run; {@code selection} reduces each part of the state to that run. */
  public void export(Path file, UnaryOperator<Answer.BackupPart> selection) {
    BackupFile.fetchExport(file, request -> selection.apply(ask(request, Answer.BackupPart.class)));
  }

  /**
   * Passes the parts of a consistent image of the state to {@code parts}, as {@link #backup} would
   * write them.
   *
   * @throws RefusedException if the node that provides the image is lost before the last part
   */
  public void readState(Consumer<byte[]> parts) {
    Answer.BackupPart part =
        ask(new Request.TakeBackup("", new byte[0], false), Answer.BackupPart.class);
    String view = part.view();
    while (!part.view().isEmpty()) {
      parts.accept(part.data());
      if (part.next().length == 0) {
        return;
      }
      part = ask(new Request.TakeBackup(view, part.next(), false), Answer.BackupPart.class);
    }
    throw new RefusedException(
        RefusedException.Code.UNAVAILABLE,
        "the node became unavailable before its whole state was read; try again");
  }

  @Override
  public ClusterStatus clusterStatus() {
    return clusterStatus(true);
  }

  @Override
  public ClusterStatus clusterStatus(boolean digests) {
    return ask(new Request.AskCluster(!digests), Answer.Cluster.class).status();
  }

  @Override
  public void close() {
    isClosed = true;
    requester.close();
  }

  /**
   * Creates a handle.
   *
   * @param run the run number, which distinguishes it from earlier runs with this ID; {@link
   *     Request.AwaitEnd#ANY} if unknown
   */
  private <O extends @Nullable Object> WorkflowHandle<O> handle(
      String id, long run, Type resultType, Function<byte[], O> decoder) {
    Request.AwaitEnd request = new Request.AwaitEnd(id, run);
    return new RunHandle<>(
        this,
        timeout,
        id,
        run,
        wait -> intercepted(request, () -> result(request, wait, resultType, decoder)),
        wait -> submit(request, sent -> result(sent, wait, resultType, decoder)));
  }

  private <O extends @Nullable Object> O result(
      Request.AwaitEnd request, Duration wait, Type resultType, Function<byte[], O> decoder) {
    RequestNullCheck.check(request);
    String id = request.workflowId();
    return switch (requester.ask(request, Deadline.after(wait))) {
      case Answer.Completed completed -> {
        O value = decoder.apply(completed.resultJson());
        String loss =
            completed.rejectsRenames()
                ? DecodingLoss.find(
                    new TypedValue(Payloads.ofRequests(), Object.class, value),
                    completed.resultJson(),
                    DecodingLoss.ALL_DECLARED)
                : null;
        boolean isView =
            !completed.resultType().isEmpty()
                && !completed.resultType().equals(resultType.getTypeName());
        if (loss != null
            && isView
            && !ResultViews.readsNothing(
                new TypedValue(Payloads.ofRequests(), Object.class, value),
                completed.resultJson())) {
          ValueWarnings.once(
              loss, "a " + completed.resultType() + " is read as another class: " + loss);
        } else if (loss != null) {
          throw new PayloadException(
              "the result of workflow \"" + id + "\" cannot be read: " + loss);
        }
        yield value;
      }
      case Answer.Failed failed -> throw failure(id, failed);
      case Answer.StillRunning ignored -> throw waitDiagnosis.stillRunning(id, wait);
      case Answer other -> throw unexpected(other);
    };
  }

  static WorkflowFailedException failure(String id, Answer.Failed failed) {
    return failed.explain(
        new WorkflowFailedException(
            "workflow \"" + id + "\"",
            failed.status() == null ? RunStatus.FAILED : failed.status(),
            failed.failureType(),
            failed.failureMessage()));
  }

  /** Decodes a result. The caller's type determines whether it may be null. */
  @SuppressWarnings({"unchecked", "NullAway", "TypeParameterUnusedInFormals"})
  private static <O extends @Nullable Object> O result(String id, Type resultType, byte[] json) {
    Object value =
        Payloads.ofRequests()
            .trusted()
            .decode("the result of workflow \"" + id + "\"", resultType, json);
    return (O) value;
  }

  /** Starts a run and returns its number. */
  private long start(
      String type, int version, String id, byte[] inputJson, StartOptions callOptions) {
    StartCall start = prepareStart(type, version, id, inputJson, callOptions);
    return intercepted(0, start.call(), () -> sendStart(start.request().get()));
  }

  private long sendStart(Request request) {
    return expected(Answer.Started.class, send(request)).run();
  }

  /** A start whose request is built once the interceptors have added their headers to the call. */
  private record StartCall(ClientCall call, Supplier<Request> request) {}

  private StartCall prepareStart(
      String type, int version, String id, byte[] inputJson, StartOptions callOptions) {
    StartOptions effectiveOptions =
        callOptions.equals(StartOptions.DEFAULT) ? options : callOptions;
    Duration limit = effectiveOptions.timeout();
    long limitMs = limit == null ? Request.Start.NO_TIMEOUT : TimeUnit.MILLISECONDS.convert(limit);
    // Round up, so that the run never starts early.
    long delayMs = effectiveOptions.delay().plusNanos(999_999).toMillis();
    boolean plain = effectiveOptions.equals(StartOptions.DEFAULT.withTimeout(limit));
    // Generated once, so that an interceptor's retries share the ID.
    String requestId =
        effectiveOptions.requestId() != null
            ? effectiveOptions.requestId()
            : plain ? "" : requestId();
    ClientCall call = new ClientCall("start", id, type, effectiveOptions.headers());
    return new StartCall(
        call,
        () -> {
          Request.Start start =
              new Request.Start(type, version, id, inputJson, limitMs, call.headers(), delayMs);
          return plain ? start : startWithOptions(start, effectiveOptions, requestId);
        });
  }

  private static Request.StartAgain startWithOptions(
      Request.Start start, StartOptions effectiveOptions, String requestId) {
    StartSignal signal = effectiveOptions.signal();
    if (signal == null) {
      return new Request.StartAgain(
          start,
          requestId,
          effectiveOptions.idReuse(),
          "",
          new byte[0],
          false,
          effectiveOptions.queue());
    }
    String json =
        signal.json()
            ? String.valueOf(signal.value())
            : json("the value of signal " + signal.name(), signal.value());
    return new Request.StartAgain(
        start,
        requestId,
        effectiveOptions.idReuse(),
        signal.name(),
        bytes(json),
        false,
        effectiveOptions.queue());
  }

  static String json(String what, @Nullable Object value) {
    return json(Payloads.ofRequests().rejectingLoss(), what, value);
  }

  private static String json(Payloads codec, String what, @Nullable Object value) {
    Class<?> type =
        switch (value) {
          case null -> Void.class;
          case Enum<?> constant -> constant.getDeclaringClass();
          // Only a declaration makes the insertion order part of a value.
          case Map<?, ?> map when map.getClass() == LinkedHashMap.class -> Map.class;
          case Set<?> set when set.getClass() == LinkedHashSet.class -> Set.class;
          default -> value.getClass();
        };
    return Payloads.text(codec.encode(what, type, value));
  }

  private Answer ask(Request request) {
    return intercepted(request, () -> send(request));
  }

  private <A extends Answer> A ask(Request request, Class<A> kind) {
    return expected(kind, ask(request));
  }

  private Answer send(Request request) {
    RequestNullCheck.check(request);
    return requester.ask(
        strict && request.holdsJson() ? new Request.Strict(request) : request,
        Deadline.after(timeout));
  }

  /** Casts a response to the expected kind. Any other kind means that the outcome is unknown. */
  static <A extends Answer> A expected(Class<A> kind, Answer answer) {
    if (!kind.isInstance(answer)) {
      throw unexpected(answer);
    }
    return kind.cast(answer);
  }

  private static RequestOutcomeUnknownException unexpected(Answer answer) {
    return new RequestOutcomeUnknownException(
        "the node sent an unexpected response type: " + answer.getClass().getSimpleName());
  }

  /** Runs a call that consists of one request through the interceptors. */
  <T extends @Nullable Object> T intercepted(Request request, Supplier<T> body) {
    ClientCall call = interceptors.isEmpty() ? null : call(request);
    return call == null ? body.get() : intercepted(0, call, body);
  }

  private <T extends @Nullable Object> T intercepted(int next, ClientCall call, Supplier<T> body) {
    return next == interceptors.size()
        ? body.get()
        : interceptors.get(next).intercept(call, () -> intercepted(next + 1, call, body));
  }

  /** Describes a request for the interceptors; null if it does not concern a run. */
  private static @Nullable ClientCall call(Request request) {
    return switch (request) {
      case Request.Signal signal ->
          call(signal.update() ? "update" : "signal", signal.workflowId(), signal.name());
      case Request.Query query -> call("query", query.workflowId(), query.name());
      case Request.Cancel cancel ->
          call(cancel.terminate() ? "terminate" : "cancel", cancel.workflowId(), "");
      case Request.DecideStep step ->
          call(step.fail() ? "fail-step" : "retry-step", step.workflowId(), step.step());
      case Request.Restart restart -> call("restart", restart.workflowId(), "");
      case Request.AwaitEnd await -> call("result", await.workflowId(), "");
      case Request.Describe describe -> call("describe", describe.workflowId(), "");
      case Request.History history -> call("history", history.workflowId(), "");
      case Request.ListRuns ignored -> call("list", "", "");
      default -> null;
    };
  }

  private static ClientCall call(String operation, String id, String name) {
    return new ClientCall(operation, id, name, Map.of());
  }
}
