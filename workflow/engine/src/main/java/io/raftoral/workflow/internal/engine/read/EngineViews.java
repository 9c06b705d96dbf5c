package io.raftoral.workflow.internal.engine.read;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.analysis.CodeAnalysis;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.Deployments;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.index.RunIndex;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.request.RequestErrors;
import io.raftoral.workflow.internal.engine.request.StrictJson;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.support.HistoryFacts;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.PauseQueues;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.SearchConditions;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Read access to the state that this node has applied, and to its local replicas of runs. The
 * caller is responsible for any freshness guarantee. May be called on any thread.
 */
public final class EngineViews {
  /**
   * A history page token: a run number and a journal cursor. Tokens from release 0.1.0 have no run
   * number.
   */
  private static final Pattern TOKEN = Pattern.compile("(?:([0-9]{1,18})\\.)?((?:[0-9a-f]{2})*)");

  /**
   * The maximum total size of the values in a run description. It is below the response limit to
   * leave space for other fields.
   */
  private static final int MAX_DISPLAY_BYTES = 2 << 20;

  /**
   * The end of the year 9999. Deadlines are capped to this for display, because they can be as
   * large as any long.
   */
  private static final long MAX_DISPLAY_TIME_MS = 253_402_300_799_000L;

  private final EngineConfig config;
  private final WorkflowTypes types;
  private final ClusterCapabilities capabilities;
  private final StateReader reader;
  private final RunFinder finder;
  private final RunIndex index;
  private final GroupClock clock;
  private final Queries queries;
  private final StrictJson strictJson;

  /** Returns null until the engine is bound to its group. */
  private final Supplier<@Nullable Runs> runs;

  public EngineViews(
      EngineConfig config,
      WorkflowTypes types,
      ClusterCapabilities capabilities,
      StateReader reader,
      RunFinder finder,
      RunIndex index,
      GroupClock clock,
      Supplier<@Nullable Runs> runs) {
    this.config = config;
    this.types = types;
    this.capabilities = capabilities;
    this.reader = reader;
    this.finder = finder;
    this.index = index;
    this.clock = clock;
    this.runs = runs;
    queries =
        new Queries(reader, types, runs, config.envelopes(), capabilities.deployments().schemas());
    strictJson = new StrictJson(reader, types, runs, config.envelopes());
  }

  /** Starts a linearizable query. The caller must have passed a read barrier. */
  public QueryTask beginQuery(Request.Query query) {
    return queries.begin(query);
  }

  /** Serves a read request from the state that this node has applied. */
  public Answer answer(Request.Read request) {
    // A standby may lack the code that these need. A search by change ID asks the other nodes.
    if (capabilities.isStandby()
        && (request instanceof Request.AskTypes
            || request instanceof Request.Search search
                && !SearchConditions.asksForChange(search.search().filter()))) {
      return new Answer.Refused(
          Refusal.UNAVAILABLE, config.node() + " is a standby; try another node");
    }
    return switch (request) {
      case Request.Query query -> {
        byte[] json = query(query.workflowId(), query.name(), query.argumentJson());
        yield json == null ? Answer.unknown(query.workflowId()) : new Answer.Answered(json);
      }
      case Request.Describe describe -> {
        RunDescription run = describe(describe.workflowId(), describe.run());
        yield run == null ? unknownRun(describe.workflowId(), describe.run()) : described(run);
      }
      case Request.History history -> {
        Answer.History page = history(history.workflowId(), history.pageToken(), history.limit());
        yield page == null ? Answer.unknown(history.workflowId()) : page;
      }
      case Request.ListRuns list -> new Answer.Listed(list(list.filter()));
      case Request.AskSchedules ask -> schedules(ask);
      case Request.AskQueues ask -> queues(ask.name(), ask.after());
      case Request.AskInbox ask -> InboxPages.read(reader, ask);
      case Request.AskRecovery ask ->
          new Answer.RecoveryPage(
              reader.recovery(), reader.heldIds(ask.afterId(), Request.ChangeRecovery.MAX_IDS));
      case Request.AskTypes _ -> new Answer.Types(types.describe());
      case Request.Search search -> new Answer.Matches(finder.search(search.search()));
      case Request.AskFailingSteps ask -> FailingSteps.read(reader, index, ask);
      case Request.AskStatistics ask ->
          new Answer.Statistics(index.statistics(ask.seconds(), clock.nowMs()));
    };
  }

  private Answer.Described described(RunDescription run) {
    RunInfo info = reader.info(run.summary().workflowId(), run.summary().run());
    return info == null
        ? new Answer.Described(run)
        : new Answer.Described(
            run, info.cooperative(), info.rules().edition(), reader.warnings(info));
  }

  private Answer unknownRun(String id, long run) {
    return run == Request.Describe.NEWEST || !exists(id)
        ? Answer.unknown(id)
        : new Answer.Refused(
            Refusal.UNKNOWN_WORKFLOW,
            "workflow \""
                + id
                + "\" has no run "
                + run
                + ", or it was deleted: raftoral workflow list --id shows its runs");
  }

  private Answer schedules(Request.AskSchedules ask) {
    String id = ask.id();
    if (id.isEmpty()) {
      return new Answer.Schedules(
          schedules().stream().map(Schedule::seen).map(Schedule::withoutInput).toList());
    }
    Schedule found = schedule(id);
    return found == null
        ? new Answer.Refused(
            Refusal.UNKNOWN_WORKFLOW,
            "no schedule has the id \"" + id + "\": raftoral schedule list shows them")
        : new Answer.Schedules(List.of(found.seen()), retainedSinceMs(found.type()));
  }

  /** The time before which finished runs of a type may have expired; 0 if they never do. */
  private long retainedSinceMs(String type) {
    return Stream.of(RunStatus.values())
        .filter(status -> status.ended() && status != RunStatus.CONTINUED_AS_NEW)
        .mapToLong(status -> config.retention().periodMs(type, status))
        .filter(periodMs -> periodMs != EngineConfig.KEEP_FOREVER)
        .map(periodMs -> clock.nowMs() - periodMs)
        .reduce(0, Math::max);
  }

  private Answer queues(String name, String after) {
    if (name.isEmpty()) {
      return new Answer.Queues(queues());
    }
    if (name.equals(PauseQueues.ALL)) {
      return new Answer.Queues(reader.pausedTypes(clock.nowMs()));
    }
    if (!QueueKeys.isCursor(after)) {
      return new Answer.Refused(
          Refusal.BAD_REQUEST,
          "the cursor is not valid: use that of a permit holder or waiting entry");
    }
    QueueDescription found = reader.queue(name, after, clock.nowMs());
    return found == null
        ? new Answer.Refused(
            Refusal.UNKNOWN_WORKFLOW, String.valueOf(RequestErrors.unknownQueue(name).getMessage()))
        : new Answer.Queues(List.of(found));
  }

  /** Returns the validator that rejects JSON fields which the workflow's types do not declare. */
  public StrictJson strictJson() {
    return strictJson;
  }

  /** Whether this node has applied the start of a run with this workflow ID. */
  public boolean exists(String id) {
    return reader.hasWorkflow(id);
  }

  /** Describes the latest run of a workflow ID; null if this node has none. */
  public @Nullable RunDescription describe(String id) {
    return describe(id, Request.Describe.NEWEST);
  }

  private @Nullable RunDescription describe(String id, long run) {
    RunInfo info = run == Request.Describe.NEWEST ? reader.info(id) : reader.info(id, run);
    if (info == null) {
      return null;
    }
    RunHead head = reader.head(info);
    long next = head.main().next();
    List<RunDescription.Checkpoint> journal = new ArrayList<>();
    for (JournalEntry entry : reader.newestEntries(info, next, RunDescription.MAX_JOURNAL)) {
      journal.add(
          new RunDescription.Checkpoint(
              entry.position(),
              entry.outcome().kind(),
              entry.outcome().name(),
              displayValue(entry.outcome()),
              entry.author().epoch().value()));
    }
    Result result = head.status().ended() ? reader.result(info, head) : Result.UNKNOWN;
    // A description does not wait for the payload store.
    Envelopes local = config.envelopes().withStore(null).withRelay(null);
    Map<String, byte[]> values = new LinkedHashMap<>();
    reader
        .variables(info)
        .forEach((name, value) -> values.put(name, value.readSealed(local, _ -> false)));
    List<byte[]> displayedValues = new ArrayList<>(values.values());
    displayedValues.add(info.input());
    if (result instanceof Result.Value value) {
      displayedValues.add(value.json());
    }
    int maxBytes = maxBytesPerValue(displayedValues);
    Map<String, String> variables = new LinkedHashMap<>();
    values.forEach((name, json) -> variables.put(name, truncateForDisplay(maxBytes, json)));
    Runs localRuns = runs.get();
    RunProblem problem = localRuns == null ? null : localRuns.problem(info.run());
    List<RunActivity> ofBranches = finder.activities(info, head);
    List<RunActivity> activities = RunFinder.withWaitingCancel(ofBranches, head);
    return new RunDescription(
        finder.summary(info, head, ofBranches),
        truncateForDisplay(maxBytes, info.input()),
        result instanceof Result.Value value ? truncateForDisplay(maxBytes, value.json()) : null,
        result instanceof Result.Failure failure ? failure.type() : null,
        result instanceof Result.Failure failure ? failure.message() : null,
        variables,
        journal,
        problem == null ? null : problem.message(),
        result instanceof Result.Failure failure ? failure.trace() : null,
        activities.stream().map(each -> withReportedProgress(info, each)).toList(),
        info.origin().headers(),
        info.origin().previous(),
        reader.divergences(info),
        head.status().ended() ? List.of() : reader.signalNames(info, RunDescription.MAX_SIGNALS),
        finder.parentWorkflowId(info),
        null,
        reader.actions(info, RunDescription.MAX_ACTIONS));
  }

  private RunActivity withReportedProgress(RunInfo info, RunActivity activity) {
    byte[] json =
        activity.reportedAt() == null
            ? null
            : reader.progress(info, BranchPath.ofLabel(activity.branch()));
    return json == null
        ? activity
        : activity.withReported(truncateForDisplay(RunActivity.MAX_REPORTED, json));
  }

  /**
   * Returns the size limit for each value. If the total is too large, every value gets an equal
   * share of the maximum.
   */
  private static int maxBytesPerValue(Collection<byte[]> values) {
    long bytes = values.stream().mapToLong(value -> value.length).sum();
    return bytes <= MAX_DISPLAY_BYTES ? Integer.MAX_VALUE : MAX_DISPLAY_BYTES / values.size();
  }

  /**
   * Returns a value's JSON for display. A truncated value is no longer valid JSON, and ends with a
   * note that says so.
   */
  private static String truncateForDisplay(int maxBytes, byte[] json) {
    String text = Payloads.text(json);
    return json.length <= maxBytes
        ? text
        // A char takes up to three bytes in UTF-8.
        : Texts.start(text, Math.max(1, maxBytes / 3))
            + "… ("
            + json.length
            + " bytes in all, too long to be shown)";
  }

  /** Returns a page of the runs that match the filter. */
  public RunPage list(RunFilter filter) {
    return finder.list(filter);
  }

  /** Returns a page of a run's journal; null if this node has no run with this workflow ID. */
  public @Nullable HistoryPage history(String id, String pageToken) {
    Answer.History history = history(id, pageToken, HistoryPage.MAX_PAGE_SIZE);
    return history == null ? null : history.page();
  }

  /**
   * Returns a page of a run's journal. The page token contains the run number, so that all pages
   * come from one run even if a newer run takes over the workflow ID.
   */
  private Answer.@Nullable History history(String id, String pageToken, int limit) {
    Matcher token = TOKEN.matcher(pageToken);
    if (!token.matches()) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "\"" + pageToken + "\" is not a page token from a history response");
    }
    RunInfo info =
        token.group(1) == null ? reader.info(id) : reader.info(id, Long.parseLong(token.group(1)));
    if (info == null) {
      return null;
    }
    byte[] from = HexFormat.of().parseHex(token.group(2));
    StateReader.JournalPage page = reader.journalPage(info, from, limit);
    List<HistoryEntry> entries = new ArrayList<>();
    Map<String, String> workers = new TreeMap<>();
    Map<String, RestartFacts> facts = new TreeMap<>();
    if (from.length == 0 && !info.origin().inheritedKeys().isEmpty()) {
      facts.put(
          HistoryFacts.WHOLE_RUN,
          RestartFacts.newBuilder()
              .addAllInheritedKeys(
                  info.origin().inheritedKeys().stream().map(InheritedKey::getKey).toList())
              .build());
    }
    for (StateReader.JournalPage.BranchEntry branchEntry : page.entries()) {
      entries.add(
          new HistoryEntry(
              branchOf(info, branchEntry).label(),
              branchEntry.entry().position(),
              Instant.ofEpochMilli(branchEntry.entry().timeMs()),
              branchEntry.entry().outcome().kind(),
              branchEntry.entry().outcome().name(),
              displayValue(branchEntry.entry().outcome()),
              branchEntry.entry().author().epoch().value(),
              branchEntry.entry().outcome() instanceof Outcome.EffectDone
                  ? idempotencyKey(info, branchEntry)
                  : "",
              branchEntry.entry().outcome() instanceof Outcome.EffectDone effect
                  ? Payloads.text(effect.input())
                  : ""));
      if (branchEntry.entry().outcome() instanceof Outcome.EffectDone task
          && !task.worker().isEmpty()) {
        workers.put(Answer.History.key(entries.getLast()), task.worker());
      }
      facts.compute(
          Answer.History.key(entries.getLast()), (_, _) -> restartFacts(info, branchEntry.entry()));
    }

    String next = HexFormat.of().formatHex(page.cursorAfterLastEntry());
    return new Answer.History(
        new HistoryPage(entries, next.isEmpty() ? next : info.run() + "." + next), workers, facts);
  }

  private @Nullable RestartFacts restartFacts(RunInfo info, Outcome.JournalEntry entry) {
    RestartFacts.Builder facts =
        RestartFacts.newBuilder()
            .setResult(resultOf(entry.outcome()))
            .setReadOnly(entry.tag().notes().getReadOnly())
            .setEffectInFlight(entry.tag().notes().getEffectInFlight())
            .setEffectMayHaveBegun(entry.tag().notes().getEffectMayHaveBegun());
    if (entry.tag().notes().hasCompensation()) {
      facts.setCompensation(entry.tag().notes().getCompensation());
    }
    if (entry.outcome() instanceof Outcome.ChildStarted child) {
      ChildPolicy policy = child.start().onParentClose();
      facts.setCancelledWithParent(
          policy != ChildPolicy.ABANDON && policy != ChildPolicy.TERMINATE);
    } else if (entry.outcome() instanceof Outcome.TimerFired fired) {
      facts.setLastAttempt(fired.action() == StepAction.STEP_ACTION_FAIL);
    } else if (entry.outcome() instanceof Outcome.Forked) {
      facts.setNeedsJoin(!info.cooperative());
    } else if (entry.outcome() instanceof Outcome.EffectDone effect
        && !(effect.result() instanceof Result.Value)) {
      var type = types.find(info.type(), info.version());
      facts.setLastAttempt(effect.handling() != null && !effect.handling().allowsRetry());
      facts.setRejected(
          effect.failureKind() == FailedCall.Kind.KIND_REJECTED
              && entry.tag().notes().getInheritedKey().isEmpty());
      if (effect.result() instanceof Result.Failure failure) {
        setTimedOut(facts, failure);
      }
      facts.setUnmarkedSagas(
          !info.has(RecordedRule.COMPENSATION_MARKS)
              && (type == null || CodeAnalysis.of(type).mayCompensate()));
    }
    RestartFacts built = facts.build();
    return built.getSerializedSize() == 0 ? null : built;
  }

  /**
   * A wrapper may name the timeout only in its message or its stack frames. If a message is
   * encrypted, the fact is left to the client.
   */
  private static void setTimedOut(RestartFacts.Builder facts, Result.Failure failure) {
    List<Result.Failure> chain = failure.withCauses().toList();
    boolean timedOut =
        chain.stream()
            .flatMap(each ->
                Stream.concat(
                    Stream.of(each.type(), each.message()), each.origin().lines().stream()))
            .anyMatch(part -> part.contains(HistoryFacts.TIMEOUT));
    if (timedOut || chain.stream().noneMatch(each -> Envelopes.isEmbeddedIn(each.message()))) {
      facts.setTimedOut(timedOut);
    }
  }

  private static RestartFacts.Result resultOf(Outcome outcome) {
    return switch (outcome) {
      case Outcome.EffectDone effect -> resultOf(effect.result());
      case Outcome.ChildEnded child -> resultOf(child.result());
      case Outcome.BranchEnded branch -> resultOf(branch.result());
      case Outcome.Answered update -> resultOf(update.result());
      default -> RestartFacts.Result.RESULT_UNSPECIFIED;
    };
  }

  private static RestartFacts.Result resultOf(Result result) {
    return switch (result) {
      case Result.Value _ -> RestartFacts.Result.RESULT_VALUE;
      case Result.Failure _ -> RestartFacts.Result.RESULT_FAILURE;
      case Result.Unknown _ -> RestartFacts.Result.RESULT_UNKNOWN;
    };
  }

  private static BranchPath branchOf(
      RunInfo info, StateReader.JournalPage.BranchEntry branchEntry) {
    return info.cooperative() ? branchEntry.entry().tag().branch() : branchEntry.branch();
  }

  /**
   * Returns the idempotency key of a side effect; empty if the run that executed the effect is
   * unknown.
   */
  private String idempotencyKey(RunInfo info, StateReader.JournalPage.BranchEntry branchEntry) {
    // The key of a first attempt is also the operation key, which the operator looks for.
    String inherited = branchEntry.entry().tag().notes().getInheritedKey();
    if (!inherited.isEmpty()
        && branchEntry.entry().outcome() instanceof Outcome.EffectDone effect
        && effect.attempt() == 1) {
      return inherited;
    }
    RunInfo executingRun = info;
    boolean copiedByRestart = branchEntry.entry().author().incarnation() == 0;
    if (copiedByRestart && branchEntry.entry().timeMs() >= info.startedMs()) {
      // The run was restarted in an older format, which does not record the entry's original time.
      return "";
    }
    // An entry that a restart copied keeps the key of the run that executed it.
    while (copiedByRestart
        && executingRun != null
        && branchEntry.entry().timeMs() < executingRun.startedMs()) {
      executingRun = reader.lineages().restartSource(executingRun);
    }
    Runs localRuns = runs.get();
    long keyPosition = branchEntry.entry().tag().keyPosition();
    return executingRun == null || localRuns == null
        ? ""
        : localRuns.operationKey(
            executingRun,
            branchOf(info, branchEntry),
            keyPosition == 0 ? branchEntry.entry().position() : keyPosition);
  }

  /** Formats an outcome's value for display. */
  private static String displayValue(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Assigned a -> displayValue(a.result());
      case Outcome.EffectDone e -> displayValue(e.result());
      case Outcome.Computed c -> displayValue(c.result());
      case Outcome.TimerSet t ->
          Instant.ofEpochMilli(Math.min(t.deadlineMs(), MAX_DISPLAY_TIME_MS)).toString();
      case Outcome.TimerFired(var atMs, _, var supplied) when supplied != null ->
          Instant.ofEpochMilli(atMs)
              + " ("
              + (supplied.getBy().isEmpty() ? "an operator" : "operator " + supplied.getBy())
              + " supplied the result of "
              + supplied.getEffect()
              + ")";
      case Outcome.TimerFired t -> Instant.ofEpochMilli(t.atMs()).toString();
      case Outcome.TimeRead t -> Instant.ofEpochMilli(t.timeMs()).toString();
      case Outcome.UuidDrawn u -> u.uuid().toString();
      case Outcome.LimitReached l -> l.message();
      case Outcome.Ended e -> displayValue(e.result());
      case Outcome.Received r ->
          Payloads.text(r.entry().value())
              + (r.decodeError().isEmpty() ? "" : " (ignored: " + r.decodeError() + ")");
      case Outcome.NothingReceived _, Outcome.EffectIntent _ -> "";
      case Outcome.Answered a -> displayValue(a.result());
      case Outcome.Cancelled c -> c.reason();
      case Outcome.Forked f -> f.children() + " branches";
      case Outcome.Joined j -> j.decidedBy() < 0 ? "all" : "branch " + j.decidedBy();
      case Outcome.BranchEnded b -> displayValue(b.result());
      case Outcome.ChildStarted c -> Payloads.text(c.start().input());
      case Outcome.ChildEnded c -> displayValue(c.result());
      case Outcome.MessageSent m ->
          m.refusal() != null
              ? displayValue(m.refusal())
              : (m.isCancel() ? "" : m.signal() + " ") + Payloads.text(m.value());
      case Outcome.VersionMarked v -> String.valueOf(v.version());
    };
  }

  private static String displayValue(Result result) {
    return switch (result) {
      // Quote the reference: older clients treat an outcome that is not JSON as a failure, and
      // would restart a run there.
      case Result.Value v when ValueReference.is(v.json()) -> "\"" + Payloads.text(v.json()) + "\"";
      case Result.Value v -> Payloads.text(v.json());
      case Result.Failure f -> f.trace();
      case Result.Unknown u -> "unknown";
    };
  }

  /**
   * Executes a query and returns its result as JSON; null if this node has no run with this
   * workflow ID.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the query does not exist or fails
   */
  public byte @Nullable [] query(String id, String name, byte[] argumentJson) {
    return queries.execute(id, name, argumentJson);
  }

  /**
   * Whether this is a standby, or the run's type is limited to certain nodes and is not registered
   * on this one.
   */
  public boolean lacksCode(String id) {
    RunInfo info = capabilities.hasTypeSlots() ? reader.info(id) : null;
    return capabilities.isStandby()
        || info != null
            && info.ownerSlot() != info.slot()
            && types.find(info.type(), info.version()) == null;
  }

  /** Returns the type of a workflow's latest run; empty if there is none. */
  public String workflowType(String id) {
    RunInfo info = reader.info(id);
    return info == null ? "" : info.type();
  }

  /** Returns the state of this node's replica of a run, including the reason if it is blocked. */
  public RunReplica replica(String id) {
    Runs runManager = boundRuns();
    RunInfo info = reader.info(id);
    if (info == null) {
      return new RunReplica(config.node(), RunReplica.State.UNKNOWN, null, List.of(), 0);
    }
    RunHead head = reader.head(info);
    long position = head.main().next() - 1;
    RunReplica.State state = runManager.state(info.run());
    if (state != null) {
      RunProblem problem = runManager.problem(info.run());
      long reachedPosition =
          problem != null && problem.kind() == RunProblem.Kind.DIVERGED && problem.position() > 0
              ? problem.position() - 1
              : position;
      return new RunReplica(config.node(), state, problem, List.of(), reachedPosition);
    }
    return new RunReplica(
        config.node(),
        head.status().ended()
            ? RunReplica.State.ENDED
            : capabilities.isStandby() || runManager.hold().covers(id)
                ? RunReplica.State.COLD
                : RunReplica.State.ASLEEP,
        null,
        List.of(),
        position);
  }

  /**
   * Whether this node's replica of a run is still replaying the journal, so that its state is not
   * final yet.
   */
  public boolean isReplaying(String id) {
    RunInfo info = reader.info(id);
    return info != null && boundRuns().isReplaying(info.run());
  }

  /** Like {@link #replica}, but includes the run's threads if the run is active on this node. */
  public RunReplica replicaWithThreads(String id) {
    RunReplica replica = replica(id);
    RunInfo info = reader.info(id);
    return info == null
        ? replica
        : new RunReplica(
            config.node(),
            replica.state(),
            replica.problem(),
            boundRuns().threads(info.run(), RunDescription.MAX_ACTIVITIES),
            replica.position());
  }

  /**
   * Applies an operator's decision about a replica that is blocked on this node.
   *
   * @param rebuild true to rebuild the replica from the journal; false to stop following the run
   *     until this node is active for it
   * @return the state of the replica afterwards
   */
  public RunReplica resolveBlocked(String id, boolean rebuild) {
    RunInfo info = reader.info(id);
    if (info != null) {
      boundRuns().resolveBlocked(info.run(), rebuild);
    }
    return replica(id);
  }

  /**
   * Returns this node's announcement: its format and its registered types, sorted by name and
   * version.
   */
  public List<TypeVersion> announcedTypes() {
    return Stream.of(
            Stream.of(Announcement.formatEntry(config.format())),
            capabilities.announced(config.sharing()),
            deployments().announcement().stream(),
            types.traitAnnouncements(),
            deployments().schemas().announcement().stream(),
            capabilities.exporterAnnouncements(),
            types.all().stream())
        .flatMap(Function.identity())
        .toList();
  }

  /**
   * Whether this node's announcement has been applied. Its build alone does not show that, because
   * an upgrade changes the rules of new runs even if the code is the same.
   */
  public boolean isAnnounced() {
    List<TypeVersion> traits = types.traitAnnouncements().toList();
    return deployments().isAnnounced()
        && nodes().stream()
            .anyMatch(
                node -> node.name().equals(config.node()) && node.types().containsAll(traits));
  }

  /** Returns the members' builds and the completed rollouts. */
  public Deployments deployments() {
    return capabilities.deployments();
  }

  /** Returns the group's {@link Format}, as applied on this node. */
  public int format() {
    return capabilities.format();
  }

  /** Returns the types that each node has announced, by node ID. */
  public List<NodeTypes> nodes() {
    return capabilities.nodes();
  }

  /** Returns the schedule with this ID; null if there is none. */
  public @Nullable Schedule schedule(String id) {
    return reader.schedule(id);
  }

  /** Returns all schedules, sorted by ID. */
  public List<Schedule> schedules() {
    return reader.schedules();
  }

  /** Returns all queues, sorted by name. */
  public List<QueueDescription> queues() {
    return reader.queues(clock.nowMs());
  }

  private Runs boundRuns() {
    Runs runManager = runs.get();
    if (runManager == null) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "node " + config.node() + " is not running yet; try again");
    }
    return runManager;
  }
}
