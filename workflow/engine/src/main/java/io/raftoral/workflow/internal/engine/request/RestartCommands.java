package io.raftoral.workflow.internal.engine.request;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.RestartKeys;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.replica.Reencryption;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Reencrypted;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.RestartWarnings;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;

/**
 * Builds the log commands that restart a workflow from a journal position. May be called on any
 * thread; reads the store.
 */
final class RestartCommands {
  private static final int MAX_BYTES = Request.Restart.MAX_COPIED_BYTES;
  private static final int PAGE_SIZE = 1_000;

  private final Commands commands;
  private final StateReader reader;
  private final GroupClock clock;
  private final Envelopes envelopes;

  RestartCommands(Commands commands, StateReader reader, GroupClock clock, Envelopes envelopes) {
    this.commands = commands;
    this.reader = reader;
    this.clock = clock;
    this.envelopes = envelopes;
  }

  /**
   * A signal's place in the new inbox. Every run numbers its inbox from 1, so the signals that the
   * source itself copied from earlier runs come first, in the order of their journal positions.
   */
  private record SignalOrder(long copiedAt, long sequence) {
    static final long NOT_COPIED = Long.MAX_VALUE;
    static final Comparator<SignalOrder> OLDEST_FIRST =
        Comparator.comparingLong(SignalOrder::copiedAt).thenComparingLong(SignalOrder::sequence);
  }

  /** The journal entries and signals that the new run inherits. */
  private static final class JournalCopy {
    private final TreeMap<BranchPath, List<ByteString>> outcomes = new TreeMap<>();
    private final TreeMap<BranchPath, List<Long>> timesMs = new TreeMap<>();

    /** The signals that are pending, or were received after the restart position. */
    private final TreeMap<SignalOrder, InboxEntry> signals =
        new TreeMap<>(SignalOrder.OLDEST_FIRST);

    /** The value of {@link #forkedAt} while no fork is open. */
    private static final long JOINED = 0;

    /** The position of the main branch's last fork, if its branches have not been joined yet. */
    private long forkedAt = JOINED;

    private final Reencryption reencryption;
    private long bytes;

    /** The successful steps of the whole source journal, including those that are not copied. */
    private long steps;

    JournalCopy(Reencryption reencryption) {
      this.reencryption = reencryption;
    }

    void trackFork(BranchPath branch, long position, Outcome outcome) {
      if (branch.equals(BranchPath.MAIN)
          && (outcome instanceof Outcome.Forked || outcome instanceof Outcome.Joined)) {
        forkedAt = outcome instanceof Outcome.Forked ? position : JOINED;
      }
    }

    void add(RunInfo source, BranchPath branch, JournalEntry entry, boolean isLast) {
      EntryNotes.Builder notes = entry.tag().notes().toBuilder().clearBlocks();
      if (isLast) {
        // What follows is decided by the new run, whose handlers may have more steps.
        notes.clearEndedHandlers().clearMessagesFirst();
      }
      ByteString encoded =
          ByteString.copyFrom(
              OutcomeCodec.encode(
                  reencryption.outcome(entry.outcome()), entry.tag().withNotes(notes.build())));
      timesMs.computeIfAbsent(branch, any -> new ArrayList<>()).add(entry.timeMs());
      outcomes.computeIfAbsent(branch, any -> new ArrayList<>()).add(encoded);
      addBytes(source, encoded.size());
    }

    void add(RunInfo source, long copiedAt, InboxEntry stored) {
      InboxEntry signal = reencryption.signal(stored);
      if (signals.putIfAbsent(new SignalOrder(copiedAt, signal.sequence()), signal) == null) {
        addBytes(source, signal.value().length);
      }
    }

    /**
     * Returns the re-encrypted input if the command has space for it; otherwise the new run keeps
     * the stored one.
     */
    byte[] replacementOfInput(byte[] stored) {
      byte[] replacement = reencryption.replacementOfInput(stored);
      if (bytes + replacement.length > MAX_BYTES) {
        return Reencrypted.UNCHANGED;
      }
      bytes += replacement.length;
      return replacement;
    }

    /** Gives a repeated step its whole total timeout again, if the start of that was copied. */
    void restartTimeout(long position, long nowMs) {
      List<ByteString> main = outcomes.getOrDefault(BranchPath.MAIN, List.of());
      int index = (int) position - 1;
      if (index >= 0
          && index < main.size()
          && OutcomeCodec.decode(main.get(index)) instanceof Outcome.TimeRead) {
        main.set(
            index,
            ByteString.copyFrom(
                OutcomeCodec.encode(
                    new Outcome.TimeRead(nowMs), OutcomeCodec.decodeTag(main.get(index)))));
      }
    }

    private void addBytes(RunInfo source, int more) {
      bytes += more;
      if (bytes > MAX_BYTES) {
        throw new LimitExceededException(
            "the journal of workflow \""
                + source.workflowId()
                + "\" up to that position, plus the signals after it, exceeds the copy limit of "
                + MAX_BYTES
                + " bytes; restart from an earlier position only if all later steps may run again");
      }
    }

    /** Returns the copied outcomes of each branch. */
    List<Command.Restart.BranchPrefix> parts() {
      List<Command.Restart.BranchPrefix> parts = new ArrayList<>();
      outcomes.forEach((branch, list) ->
          parts.add(
              new Command.Restart.BranchPrefix(
                  branch, list, timesMs.getOrDefault(branch, List.of()))));
      return parts;
    }
  }

  /** Restarts a failed run so that its failed steps keep their operation keys. */
  Command retry(Request.DecideStep request, Runs runs) {
    checkParent(request);
    return restart(
        new Request.Restart(
            request.workflowId(),
            request.position(),
            0,
            request.requestId(),
            request.run(),
            request.by(),
            false),
        runs,
        (keys, head) ->
            keys.sameKeys(request.step(), request.confirmed(), head, runs, clock.nowMs()));
  }

  /** Repeats a check of the client, which may be older, or may have read the parent too early. */
  private void checkParent(Request.DecideStep request) {
    RunInfo child = reader.info(request.workflowId());
    RunInfo parent = child == null ? null : reader.lineages().currentParent(child);
    if (child == null
        || parent == null
        || reader.status(parent).ended()
        || reader.request(child, request.requestId()).known()) {
      return;
    }
    byte[] cursor = {};
    do {
      StateReader.JournalPage page = reader.journalPage(parent, cursor, PAGE_SIZE);
      for (StateReader.JournalPage.BranchEntry each : page.entries()) {
        if (each.entry().outcome() instanceof Outcome.ChildEnded ended
            && ended.name().equals(child.workflowId())) {
          throw RequestErrors.badRequest(
              RestartWarnings.notRetried(
                  child.workflowId(),
                  "its parent \""
                      + parent.workflowId()
                      + "\" has received the failure and is still open; for advice, try again with"
                      + " a client of release 0.9.0 or later"));
        }
      }
      cursor = page.next();
    } while (cursor.length > 0);
  }

  Command restart(Request.Restart request, Runs runs) {
    return restart(request, runs, (keys, head) -> keys.newKeys(head, runs));
  }

  private Command restart(
      Request.Restart request,
      Runs runs,
      BiFunction<KeyInheritance, RunHead, RestartKeys> chooseKeys) {
    try {
      return command(request, runs, chooseKeys);
    } catch (PayloadException codecOutage) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          request.shown() + " was rejected: " + codecOutage.getMessage());
    }
  }

  private Command command(
      Request.Restart request,
      Runs runs,
      BiFunction<KeyInheritance, RunHead, RestartKeys> chooseKeys) {
    String id = request.workflowId();
    long position = request.position();
    RunInfo source = reader.info(id);
    if (source == null) {
      throw RequestErrors.unknownWorkflow(id);
    }
    if (reader.request(source, request.requestId()).known()) {
      // The applier only classifies a duplicate. Without a source, this command can restart
      // nothing.
      return new Command.Restart(
          clock.nowMs(),
          id,
          RunInfo.Origin.NO_RUN,
          source.version(),
          List.of(),
          List.of(),
          Command.Restart.SOURCE_ENDED,
          request.requestId());
    }
    int version =
        commands
            .requireStartableType(
                source.type(), request.version() == 0 ? source.version() : request.version())
            .version();
    checkRun(source, request);
    checkPosition(source, position);
    checkQueue(source);
    if (DeferredWork.awaitsInbox(reader, source) || DeferredWork.isEditingInbox(reader)) {
      // The applier cannot notice the missing signals if their transfer finishes first.
      throw new RefusedException(
          RefusedException.Code.OVERLOADED,
          request.shown()
              + " was rejected: pending signals are still being moved; try again shortly");
    }
    // Read the count before the signals, so that any signal that is missing from the command
    // changes it.
    RunHead head = reader.head(source);
    long signalCount =
        head.status().ended() ? Command.Restart.SOURCE_ENDED : head.requests().signals();
    // Read before the journal, which the effect enters when it ends.
    boolean hasEffectInFlight =
        !head.status().ended()
            && runs.activities(source.run(), Integer.MAX_VALUE).stream()
                .anyMatch(activity -> activity.kind().equals("effect"));
    JournalCopy copy = copyJournal(source, position, request.dropsSignals());
    if (request.expectedSteps() != Request.Restart.ANY_STEPS
        && (hasEffectInFlight || copy.steps != request.expectedSteps())) {
      throw RequestErrors.badRequest(
          "workflow \""
              + id
              + "\" was not restarted: it has just taken a step, which would run again; check its history and try again");
    }
    if (!source.cooperative()
        && copy.forkedAt != JournalCopy.JOINED
        && !isHeldAt(source, head, position)) {
      // The join would select its deciding branch again, among branches whose outcomes depend on
      // the old decision.
      throw RequestErrors.badRequest(
          "at position "
              + position
              + " of workflow \""
              + id
              + "\" there are unjoined branches that position "
              + copy.forkedAt
              + " forked: restart from position "
              + (copy.forkedAt - 1)
              + ", or from a position after their join");
    }

    KeyInheritance inheritance = new KeyInheritance(reader, source, position);
    RestartKeys keys = chooseKeys.apply(inheritance, head);
    keys.getInheritedList().forEach(key -> copy.addBytes(source, key.getSerializedSize()));
    // A retry renews every total timeout, and a restart only those that have expired.
    long endMs = keys.getInheritedCount() > 0 ? Long.MAX_VALUE : clock.nowMs();
    inheritance.timeoutStarts(endMs).forEach(start -> copy.restartTimeout(start, clock.nowMs()));
    byte[] input = copy.replacementOfInput(source.input());
    byte[] startInput =
        source.origin().startInput() != null
            ? copy.replacementOfInput(source.startInput())
            : Reencrypted.UNCHANGED;
    return new Command.Restart(
        clock.nowMs(),
        id,
        source.run(),
        version,
        copy.parts(),
        List.copyOf(copy.signals.values()),
        signalCount,
        request.requestId(),
        Commands.storedRequester(request.by()),
        input,
        startInput,
        keys);
  }

  /**
   * Whether the position is the end of an open run that cannot advance. Its copy then drops no
   * decision, and its branches continue as they would after a failover.
   */
  private boolean isHeldAt(RunInfo source, RunHead head, long position) {
    return !head.status().ended()
        && position == head.main().next() - 1
        && reader.isHeld(reader.recovery(), source.workflowId());
  }

  /**
   * Checks that the request targets the source run. The command names its source, so it has no
   * effect if another run replaces the source before the command is applied.
   */
  private void checkRun(RunInfo source, Request.Restart request) {
    if (request.run() == Request.Command.ANY_RUN || request.run() == source.run()) {
      return;
    }
    if (!reader.isContinuationOf(source, request.run())) {
      throw RequestErrors.runReplaced(source.workflowId());
    }
    if (request.position() > 0) {
      throw RequestErrors.badRequest(
          "workflow \""
              + source.workflowId()
              + "\" has continued as run "
              + source.run()
              + ", and position "
              + request.position()
              + " belongs to run "
              + request.run()
              + ": reload its history");
    }
  }

  /**
   * Checks that the queue of a finished run still exists, since the run needs a new permit.
   * Restarting it without its queue would silently bypass the queue's limits.
   */
  private void checkQueue(RunInfo source) {
    RunInfo.Queued queued = source.origin().queued();
    if (queued != null
        && reader.status(source).ended()
        && !reader.hasQueue(queued.entry().queue())) {
      throw RequestErrors.badRequest(
          "workflow \""
              + source.workflowId()
              + "\" was not restarted: there is no queue \""
              + queued.entry().queue()
              + "\" any more; create it with raftoral queue put, or start a new run");
    }
  }

  private void checkPosition(RunInfo source, long position) {
    RunHead head = reader.head(source);
    long last = head.main().next() - (head.status().ended() ? 2 : 1);
    if (position < 0 || position > last) {
      throw RequestErrors.badRequest(
          "workflow \""
              + source.workflowId()
              + "\" can be restarted from position 0 to "
              + last
              + " of its main branch, not "
              + position
              + ": raftoral workflow history shows the positions");
    }
  }

  private static boolean isSuccessfulStep(Outcome outcome) {
    return outcome instanceof Outcome.EffectDone effect
        ? effect.result() instanceof Result.Value
        : outcome instanceof Outcome.ChildStarted || outcome instanceof Outcome.MessageSent;
  }

  private JournalCopy copyJournal(RunInfo source, long position, boolean dropsSignals) {
    JournalCopy copy = new JournalCopy(new Reencryption(envelopes));
    // Read the inbox first: a signal that the run receives meanwhile moves into the journal.
    var _ =
        reader.findSignal(
            source,
            1,
            reader.head(source).requests().signals(),
            pending -> {
              copy.add(source, SignalOrder.NOT_COPIED, pending);
              return false;
            });
    // These updates are kept even if signals are dropped, because their callers are still waiting.
    Map<String, Runnable> unanswered = new TreeMap<>();
    copy.outcomes.put(BranchPath.MAIN, new ArrayList<>());
    byte[] cursor = {};
    do {
      StateReader.JournalPage page = reader.journalPage(source, cursor, PAGE_SIZE);
      for (StateReader.JournalPage.BranchEntry branchEntry : page.entries()) {
        BranchPath branch = branchEntry.branch();
        copy.steps += isSuccessfulStep(branchEntry.entry().outcome()) ? 1 : 0;
        long mainPosition =
            branch.path().isEmpty()
                ? branchEntry.entry().position()
                : branch.path().getFirst().position();
        if (mainPosition <= position) {
          copy.trackFork(branch, mainPosition, branchEntry.entry().outcome());
          copy.add(
              source,
              branch,
              branchEntry.entry(),
              branch.path().isEmpty() && mainPosition == position);
        } else if (branchEntry.entry().outcome() instanceof Outcome.Received received) {
          long copiedAt =
              branchEntry.entry().author().incarnation() == 0
                  ? mainPosition
                  : SignalOrder.NOT_COPIED;
          Runnable redeliver = () -> copy.add(source, copiedAt, received.entry());
          if (!dropsSignals) {
            redeliver.run();
          } else if (received.entry().update()) {
            unanswered.put(received.entry().requestId(), redeliver);
          }
        } else if (branchEntry.entry().outcome() instanceof Outcome.Answered answered) {
          unanswered.remove(answered.requestId());
        }
      }
      cursor = page.next();
    } while (cursor.length > 0);
    unanswered.values().forEach(Runnable::run);
    return copy;
  }
}
