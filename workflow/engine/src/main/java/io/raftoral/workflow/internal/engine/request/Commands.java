package io.raftoral.workflow.internal.engine.request;

import static io.raftoral.workflow.internal.base.RecordedRule.CURRENT_EDITION;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.SchemaChanges;
import io.raftoral.workflow.internal.engine.cluster.SchemaRegistry;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.replica.LiveRun;
import io.raftoral.workflow.internal.engine.schedule.Timings;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.DecodingErrors;
import io.raftoral.workflow.internal.payload.IncomingJson;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.payload.UnknownProperties;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.PauseQueues;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeSchedule;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Validates client requests and translates them into log commands. Invalid requests are rejected
 * before they reach the log. May be called on any thread; reads the store.
 */
final class Commands {
  /** The maximum length of a signal name or request ID, in UTF-8 bytes. */
  static final int MAX_NAME_BYTES = 256;

  /**
   * The maximum length of a schedule ID, in UTF-8 bytes. The IDs of its runs append a timestamp to
   * it.
   */
  static final int MAX_SCHEDULE_ID_BYTES = 200;

  /** An edition that reads untyped fractions as doubles. */
  private static final int ROUNDING_EDITION = 2;

  /** The maximum stored length of a requester's name, in characters. */
  private static final int MAX_REQUESTER_CHARS = 200;

  /** The maximum number of runs that one backfill may start. */
  static final int MAX_BACKFILL = 1_000;

  private final EngineConfig config;
  private final StateReader reader;
  private final GroupClock clock;
  private final WorkflowTypes types;
  private final ClusterCapabilities capabilities;
  private final RestartCommands restarts;
  private final MissingTypes missingTypes;

  Commands(
      EngineConfig config,
      WorkflowTypes types,
      ClusterCapabilities capabilities,
      StateReader reader,
      GroupClock clock) {
    this.config = config;
    this.reader = reader;
    this.clock = clock;
    this.types = types;
    this.capabilities = capabilities;
    missingTypes = new MissingTypes(clock);
    restarts = new RestartCommands(this, reader, clock, config.envelopes());
  }

  /**
   * Returns the existing run with the workflow ID of a start request; null if there is none, or for
   * any other request.
   */
  @Nullable RunInfo existingRun(Request.Command request) {
    if (!(request instanceof Request.Start || request instanceof Request.StartAgain)) {
      return null;
    }
    RunInfo.checkId(request.workflowId());
    return reader.info(request.workflowId());
  }

  /**
   * Translates a request into a command.
   *
   * @param existing the result of {@link #existingRun} for this request
   * @param runs provides the types into which open runs decode their signals
   * @throws io.raftoral.workflow.RaftoralException if the request is rejected
   */
  Command toCommand(Request.Command request, @Nullable RunInfo existing, Runs runs) {
    if (!(request instanceof Request.Start)) {
      checkName("the id of a request", request.requestId());
    }
    return switch (request) {
      case Request.Start start -> start(start, existing, false);
      case Request.StartAgain startRequest -> {
        byte[] json =
            decrypt("the value of signal " + startRequest.signal(), startRequest.signalJson());
        Command.StartWithOptions command = startAgain(startRequest, json, existing);
        if (!startRequest.signal().isEmpty() && !startRequest.update()) {
          checkSignalDecodable(
              runs,
              startRequest.workflowId(),
              startRequest.signal(),
              json,
              startRequest.signalJson());
        }
        yield command;
      }
      case Request.Signal signal -> signal(signal, runs);
      case Request.Cancel cancel -> {
        RunInfo.checkId(cancel.workflowId());
        String reason = Texts.storable(Texts.start(cancel.reason(), Result.Failure.MAX_MESSAGE));
        yield new Command.Cancel(
            clock.nowMs(),
            cancel.workflowId(),
            cancel.requestId(),
            reason,
            cancel.terminate(),
            cancel.run(),
            storedRequester(cancel.by()),
            cancel.terminate() && mayBeInEffect(cancel.workflowId(), runs));
      }
      case Request.Restart restart -> restarts.restart(restart, runs);
      case Request.DecideStep step -> {
        RunInfo.checkId(step.workflowId());
        if (step.fail() && step.step().isEmpty()) {
          throw RequestErrors.badRequest("name the step that should fail");
        }
        yield step.fail() || step.position() == Request.DecideStep.OPEN_RUN || isKnown(step)
            ? StepCommands.endBackoffs(
                reader, runs, capabilities, step, storedRequester(step.by()), clock.nowMs())
            : restarts.retry(step, runs);
      }
      case Request.ChangeExporter change -> {
        checkName("the name of an exporter", change.name());
        if (!change.workflowId().isEmpty()) {
          RunInfo.checkId(change.workflowId());
        }
        yield new Command.ChangeExporter(clock.nowMs(), change);
      }
      case Request.ChangeRecovery change -> {
        if (change.ids().size() > Request.ChangeRecovery.MAX_IDS
            || change.kind() == Request.ChangeRecovery.Kind.ASSIGN_ID) {
          throw RequestErrors.badRequest(change.shown() + " is internal, or has too many IDs");
        }
        change.ids().forEach(RunInfo::checkId);
        yield new Command.ChangeRecovery(clock.nowMs(), change);
      }
      case Request.Delete delete -> {
        RunInfo.checkId(delete.workflowId());
        yield new Command.Delete(
            clock.nowMs(), delete.workflowId(), delete.run(), delete.requestId());
      }
      case Request.Diverged diverged ->
          new Command.Diverged(
              clock.nowMs(),
              diverged.workflowId(),
              diverged.run(),
              diverged.divergence(),
              diverged.requestId());
      case Request.Announce announce ->
          new Command.Announce(
              clock.nowMs(),
              new Command.NodeTypes(announce.node(), announce.name(), announce.types()),
              announce.requestId());
      case Request.CreateSchedule create ->
          createSchedule(create.schedule(), create.requestId(), create.replace(), create.seen());
      case Request.ChangeSchedule change -> changeSchedule(change);
      case Request.PutQueue put -> {
        // Rejects a name that a run could not use to refer to the queue.
        var _ = QueueEntry.in(put.name());
        checkNotPauseQueue(put.name());
        yield new Command.PutQueue(clock.nowMs(), put);
      }
      case Request.ChangeQueue change -> {
        checkNotPauseQueue(change.name());
        yield new Command.ChangeQueue(clock.nowMs(), change);
      }
      case Request.PauseType pause -> pauseType(pause);
      case Request.AcceptChange accept -> acceptChange(accept);
      case Request.CompleteStep step ->
          throw new IllegalArgumentException(step.shown() + " has no log command");
      case Request.ChangeMember change ->
          throw new IllegalArgumentException(
              change.shown() + " must be handled by the node, not by the workflow engine");
    };
  }

  private static void checkNotPauseQueue(String name) {
    if (PauseQueues.isPauseQueue(name)) {
      throw RequestErrors.badRequest(
          "queue names that start with " + PauseQueues.ALL + " are reserved; choose another name");
    }
  }

  private Command pauseType(Request.PauseType request) {
    try {
      var _ = request.limits();
    } catch (ConfigurationException invalid) {
      throw RequestErrors.badRequest(request.shown() + " failed: " + invalid.getMessage());
    }
    String type = request.type();
    if (types.versions(type).isEmpty()
        && capabilities.deployments().newestAnnouncedVersion(type) == 0
        && !reader.hasQueue(PauseQueues.nameOf(type))) {
      throw new RefusedException(
          RefusedException.Code.UNKNOWN_TYPE,
          "no node has workflow type "
              + type
              + "; node "
              + config.node()
              + " has "
              + types.names());
    }
    return new Command.PauseType(clock.nowMs(), request);
  }

  private Command acceptChange(Request.AcceptChange request) {
    checkName("the name of a change", request.name());
    capabilities.requireFormat(Format.ELEVENTH, "accepting a change");
    if (capabilities.deployments().newestAnnouncedVersion(request.type()) == 0) {
      throw new RefusedException(
          RefusedException.Code.UNKNOWN_TYPE, "no node has workflow type " + request.type());
    }
    return new Command.AcceptChange(clock.nowMs(), request);
  }

  private boolean isKnown(Request.Command request) {
    RunInfo run = reader.info(request.workflowId());
    return run != null && reader.request(run, request.requestId()).known();
  }

  private Command signal(Request.Signal signal, Runs runs) {
    String id = signal.workflowId();
    RunInfo.checkId(id);
    checkName("the name of a signal or update", signal.name());
    byte[] json = decrypt("the value of signal " + signal.name(), signal.json());
    checkSize(signal.name(), json);
    RunInfo target = reader.info(id);
    if (target != null) {
      StaleCompletions.check(reader, target, signal);
      checkMessageSchema(
          target.type(), target.version(), signal.name(), signal.update(), json, signal.json());
    }
    boolean validated = false;
    if (signal.update()) {
      checkUpdateDeclared(id, signal.name());
    } else {
      checkSignalDecodable(runs, id, signal.name(), json, signal.json());
      validated =
          target != null
              && canDecodeSignal(
                  target.type(),
                  target.version(),
                  target.rules().edition(),
                  signal.name(),
                  json,
                  signal.strict());
    }
    return new Command.Signal(
        clock.nowMs(),
        id,
        signal.requestId(),
        signal.name(),
        sealSignal(signal, json),
        signal.update(),
        StaleCompletions.targetRun(target, signal),
        signal.strict(),
        storedRequester(signal.by()),
        validated);
  }

  /**
   * Whether this build is known to understand a signal. Such a signal is never ignored by a build
   * that does not: it stays pending. Always false before format 4.
   */
  private boolean canDecodeSignal(
      String workflowType, int version, int edition, String signal, byte[] json, boolean strict) {
    WorkflowType<?, ?> workflow = types.find(workflowType, version);
    Type declared = workflow == null ? null : Runs.declaredSignalType(workflow, signal);
    Type type =
        workflow == null || declared != null
            ? declared
            : types.seenMessageType(workflowType, version, signal, false);
    if (type == null) {
      return false;
    }
    try {
      if (strict) {
        Payloads.ofRequests().checkFields("a signal", type, json);
      }
      var _ = Payloads.ofRequests().withNumbersOf(edition).decode("a signal", type, json);
      return true;
    } catch (PayloadException unreadable) {
      return false;
    }
  }

  /** Returns the requester's name as it is stored. */
  static String storedRequester(String requester) {
    return Texts.storable(Texts.start(requester, MAX_REQUESTER_CHARS));
  }

  /**
   * Rejects an update that the workflow class does not declare. Its client would otherwise wait
   * forever.
   */
  private void checkUpdateDeclared(String id, String update) {
    RunInfo info = reader.info(id);
    checkUpdateDeclared(id, info == null ? null : types.find(info.type(), info.version()), update);
  }

  private static void checkUpdateDeclared(
      String id, @Nullable WorkflowType<?, ?> type, String update) {
    // Other implementations of SignalTypes may declare their signals without declaring their
    // updates.
    if (type != null
        && type.code() instanceof SignalTypes signalTypes
        && !(signalTypes.updates().isEmpty() && signalTypes.signals().isEmpty())
        && !signalTypes.updates().containsKey(update)) {
      throw RequestErrors.badRequest(
          "workflow \""
              + id
              + "\" has no update \""
              + update
              + "\"; its updates are "
              + new TreeSet<>(signalTypes.updates().keySet()));
    }
  }

  /**
   * Rejects a signal whose payload the run cannot decode, if the payload type is known at this
   * point. It is always known for workflow classes. For other workflows it is known if the run is
   * awake on this node and handles or awaits the signal. A run ignores an unreadable signal that
   * passes this check, and records that in its journal.
   */
  private void checkSignalDecodable(Runs runs, String id, String signal, byte[] json, byte[] sent) {
    RunInfo info = reader.info(id);
    if (info == null || reader.status(info).ended()) {
      return;
    }
    Type type = runs.signalType(info, signal, reader.head(info).requests().pending() == 0);
    if (type == null && CompletionToken.isResponse(signal)) {
      // A completion accepts only one response, so a malformed one must be refused whenever the
      // type is known.
      type = types.seenMessageType(info.type(), info.version(), signal, false);
    }
    if (type == null) {
      return;
    }
    try {
      var _ = info.payloads().decode("the value of signal " + signal, type, json);
      if (CompletionToken.isResponse(signal)) {
        IncomingJson.checkResult("the response", type, json);
      } else if (messageType(info.type(), info.version(), signal) == null) {
        IncomingJson.check("the value of signal " + signal, type, json);
      }
    } catch (PayloadException unreadable) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "workflow \""
              + id
              + "\" was not sent the signal: "
              + DecodingErrors.forSender(unreadable, config.envelopes(), sent));
    }
  }

  /**
   * Builds the command for a start request.
   *
   * @param existing the existing run with the same ID; null if there is none
   * @param replacesExisting whether a new run replaces {@code existing}; it must not inherit that
   *     run's ciphertext
   */
  private Command.Start start(
      Request.Start start, @Nullable RunInfo existing, boolean replacesExisting) {
    String id = start.workflowId();
    Map<String, String> headers = headers(start);
    int version = versionToStart(start.type(), start.version());
    WorkflowType<?, ?> type =
        existing == null || replacesExisting
            ? requireStartableType(start.type(), version)
            : requireLocalType(start.type(), version);
    int edition =
        existing == null || replacesExisting
            ? editionOf(type, null)
            : editionOfStart(type, existing, start.inputJson());
    byte[] json = canonicalizeInput(type, edition, start.inputJson(), maxValueBytes());
    byte[] input =
        existing != null
                && !replacesExisting
                && existing.type().equals(type.name())
                && isSameInput(type, edition, existing.startInput(), json)
            ? existing.startInput()
            : sealInput(offload(id, json));
    return new Command.Start(
        clock.nowMs(),
        id,
        type.name(),
        type.version(),
        input,
        start.timeoutMs(),
        headers,
        start.delayMs());
  }

  /** Whether a start has the type and input of the run that has its ID. */
  boolean isSameStart(Request.Start start, RunInfo existing) {
    if (!existing.type().equals(start.type())) {
      return false;
    }
    WorkflowType<?, ?> type =
        requireLocalType(start.type(), versionToStart(start.type(), start.version()));
    int edition = editionOfStart(type, existing, start.inputJson());
    byte[] json = canonicalizeInput(type, edition, start.inputJson(), maxValueBytes());
    return isSameInput(type, edition, existing.startInput(), json);
  }

  /** Returns the edition of the run that a start reaches: the existing one, or else a new one. */
  private int editionOf(WorkflowType<?, ?> type, @Nullable RunInfo existing) {
    return existing == null ? capabilities.editionOfNewRuns(type) : existing.rules().edition();
  }

  /** Returns the edition in which the input of the first run of a lineage was stored. */
  private int editionOfStart(WorkflowType<?, ?> type, RunInfo existing, byte[] input) {
    RunInfo first =
        existing.lineage().isStart()
            ? existing
            : reader.info(existing.slot(), existing.lineage().first());
    if (first != null) {
      return first.rules().edition();
    }
    int edition = existing.rules().edition();
    return wasRounded(type, edition, existing.startInput(), input) ? ROUNDING_EDITION : edition;
  }

  /** Whether a stored input of unknown age is what an older edition has made of this one. */
  private boolean wasRounded(WorkflowType<?, ?> type, int edition, byte[] stored, byte[] input) {
    return RecordedRule.EXACT_NUMBERS.isIn(edition)
        && isSameInput(
            type,
            edition,
            stored,
            canonicalizeInput(type, ROUNDING_EDITION, input, maxValueBytes()));
  }

  /** Builds the command for a start with options. */
  private Command.StartWithOptions startAgain(
      Request.StartAgain startRequest, byte[] json, @Nullable RunInfo existing) {
    if (startRequest.queue() != null && startRequest.start().delayMs() > 0) {
      throw RequestErrors.badRequest(
          "workflow \""
              + startRequest.workflowId()
              + "\" cannot have both a start delay and a queue");
    }
    if (startRequest.start().delayMs() < 0
        || startRequest.start().delayMs() > StartOptions.MAX_DELAY.toMillis()) {
      throw RequestErrors.badRequest(
          "the delay of a run must be 0 to " + StartOptions.MAX_DELAY.toDays() + " days");
    }
    if (startRequest.update() || !startRequest.signal().isEmpty()) {
      checkName("the name of a signal or update", startRequest.signal());
    }
    checkSize(startRequest.signal(), json);
    boolean replacesExisting = existing != null && replacesFinishedRun(startRequest, existing);
    Command.Start start = start(startRequest.start(), existing, replacesExisting);
    int version = existing == null || replacesExisting ? start.version() : existing.version();
    if (startRequest.update()) {
      checkUpdateDeclared(
          startRequest.workflowId(), types.find(start.type(), version), startRequest.signal());
    }
    checkMessageSchema(
        start.type(),
        version,
        startRequest.signal(),
        startRequest.update(),
        json,
        startRequest.signalJson());
    return new Command.StartWithOptions(
        start,
        startRequest.requestId(),
        startRequest.reuse(),
        startRequest.signal(),
        startRequest.signal().isEmpty() ? json : sealSignal(startRequest, json),
        startRequest.strict() && !startRequest.signal().isEmpty(),
        startRequest.queue(),
        !startRequest.signal().isEmpty()
            && !startRequest.update()
            && canDecodeSignal(
                start.type(),
                version,
                editionOf(
                    requireLocalType(start.type(), start.version()),
                    replacesExisting ? null : existing),
                startRequest.signal(),
                json,
                startRequest.strict()),
        startRequest.update());
  }

  /**
   * Whether the applier is certain to replace {@code existing} with a new run. A child is kept
   * while its parent may await it.
   */
  boolean replacesFinishedRun(Request.StartAgain startRequest, RunInfo existing) {
    if (startRequest.reuse() == IdReuse.NEVER) {
      return false;
    }
    RunHead head = reader.headOrNull(existing.slot(), existing.run());
    return head != null
        && head.status().ended()
        && head.status() != RunStatus.CONTINUED_AS_NEW
        && (startRequest.reuse() == IdReuse.IF_ENDED || head.status() != RunStatus.COMPLETED)
        && !reader.dueIndex().hasOpenParent(existing)
        && !reader.request(existing, startRequest.requestId()).known();
  }

  /**
   * During a rollout, falls back from the requested version to a compatible one that all members
   * have.
   */
  private int versionToStart(String type, int requestedVersion) {
    if (requestedVersion == 0 || capabilities.isLimited(type, requestedVersion)) {
      return requestedVersion;
    }
    int compatible = capabilities.compatibleVersion(type, requestedVersion);
    return compatible == ClusterCapabilities.NONE ? requestedVersion : compatible;
  }

  /**
   * Returns a type that is registered on this node, or rejects the request. Version 0 means the
   * newest.
   */
  private WorkflowType<?, ?> requireLocalType(String type, int version) {
    WorkflowType<?, ?> localType = types.find(type, version);
    if (localType == null && capabilities.isLimited(type, version)) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "workflow type "
              + type
              + " is restricted to nodes other than "
              + config.node()
              + "; try again");
    }
    if (localType == null) {
      throw new RefusedException(
          RefusedException.Code.UNKNOWN_TYPE,
          "workflow type "
              + type
              + (version == 0 ? "" : " version " + version)
              + " is not registered on node "
              + config.node()
              + ", which has "
              + types.names());
    }
    return localType;
  }

  /** Returns the type in a version that every member has registered, or rejects the request. */
  WorkflowType<?, ?> requireStartableType(String type, int version) {
    WorkflowType<?, ?> newest = requireLocalType(type, version);
    int commonVersion = version == 0 ? capabilities.newestStartableVersion(type) : version;
    List<String> membersWithoutType =
        capabilities.membersLacking(
            type, commonVersion == ClusterCapabilities.NONE ? newest.version() : commonVersion);
    if (!membersWithoutType.isEmpty()) {
      boolean reachable =
          capabilities.isMissingOnReachableMember(new TypeVersion(type, newest.version()));
      boolean isFinal =
          newest.runsOn().equals(WorkflowType.EVERY_NODE) && missingTypes.isFinal(type, reachable);
      throw new RefusedException(
          isFinal ? RefusedException.Code.UNKNOWN_TYPE : RefusedException.Code.UNAVAILABLE,
          "workflow type "
              + type
              + " version "
              + newest.version()
              + (newest.runsOn().equals(WorkflowType.EVERY_NODE)
                  ? " is not registered on "
                      + String.join(", ", membersWithoutType)
                      + " yet, where the run would be blocked; start these nodes with a release that has it, then try again"
                  : " runs on "
                      + (newest.runsOn().equals(WorkflowType.SOME_NODES)
                          ? "some nodes"
                          : "nodes with label " + newest.runsOn())
                      + " only, which requires owners=every-node on all members and "
                      + (capabilities.isTypeLimitReached()
                          ? "fewer node-restricted type versions (the limit is reached); "
                          : "takes a moment to take effect; ")
                      + String.join(", ", membersWithoutType)
                      + " cannot run this type"));
    }
    if (capabilities.awaitsAnnouncement(type, commonVersion)) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "workflow type " + type + " has not been announced to the cluster yet; try again");
    }
    return requireLocalType(type, commonVersion);
  }

  private static Map<String, String> headers(Request.Start start) {
    return validateHeaders("workflow " + start.workflowId() + " was not started", start.headers());
  }

  private static Map<String, String> headers(Schedule schedule) {
    return validateHeaders("schedule " + schedule.id() + " was not created", schedule.headers());
  }

  private static Map<String, String> validateHeaders(String refusal, Map<String, String> headers) {
    try {
      return StartOptions.DEFAULT.withHeaders(headers).headers();
    } catch (ConfigurationException wrong) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST, refusal + ": " + wrong.getMessage());
    }
  }

  /**
   * Returns the input to store. It is decoded and encoded again, so that equal inputs have equal
   * bytes, unless that would drop properties that another build may need.
   */
  private byte[] canonicalizeInput(WorkflowType<?, ?> type, int edition, byte[] input, int max) {
    byte[] inputJson = decrypt("the input for workflow type " + type.name(), input);
    if (inputJson.length > max) {
      throw new LimitExceededException(
          "the input has "
              + inputJson.length
              + " bytes, which exceeds the payload limit of "
              + max
              + " bytes");
    }
    byte[] canonical;
    try {
      canonical = reencodeInput(type, edition, inputJson);
    } catch (PayloadException malformed) {
      throw RequestErrors.badRequest(
          DecodingErrors.forSender(malformed, config.envelopes(), input));
    }
    if (canonical.length > max) {
      // A short input can exceed the limit once its default values are written out.
      throw new LimitExceededException(
          "the input has "
              + canonical.length
              + " bytes as "
              + type.name()
              + " writes it, which exceeds the payload limit of "
              + max
              + " bytes");
    }
    boolean isLossless = UnknownProperties.of(inputJson, canonical).isEmpty();
    String rename =
        isLossless
            ? null
            : capabilities
                .deployments()
                .schemas()
                .changes(type.name(), type.version())
                .checkJson(type.inputType(), inputJson);
    if (rename != null) {
      throw RequestErrors.badRequest(
          "the input for workflow type "
              + type.name()
              + " was written for another build: "
              + DecodingErrors.forSender(rename, config.envelopes(), input));
    }
    checkIncoming("the input for workflow type " + type.name(), type.inputType(), inputJson, input);
    return isLossless ? canonical : inputJson;
  }

  private void checkIncoming(String what, Type type, byte[] json, byte[] sent) {
    try {
      IncomingJson.check(what, type, json);
    } catch (PayloadException misread) {
      throw RequestErrors.badRequest(DecodingErrors.forSender(misread, config.envelopes(), sent));
    }
  }

  private @Nullable Type messageType(String workflowType, int version, String name) {
    WorkflowType<?, ?> workflow = types.find(workflowType, version);
    return workflow == null ? null : SchemaRegistry.messageType(workflow, name);
  }

  /** Rejects a signal or update whose name or properties are misspelled, or another build's. */
  private void checkMessageSchema(
      String workflowType, int version, String name, boolean isUpdate, byte[] json, byte[] sent) {
    Type type = messageType(workflowType, version, name);
    SchemaRegistry schemas = capabilities.deployments().schemas();
    SchemaChanges changes = schemas.changes(workflowType, version);
    String problem = type == null ? changes.checkMessageName(name) : changes.checkJson(type, json);
    if (problem == null && !isUpdate && !name.isEmpty()) {
      problem = schemas.checkSignalName(workflowType, version, name);
    }
    if (problem != null) {
      throw RequestErrors.badRequest(
          "\""
              + name
              + "\" was not sent to workflow type "
              + workflowType
              + ": "
              + (type == null
                  ? problem
                  : DecodingErrors.forSender(problem, config.envelopes(), sent)));
    }
    if (type != null) {
      checkIncoming("the value of " + (isUpdate ? "update " : "signal ") + name, type, json, sent);
    }
  }

  private byte[] reencodeInput(WorkflowType<?, ?> type, int edition, byte[] json) {
    String what = "the input for workflow type " + type.name();
    Object value =
        Payloads.ofRequests().withNumbersOf(edition).decode(what, type.inputType(), json);
    return Payloads.of(capabilities.format()).encode(what, type.inputType(), value);
  }

  /**
   * Compares a stored input with a canonical one. The stored input is canonicalized again, because
   * the input class may have gained fields since it was written. The order of maps and sets is
   * ignored. The stored input may have further properties that this build does not know.
   */
  private boolean isSameInput(
      WorkflowType<?, ?> type, int edition, byte[] storedInput, byte[] json) {
    byte[] storedJson;
    try {
      storedJson = config.envelopes().open("the input of the existing run", storedInput);
    } catch (PayloadException withoutKey) {
      // Retryable: the key may be added later, and another node may already have it.
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "node " + config.node() + " cannot process the request: " + withoutKey.getMessage());
    }
    try {
      byte[] canonical = reencodeInput(type, edition, json);
      byte[] stored = reencodeInput(type, edition, storedJson);
      Payloads payloads = Payloads.ofRequests().withNumbersOf(edition);
      return new TypedValue(
                  payloads,
                  type.inputType(),
                  payloads.decode("the input", type.inputType(), canonical))
              .isSameAs(canonical, stored)
          && UnknownProperties.of(storedJson, stored)
              .containsAll(UnknownProperties.of(json, canonical));
    } catch (RaftoralException unreadable) {
      return false;
    }
  }

  /** Decrypts a client's payload, if necessary, and returns its JSON. */
  private byte[] decrypt(String what, byte[] json) {
    return RequestValues.open(config.envelopes(), what, json);
  }

  private int maxValueBytes() {
    return config.envelopes().maxValueBytes(config.limits().maxPayloadBytes());
  }

  /** Moves a large value to the payload store. */
  private byte[] offload(String id, byte[] json) {
    return RequestValues.seal(value -> config.envelopes().offload(id, value), json);
  }

  /** Returns an input in its stored form. */
  private byte[] sealInput(byte[] json) {
    return RequestValues.seal(config.envelopes()::sealInput, json);
  }

  /** Returns a signal payload in its stored form. */
  private byte[] sealSignal(Request.Command request, byte[] json) {
    return RequestValues.seal(
        value -> config.envelopes().sealMessage(request.requestId(), value),
        offload(request.workflowId(), json));
  }

  private Command createSchedule(
      Schedule requested, String requestId, boolean replace, String seen) {
    Schedule definition = withSupportedOptions(requested);
    checkName("the id of a schedule", definition.id());
    if (definition.id().getBytes(StandardCharsets.UTF_8).length > MAX_SCHEDULE_ID_BYTES) {
      throw RequestErrors.badRequest(
          "the id of a schedule must have at most " + MAX_SCHEDULE_ID_BYTES + " bytes of UTF-8");
    }
    Schedule storedSchedule = reader.schedule(definition.id());
    int awaitedVersion = awaitedVersion(definition);
    int version =
        awaitedVersion == ClusterCapabilities.NONE
            ? requireStartableType(definition.type(), 0).version()
            : awaitedVersion;
    long nowMs = clock.nowMs();
    Schedule keptInput = storedSchedule;
    List<Schedule.InputWrite> writes =
        new ArrayList<>(storedSchedule == null ? List.of() : storedSchedule.inputWrites());
    if (storedSchedule == null || replace && !repeatsInput(definition, storedSchedule)) {
      writes.add(new Schedule.InputWrite(nowMs, version));
      // An input that this version misreads is replaced even if it decodes to the same value.
      SchemaChanges changes =
          capabilities.deployments().schemas().changes(definition.type(), version);
      if (storedSchedule != null && changes.checkScheduleOrder(storedSchedule) != null) {
        keptInput = null;
      }
    }
    byte[] input =
        awaitedVersion == ClusterCapabilities.NONE
            ? scheduleInput(
                requireLocalType(definition.type(), version), definition, keptInput, replace)
            : awaitedScheduleInput(
                types.find(definition.type(), awaitedVersion), definition, keptInput);
    Timings.requireDueTime(definition, nowMs);
    Schedule replacedSchedule = replace ? storedSchedule : null;
    long passedMs = Timings.passedMs(definition, replacedSchedule, nowMs);
    long nextMs = Timings.next(definition, passedMs);
    Schedule schedule =
        new Schedule(
                definition.id(),
                definition.type(),
                input,
                definition.timing(),
                definition.overlap(),
                definition.catchUpMs(),
                headers(definition),
                nowMs,
                Schedule.Progress.NONE.due(nextMs).versioned(awaitedVersion))
            .withWindow(definition.window())
            .withQueue(definition.queue())
            .withRunTimeoutMs(definition.runTimeoutMs())
            .withInputWrites(writes);
    if (!replace) {
      return new Command.CreateSchedule(nowMs, schedule, requestId);
    }
    // The version applies to buffered times, which may have been buffered for a different workflow
    // type.
    Schedule.Progress progress =
        Schedule.Progress.NONE.due(nextMs).passed(passedMs).versioned(version);
    return new Command.CreateSchedule(nowMs, schedule.with(progress), requestId, true, seen);
  }

  /**
   * Falls back to the options of format 10 during an upgrade. A refusal would fail the startup of a
   * service that saves its schedules, and stop the rollout.
   */
  private Schedule withSupportedOptions(Schedule schedule) {
    if (schedule.overlap() != OverlapPolicy.WAIT && schedule.catchUpMs() != Schedule.UNLIMITED_MS) {
      return schedule;
    }
    if (capabilities.format() < Format.ELEVENTH
        && !capabilities.missingUpgrades(Format.ELEVENTH).isEmpty()) {
      return schedule.withFallbackOptions();
    }
    capabilities.requireFormat(Format.ELEVENTH, "saving a schedule");
    return schedule;
  }

  /**
   * Whether a definition has the stored JSON, as when an operator changes only the timing. Such an
   * input may still be meant for the parameters of an earlier build.
   */
  private boolean repeatsInput(Schedule definition, Schedule stored) {
    try {
      return definition.type().equals(stored.type())
          && Objects.equals(parseInput(definition), parseInput(stored));
    } catch (PayloadException unreadable) {
      return false;
    }
  }

  private @Nullable Object parseInput(Schedule schedule) {
    String what = "the input of the schedule";
    return Payloads.ofRequests()
        .decode(what, Object.class, config.envelopes().open(what, schedule.input()));
  }

  private byte[] scheduleInput(
      WorkflowType<?, ?> type,
      Schedule definition,
      @Nullable Schedule storedSchedule,
      boolean replace) {
    byte[] json =
        canonicalizeInput(
            type, CURRENT_EDITION, definition.input(), config.limits().maxPayloadBytes());
    if (storedSchedule == null || !storedSchedule.type().equals(definition.type())) {
      return sealInput(json);
    }
    byte[] stored = storedSchedule.input();
    if (replace) {
      return replacementInput(type, stored, json);
    }
    return isSameInput(type, CURRENT_EDITION, stored, json)
            || wasRounded(type, CURRENT_EDITION, stored, definition.input())
        ? stored
        : sealInput(json);
  }

  /**
   * Returns the version that is still being rolled out and that a schedule has to wait for, or
   * {@link ClusterCapabilities#NONE}. Such a schedule is accepted: a service that creates it at
   * startup would otherwise fail on the first upgraded node, which would stop the rollout.
   */
  private int awaitedVersion(Schedule definition) {
    String type = definition.type();
    int announced = capabilities.deployments().newestAnnouncedVersion(type);
    int startable = capabilities.newestStartableVersion(type);
    if (announced <= startable
        || capabilities.isLimited(type, 0)
        || capabilities.haveSameSignature(type, startable, announced)) {
      return ClusterCapabilities.NONE;
    }
    return startable != ClusterCapabilities.NONE
            && acceptsInput(requireLocalType(type, startable), definition.input())
        ? ClusterCapabilities.NONE
        : announced;
  }

  private boolean acceptsInput(WorkflowType<?, ?> type, byte[] input) {
    try {
      var _ = canonicalizeInput(type, CURRENT_EDITION, input, config.limits().maxPayloadBytes());
      return true;
    } catch (RefusedException unreadable) {
      return false;
    }
  }

  /**
   * Returns the input of a schedule that waits for a rollout. It keeps the client's JSON, because
   * this node may lack the input type.
   *
   * @param type the awaited version, if this node has it
   */
  private byte[] awaitedScheduleInput(
      @Nullable WorkflowType<?, ?> type, Schedule definition, @Nullable Schedule storedSchedule) {
    String what = "the input for workflow type " + definition.type();
    byte[] json = decrypt(what, definition.input());
    int max = config.limits().maxPayloadBytes();
    if (json.length > max) {
      throw new LimitExceededException(
          "the input has "
              + json.length
              + " bytes, which exceeds the payload limit of "
              + max
              + " bytes");
    }
    try {
      var _ =
          type == null
              ? Payloads.ofRequests().decode(what, Object.class, json)
              : Payloads.ofRequests()
                  .withNumbersOf(CURRENT_EDITION)
                  .decode(what, type.inputType(), json);
    } catch (PayloadException malformed) {
      throw RequestErrors.badRequest(
          DecodingErrors.forSender(malformed, config.envelopes(), definition.input()));
    }
    boolean unchanged =
        storedSchedule != null
            && storedSchedule.type().equals(definition.type())
            && (type == null
                ? Arrays.equals(decrypt(what, storedSchedule.input()), json)
                : isSameInput(
                    type,
                    CURRENT_EDITION,
                    storedSchedule.input(),
                    canonicalizeInput(
                        type, CURRENT_EDITION, json, config.limits().maxPayloadBytes())));
    return storedSchedule != null && unchanged ? storedSchedule.input() : sealInput(json);
  }

  /**
   * The input that replaces a schedule's stored input. An unchanged input keeps its bytes, so that
   * the schedule keeps its revision, unless it uses an old key. An input that can no longer be
   * decrypted is overwritten.
   */
  private byte[] replacementInput(WorkflowType<?, ?> type, byte[] stored, byte[] json) {
    byte[] storedJson;
    byte[] resealed;
    try {
      storedJson = config.envelopes().open("the input of the schedule", stored);
      resealed = config.envelopes().resealInput(stored);
    } catch (PayloadException withoutKey) {
      return sealInput(json);
    }
    // Compared in both directions, because the replacement may remove a property that this build
    // does not know. It may also change only the order of a map or set.
    return isSameInput(type, CURRENT_EDITION, resealed, json)
            && isSameInput(type, CURRENT_EDITION, json, storedJson)
            && Arrays.equals(
                reencodeInput(type, CURRENT_EDITION, storedJson),
                reencodeInput(type, CURRENT_EDITION, json))
        ? resealed
        : sealInput(json);
  }

  private Command changeSchedule(ChangeSchedule change) {
    long nowMs = clock.nowMs();
    return switch (change.kind()) {
      case PAUSE -> scheduleAction(change, nowMs, Command.ScheduleAction.PAUSE, Schedule.NEVER);
      case DELETE -> scheduleAction(change, nowMs, Command.ScheduleAction.DELETE, Schedule.NEVER);
      case RESUME ->
          scheduleAction(
              change,
              nowMs,
              Command.ScheduleAction.RESUME,
              Timings.next(requireSchedule(change), nowMs));
      case BACKFILL ->
          backfill(
              change,
              nowMs,
              Timings.between(
                  requireSchedule(change),
                  change.fromMs(),
                  backfillEndMs(change, nowMs),
                  MAX_BACKFILL));
      case TRIGGER -> backfill(change, nowMs, List.of(triggerTimeMs(change)));
    };
  }

  /** A trigger adds a run, so it must not take the workflow ID of a due time. */
  private long triggerTimeMs(ChangeSchedule trigger) {
    long timeMs = trigger.fromMs();
    return Timings.next(requireSchedule(trigger), timeMs - 1) == timeMs ? timeMs + 1 : timeMs;
  }

  /**
   * A run for a future due time starts now, and none starts when that time comes. Only a range that
   * begins in the future asks for that.
   */
  private static long backfillEndMs(ChangeSchedule change, long nowMs) {
    return change.fromMs() > nowMs ? change.toMs() : Math.min(change.toMs(), nowMs + 1);
  }

  private static Command scheduleAction(
      ChangeSchedule change, long nowMs, Command.ScheduleAction action, long nextMs) {
    return new Command.ChangeSchedule(
        nowMs, change.id(), change.requestId(), action, nextMs, List.of(), 0, change.seen());
  }

  private Command backfill(ChangeSchedule change, long nowMs, List<Long> timesMs) {
    Schedule schedule = requireSchedule(change);
    QueueEntry entry = schedule.queue();
    if (entry != null && !reader.hasQueue(entry.queue())) {
      throw RequestErrors.badRequest(
          "schedule \""
              + schedule.id()
              + "\" started no run: there is no queue \""
              + entry.queue()
              + "\"; create it with raftoral queue put, or change the schedule");
    }
    String type = schedule.type();
    int newest = capabilities.scheduleVersion(schedule);
    // If no version can start, requireStartableType throws and names the members that lack it.
    int awaitedVersion =
        capabilities.newestStartableVersion(type) == ClusterCapabilities.NONE
            ? 0
            : schedule.progress().version();
    int version =
        newest == ClusterCapabilities.NONE
            ? requireStartableType(type, awaitedVersion).version()
            : newest;
    return new Command.ChangeSchedule(
        nowMs,
        change.id(),
        change.requestId(),
        Command.ScheduleAction.BACKFILL,
        change.kind() == ChangeSchedule.Kind.TRIGGER ? timesMs.getFirst() : Schedule.NEVER,
        timesMs,
        version,
        change.seen());
  }

  private Schedule requireSchedule(ChangeSchedule change) {
    Schedule schedule = reader.schedule(change.id());
    if (schedule == null) {
      throw RequestErrors.unknownSchedule(change.id());
    }
    return schedule;
  }

  private void checkSize(String signal, byte[] json) {
    int max = maxValueBytes();
    if (json.length > max) {
      throw new LimitExceededException(
          "the value of signal "
              + signal
              + " has "
              + json.length
              + " bytes, which exceeds the payload limit of "
              + max
              + " bytes");
    }
  }

  static void checkName(String what, String name) {
    int bytes = name.getBytes(StandardCharsets.UTF_8).length;
    if (bytes == 0
        || bytes > MAX_NAME_BYTES
        || !StandardCharsets.UTF_8.newEncoder().canEncode(name)) {
      throw RequestErrors.badRequest(
          what
              + " must be a string of 1 to "
              + MAX_NAME_BYTES
              + " bytes of UTF-8, but has "
              + bytes);
    }
  }

  private boolean mayBeInEffect(String workflowId, Runs runs) {
    RunInfo info = reader.info(workflowId);
    RunHead head = info == null ? null : reader.headOrNull(info.slot(), info.run());
    return info != null
        && head != null
        && LiveRun.mayBeInEffect(
            head.isAsleep() ? head.activities() : runs.activities(info.run(), Integer.MAX_VALUE));
  }
}
