package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.Change;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.bytecode.DeclaredNames;
import io.raftoral.workflow.internal.bytecode.PayloadScanner;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.SchemaChanges;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.request.RequestErrors;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the assignments of a variable from the journals of a chain of runs. It executes no workflow
 * code and wakes no run. Thread-safe; entries may be applied between any two of its reads.
 */
public final class VariableChanges {
  /** A page ends at this size, which includes its values in the payload store. */
  private static final int PAGE_BYTES = 256 << 10;

  private static final int MAX_SCANNED_ENTRIES = 16;

  private final StateReader reader;
  private final WorkflowTypes types;
  private final ClusterCapabilities capabilities;
  private final Envelopes envelopes;
  private final Supplier<String> cluster;

  /** Creates the reader. {@code cluster} identifies the cluster, and changes with a restore. */
  public VariableChanges(
      StateReader reader,
      WorkflowTypes types,
      ClusterCapabilities capabilities,
      Envelopes envelopes,
      Supplier<String> cluster) {
    this.reader = reader;
    this.types = types;
    this.capabilities = capabilities;
    this.envelopes = envelopes;
    this.cluster = cluster;
  }

  /** Returns the next page, the run's failure or a refusal. Call this after a read barrier. */
  public Answer read(Request.AwaitChanges request) {
    try {
      return readRun(request);
    } catch (RefusedException refusal) {
      return Answer.Refused.of(refusal);
    }
  }

  private Answer readRun(Request.AwaitChanges request) {
    String id = request.workflowId();
    RunInfo.checkId(id);
    boolean latest = request.cursor().equals(Change.LATEST);
    WatchCursor given = WatchCursor.parse(scope(request), request.cursor());
    if (!latest && !request.cursor().isEmpty() && given == null) {
      throw foreignCursor(request);
    }
    long run = given != null ? given.run() : latest ? Request.AwaitEnd.ANY : request.run();
    RunInfo info = run == Request.AwaitEnd.ANY ? reader.info(id) : reader.info(id, run);
    if (info == null) {
      return run == Request.AwaitEnd.ANY ? Answer.unknown(id) : deleted(id);
    }
    if (!info.cooperative()) {
      throw RequestErrors.badRequest(
          "workflow \""
              + id
              + "\" cannot be watched, because its stored run uses the THREADS scheduler: query it instead");
    }
    // A deletion between two reads can cause any failure, or look like the end of the values.
    try {
      // Read before the page: a message leaves the inbox when its receipt enters the journal.
      boolean unsettled = latest && mayReactToMessage(info, request.variable());
      Answer page = page(request, info, given);
      if (unsettled && page instanceof Answer.Changes read) {
        page = new Answer.Changes(read.entries(), read.cursor(), read.ended(), true);
      }
      return exists(info) ? page : deleted(id);
    } catch (IllegalStateException | RefusedException failure) {
      if (exists(info)) {
        throw failure;
      }
      return deleted(id);
    }
  }

  /** Whether a message is pending, or may have been received since the last assignment. */
  private boolean mayReactToMessage(RunInfo info, String variable) {
    RunHead head = reader.head(info);
    if (head.status().ended() || head.isAsleep()) {
      return head.status() == RunStatus.CONTINUED_AS_NEW;
    }
    if (head.requests().pending() > 0) {
      return true;
    }
    if (head.requests().signals() == 0) {
      return false;
    }
    long from = Math.max(0, lastAssignment(info, variable)) + 1;
    long end = head.main().next();
    if (from >= end) {
      return false;
    }
    List<JournalEntry> later =
        reader.journal(info, BranchPath.MAIN, from, end, MAX_SCANNED_ENTRIES);
    return later.size() < end - from
        || later.stream().anyMatch(entry -> entry.outcome() instanceof Outcome.Received);
  }

  private Answer page(Request.AwaitChanges request, RunInfo info, @Nullable WatchCursor given) {
    // The status comes first: if the run has ended, no assignment can follow the last one.
    RunStatus status = reader.status(info);
    long last = lastAssignment(info, request.variable());
    WatchCursor at = given == null ? start(request, info, last) : given;
    JournalEntry previous = given == null ? null : entryBefore(info, at.position());
    if (given != null && timeBefore(info, at.position(), previous) != at.timeMs()) {
      throw foreignCursor(request);
    }
    List<Answer.Changes.Entry> entries = new ArrayList<>();
    int limit = Math.clamp(request.limit(), 1, Request.AwaitChanges.MAX_ENTRIES);
    long bytes = 0;
    AssignmentCause cause = new AssignmentCause(previous);
    for (JournalEntry entry :
        reader.journal(info, BranchPath.MAIN, at.position(), last + 1, limit)) {
      if (entry.outcome() instanceof Outcome.Assigned assigned
          && assigned.result() instanceof Result.Value value
          && assigned.variable().equals(request.variable())) {
        byte[] json = assigned.isChange() ? collection(info, assigned, entry) : value.json();
        bytes += ValueReference.sizeOf(json);
        if (bytes > PAGE_BYTES && !entries.isEmpty()) {
          break;
        }
        boolean restarted = at.restarted();
        boolean copied = entry.author().incarnation() == 0;
        at = at.after(entry, true);
        entries.add(
            new Answer.Changes.Entry(json, at.encode(), restarted, copied, cause.isMessage(entry)));
        cause = new AssignmentCause(entry);
      } else {
        at = at.after(entry, false);
        cause.add(entry);
      }
    }
    if (!status.ended() || hasMore(at, last)) {
      return new Answer.Changes(entries, at.encode(), false);
    }
    RunInfo next = reader.isNewest(info) ? null : nextStoredRun(info);
    if (next != null && continues(next, info)) {
      boolean restarted = at.restarted() || next.lineage().isRestart();
      at = new WatchCursor(at.scope(), next.run(), 0, next.startedMs(), restarted);
      return new Answer.Changes(entries, at.encode(), false);
    }
    if (status == RunStatus.COMPLETED || !entries.isEmpty()) {
      return new Answer.Changes(entries, at.encode(), status == RunStatus.COMPLETED);
    }
    return reader.result(info, reader.head(info)) instanceof Result.Failure failure
        ? Answer.Failed.of(status, failure)
        : deleted(info.workflowId());
  }

  /** Returns the whole collection after a change, as a query would send it. */
  private byte[] collection(RunInfo info, Outcome.Assigned change, JournalEntry entry) {
    return Queries.opening(() -> {
      byte[] json = reader.value(info, change, entry.position()).read(envelopes);
      return envelopes.seal(envelopes.forTransfer().offload(info.workflowId(), json));
    });
  }

  private WatchCursor start(Request.AwaitChanges request, RunInfo info, long last) {
    if (last < 0) {
      checkDeclared(info, request.variable());
    }
    long position = request.cursor().isEmpty() ? 0 : Math.max(0, last);
    long timeMs = timeBefore(info, position, entryBefore(info, position));
    return new WatchCursor(scope(request), info.run(), position, timeMs, false);
  }

  /** Refuses a name that a workflow class lacks. Plain workflows declare variables as they run. */
  private void checkDeclared(RunInfo info, String name) {
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    if (type == null || !(type.code() instanceof DeclaredNames declared)) {
      return;
    }
    PayloadScanner.Uses uses = PayloadScanner.uses(type.code());
    Set<String> names = new TreeSet<>(declared.variables().keySet());
    if (!uses.collections().isEmpty()) {
      // Only collections have these types, and their variables need not be named like their fields.
      declared
          .variables()
          .forEach((field, fieldType) -> {
            if (Set.of(List.class, Map.class).contains(TypeRef.of(fieldType).rawClass())) {
              names.remove(field);
            }
          });
    }
    names.addAll(uses.collections());
    names.addAll(uses.variables());
    SchemaChanges builds =
        capabilities.deployments().schemas().changes(info.type(), info.version());
    if (!names.contains(name)
        && !names.contains(PayloadScanner.COMPUTED)
        && !builds.isVariableOfOtherBuild(name)) {
      throw RequestErrors.badRequest(
          "workflow type "
              + info.type()
              + " has no replicated variable \""
              + name
              + "\": annotate the field with @Replicated, or watch one of "
              + names);
    }
  }

  private static boolean hasMore(WatchCursor at, long last) {
    return at.position() <= last;
  }

  /** Unlike {@link StateReader#successor}, also works after the ID's newest run was deleted. */
  private @Nullable RunInfo nextStoredRun(RunInfo info) {
    @Nullable RunInfo[] next = {null};
    reader.scanRuns(
        info.slot(),
        info.run() + 1,
        (later, _) -> {
          next[0] = later.workflowId().equals(info.workflowId()) ? later : null;
          return next[0] == null && later.slot() == info.slot();
        });
    return next[0];
  }

  /** Whether a run directly continues or restarts another. A reused ID has no start input. */
  private static boolean continues(RunInfo next, RunInfo info) {
    return next.lineage().previous() == info.run() && next.origin().startInput() != null;
  }

  private boolean exists(RunInfo info) {
    return reader.info(info.slot(), info.run()) != null;
  }

  /** Returns the position of a variable's last assignment, or -1. */
  private long lastAssignment(RunInfo info, String name) {
    byte[] key = reader.keys.variable(info.slot(), info.run(), name);
    long[] last = {-1};
    reader.forEach(
        new KeyLayout.Range(key, Arrays.copyOf(key, key.length + 1)),
        (_, stored) -> last[0] = RecordCodec.decodeVariable(stored).getLast());
    return last[0];
  }

  private static long timeBefore(RunInfo info, long position, @Nullable JournalEntry previous) {
    return position == 0 ? info.startedMs() : previous == null ? -1 : previous.timeMs();
  }

  private @Nullable JournalEntry entryBefore(RunInfo info, long position) {
    if (position == 0) {
      return null;
    }
    List<JournalEntry> before = reader.journal(info, BranchPath.MAIN, position - 1, position, 1);
    return before.isEmpty() ? null : before.getFirst();
  }

  private String scope(Request.AwaitChanges request) {
    return String.join("\0", cluster.get(), request.workflowId(), request.variable());
  }

  private static RefusedException foreignCursor(Request.AwaitChanges request) {
    return RequestErrors.badRequest(
        "the cursor does not belong to "
            + RequestKind.describe(request)
            + ", or the cluster has since been restored from a backup: start again with an empty cursor");
  }

  private static Answer deleted(String id) {
    return new Answer.Refused(
        Answer.Refusal.UNKNOWN_WORKFLOW,
        "a run of workflow \""
            + id
            + "\" was deleted or has expired, so the watch could miss values: start again with the cursor \"latest\"");
  }
}
