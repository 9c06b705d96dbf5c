package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunState;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowQuery;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.analysis.CodeAnalysis;
import io.raftoral.workflow.internal.engine.cluster.SchemaRegistry;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.operation.Variable;
import io.raftoral.workflow.internal.engine.replica.QueryReplica;
import io.raftoral.workflow.internal.engine.replica.RunMemory;
import io.raftoral.workflow.internal.engine.replica.WorkflowLog;
import io.raftoral.workflow.internal.engine.request.RequestErrors;
import io.raftoral.workflow.internal.engine.request.RequestValues;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.StoredVariable;
import io.raftoral.workflow.internal.payload.DecodingErrors;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.IncomingJson;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TransferScope;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.weave.ObjectQueries;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SealedResults;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes queries against committed state. A query does not need the run's threads, so it works on
 * any node, and for sleeping and finished runs. {@link QueryTask} chooses the position whose state
 * a query sees. May be called on any thread.
 */
final class Queries {
  private final StateReader reader;
  private final WorkflowTypes types;
  private final Supplier<@Nullable Runs> runs;
  private final Envelopes envelopes;
  private final SchemaRegistry schemas;

  Queries(
      StateReader reader,
      WorkflowTypes types,
      Supplier<@Nullable Runs> runs,
      Envelopes envelopes,
      SchemaRegistry schemas) {
    this.schemas = schemas;
    this.reader = reader;
    this.envelopes = envelopes;
    this.types = types;
    this.runs = runs;
  }

  /** Starts a query that has passed its read barrier. */
  QueryTask begin(Request.Query query) {
    Runs localRuns = runs.get();
    if (localRuns == null) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE, "the node is starting; try again");
    }
    return new QueryTask(query, this, reader, localRuns);
  }

  /** Executes a query on whatever this node has applied; null if no run has this workflow ID. */
  byte @Nullable [] execute(String id, String name, byte[] argumentJson) {
    RunInfo newest = reader.info(id);
    return newest == null
        ? null
        : execute(new Request.Query(id, name, argumentJson), newest.run(), Long.MAX_VALUE, null);
  }

  /** Whether a query reads state that only the run's objects have. */
  boolean needsReplay(RunInfo info, String name) {
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    if (type == null) {
      return false;
    }
    CodeAnalysis analysis = CodeAnalysis.of(type);
    return type.queries().containsKey(name)
        ? analysis.queryNeedsReplay(name)
        : analysis.variableNeedsReplay(name);
  }

  /** Whether a query may change the objects that it reads. */
  boolean mutates(RunInfo info, String name) {
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    return type != null && CodeAnalysis.of(type).queryMutates(name);
  }

  /**
   * Executes a query on a run's state at an applied position, and returns its result as JSON.
   *
   * @param replica has replayed the run up to that position; null to read the stored variables
   */
  byte[] execute(Request.Query request, long run, long position, @Nullable QueryReplica replica) {
    Runs localRuns = runs.get();
    if (localRuns == null) {
      return evaluate(request, run, position, replica);
    }
    try (RunMemory.Transfer memory = localRuns.memory().new Transfer();
        TransferScope _ = TransferScope.open(bytes -> reserve(memory, bytes))) {
      return evaluate(request, run, position, replica);
    }
  }

  private static void reserve(RunMemory.Transfer memory, int bytes) {
    if (!memory.tryAdd(bytes)) {
      throw new RefusedException(
          RefusedException.Code.OVERLOADED,
          "the memory budget has no capacity for the query's large values; try again later");
    }
  }

  private byte[] evaluate(
      Request.Query request, long run, long position, @Nullable QueryReplica replica) {
    String id = request.workflowId();
    String name = request.name();
    RunInfo newest = reader.info(id);
    RunInfo info = newest == null || newest.run() == run ? newest : reader.info(id, run);
    if (newest == null || info == null) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "a run of workflow \"" + id + "\" was deleted during the query; try again");
    }
    Map<String, StoredVariable> variables = reader.variablesAt(info, position);
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    WorkflowQuery<?, ?> query = type == null ? null : type.queries().get(name);
    Runs localRuns = runs.get();
    if (query != null && localRuns != null && localRuns.isSafeMode()) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "the node is in safe mode and executes no queries; try another node");
    }
    if (replica != null) {
      Object workflow = replica.workflowObject();
      if (query != null
          && workflow != null
          && type != null
          && type.code() instanceof ObjectQueries code) {
        query = onObject(query, code, workflow);
      } else {
        for (ReplicatedVar<?> each : replica.variables()) {
          byte[] json = ((Variable<?>) each).currentJson();
          variables.put(each.name(), new StoredVariable(each.name(), () -> List.of(json)));
        }
      }
    }
    if (query != null) {
      return execute(statusAt(newest, run, position), info, query, request, variables);
    }
    byte[] variable = read(variables.get(name));
    if (variable == null && localRuns != null) {
      variable = localRuns.initialValue(info.run(), name);
    }
    if (variable != null
        && ValueReference.sizeOf(variable) > NodeSettings.MAX_PAYLOAD_BYTES
        && ValueReference.is(variable)) {
      return variable;
    }
    if (variable != null) {
      return seal(id, open("variable " + name + " of " + id, variable));
    }
    throw new RefusedException(
        RefusedException.Code.BAD_REQUEST,
        "workflow type "
            + info.type()
            + " version "
            + info.version()
            + " has no query \""
            + name
            + "\", and workflow \""
            + id
            + "\" has assigned no variable of that name; there are "
            + Stream.concat(
                    type == null ? Stream.of() : type.queries().keySet().stream(),
                    variables.keySet().stream())
                .sorted()
                .toList());
  }

  /**
   * Returns the status that a query sees at a position. A run that ended after that position is
   * reported as running.
   */
  private RunStatus statusAt(RunInfo newest, long run, long position) {
    RunStatus status = reader.status(newest);
    if (!status.ended()) {
      return status;
    }
    long visiblePosition = newest.run() == run ? Math.max(0, position) : 0;
    boolean isFinal =
        visiblePosition >= reader.head(newest).main().next() - 2 && reader.isNewest(newest);
    return isFinal ? status : RunStatus.RUNNING;
  }

  @SuppressWarnings({"unchecked", "NullAway"}) // the method returns the query's result type
  private static <A extends @Nullable Object, R extends @Nullable Object>
      WorkflowQuery<A, R> onObject(WorkflowQuery<A, R> query, ObjectQueries code, Object workflow) {
    return new WorkflowQuery<>(
        query.name(),
        query.argumentClass(),
        query.resultClass(),
        (run, argument) -> (R) code.query(workflow, query.name(), run, argument),
        query.argumentType(),
        query.resultType());
  }

  private byte[] seal(String id, byte[] json) {
    int max = envelopes.maxValueBytes(Integer.MAX_VALUE);
    if (json.length > max) {
      throw new LimitExceededException(
          "the query's result has "
              + json.length
              + " bytes, which exceeds the payload store's limit of "
              + max
              + " bytes");
    }
    return RequestValues.seal(
        plain -> envelopes.seal(envelopes.forTransfer().offload(id, plain)), json);
  }

  private byte[] open(String what, byte[] stored) {
    return opening(() -> envelopes.open(what, stored));
  }

  private byte @Nullable [] read(@Nullable StoredVariable variable) {
    return variable == null ? null : opening(() -> variable.read(envelopes));
  }

  /**
   * Runs code that opens stored values. A missing key is retryable, because another node may have
   * it.
   */
  static byte[] opening(Supplier<byte[]> code) {
    try {
      return code.get();
    } catch (PayloadException withoutKey) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE, String.valueOf(withoutKey.getMessage()));
    }
  }

  @SuppressWarnings("NullAway") // an argument is null only if A may be
  private <A extends @Nullable Object, R extends @Nullable Object> byte[] execute(
      RunStatus status,
      RunInfo info,
      WorkflowQuery<A, R> query,
      Request.Query request,
      Map<String, StoredVariable> variables) {
    byte[] argumentJson = request.argumentJson();
    String what = "query " + query.name() + " of " + info.workflowId();
    boolean hasReadState = false;
    try {
      byte[] json = RequestValues.open(envelopes, "the argument of " + what, argumentJson);
      @SuppressWarnings("unchecked") // the query declares the argument type
      A argument =
          (A)
              Payloads.ofRequests()
                  .withNumbersOf(info.rules().edition())
                  .decode("the argument of " + what, query.argumentType(), json);
      IncomingJson.check("the argument of " + what, query.argumentType(), json);
      hasReadState = true;
      R answer;
      try (WorkflowLog.MdcScope _ = WorkflowLog.MdcScope.open(info)) {
        answer = query.code().answer(new CommittedRunState(status, info, variables), argument);
      }
      return seal(
          info.workflowId(),
          info.checked(Payloads.ofRequests().trusted())
              .encode("the result of " + what, query.resultType(), answer));
    } catch (RaftoralException known) {
      if (!hasReadState && known instanceof PayloadException malformed) {
        throw new PayloadException(
            DecodingErrors.forSender(malformed, envelopes, argumentJson), malformed);
      }
      Answer.Refused refused = Answer.Refused.of(known);
      boolean mayQuoteValues =
          hasReadState
              && envelopes.areSecret()
              && (refused.refusal() == Answer.Refusal.BAD_REQUEST
                  || refused.refusal() == Answer.Refusal.OUTCOME_UNKNOWN);
      throw mayQuoteValues ? refused.refusal().toException(sealMessage(refused.message())) : known;
    } catch (Exception | StackOverflowError | AssertionError failed) {
      Result.Failure failure = Result.Failure.of(failed);
      WorkflowLog.logFailure(
          what, envelopes.areSecret() ? SealedResults.redacted(failure) : failure);
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST, what + " failed: " + sealMessage(failure.causes()));
    }
  }

  private String sealMessage(String message) {
    return RequestValues.seal(envelopes::seal, message);
  }

  /** The committed state of a run, as query code sees it. */
  private final class CommittedRunState implements RunState {
    private final RunStatus status;
    private final RunInfo info;
    private final Map<String, StoredVariable> variables;

    CommittedRunState(RunStatus status, RunInfo info, Map<String, StoredVariable> variables) {
      this.status = status;
      this.info = info;
      this.variables = variables;
    }

    @Override
    public String workflowId() {
      return info.workflowId();
    }

    @Override
    public RunStatus status() {
      return status;
    }

    @Override
    public Map<String, String> headers() {
      return info.origin().headers();
    }

    @Override
    public Optional<Instant> dueTime() {
      return info.dueTime();
    }

    @Override
    @SuppressWarnings({
      "unchecked",
      "NullAway"
    }) // decoded as the given type; null only if I is nullable
    public <I extends @Nullable Object> I input(Class<? super I> type) {
      return (I) decodeInput(type);
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // as for input(Class)
    public <I extends @Nullable Object> I input(TypeRef<I> type) {
      return (I) decodeInput(type.type());
    }

    private Payloads payloads() {
      return info.payloads();
    }

    private @Nullable Object decodeInput(Type type) {
      String what = "the input of " + info.workflowId();
      byte[] plain = open(what, info.input());
      return decodePlain(info.inputPayloads(payloads(), type, plain), what, type, plain);
    }

    private @Nullable Object decode(Payloads payloads, String what, Type type, byte[] json) {
      return decodePlain(payloads, what, type, open(what, json));
    }

    private @Nullable Object decodePlain(Payloads payloads, String what, Type type, byte[] plain) {
      Object value = payloads.decode(what, type, plain);
      refuseIfPresent(
          what, schemas.changes(info).checkValue(new TypedValue(payloads, type, value), plain));
      return value;
    }

    private byte @Nullable [] stored(String name) {
      byte[] json = read(variables.get(name));
      if (json == null) {
        refuseIfPresent(
            "variable " + name + " of " + info.workflowId(),
            schemas.changes(info).checkUnassigned(name, variables.keySet()));
      }
      return json;
    }

    private static void refuseIfPresent(String what, @Nullable String problem) {
      if (problem != null) {
        throw RequestErrors.badRequest(what + " was written by another build: " + problem);
      }
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // as for input(Class)
    public <T extends @Nullable Object> T variable(String name, Class<? super T> type, T initial) {
      byte[] json = stored(name);
      return json == null
          ? initial
          : (T)
              decode(
                  payloads().trusted(),
                  "variable " + name + " of " + info.workflowId(),
                  type,
                  json);
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // as for input(Class)
    public <T extends @Nullable Object> T variable(String name, TypeRef<T> type, T initial) {
      byte[] json = stored(name);
      return json == null
          ? initial
          : (T)
              decode(
                  payloads().trusted(),
                  "variable " + name + " of " + info.workflowId(),
                  type.type(),
                  json);
    }
  }
}
