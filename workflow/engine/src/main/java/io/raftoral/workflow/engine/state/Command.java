package io.raftoral.workflow.engine.state;

import com.google.protobuf.ByteString;
import io.raftoral.proto.Roster;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.engine.state.Outcome.Author;
import io.raftoral.workflow.engine.state.Outcome.InboxEntry;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Schedule;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the log replicates. */
public sealed interface Command {
  /** In place of a run's number: whichever its id stands for. */
  long ANY_RUN = 0;

  /** The proposer's wall clock. */
  long timeMs();

  /**
   * Creates the run of an id, unless there is one.
   *
   * @param delayMs how long it waits before its code begins; 0 in groups of older formats than the third
   */
  record Start(
      long timeMs,
      String workflowId,
      String type,
      int version,
      byte[] input,
      long timeoutMs,
      Map<String, String> headers,
      long delayMs)
      implements Command {
    /** A run that begins at once. */
    public Start(
        long timeMs, String workflowId, String type, int version, byte[] input, long timeoutMs, Map<String, String> headers) {
      this(timeMs, workflowId, type, version, input, timeoutMs, headers, 0);
    }

    /** A run without headers that may take as long as it does. */
    public Start(long timeMs, String workflowId, String type, int version, byte[] input) {
      this(timeMs, workflowId, type, version, input, RunInfo.Origin.NO_DEADLINE, Map.of());
    }
  }

  /**
   * Creates the run of an id, also where one has ended that gives way to it, and hands it a signal.
   *
   * @param requestId applied once
   * @param signal its name; empty for none
   * @param value JSON; must not be changed
   * @param strict as of a {@link Signal}
   * @param queue where the run waits for its turn; null if it begins at once, as in all groups of older formats than the third
   */
  record StartAgain(
      Start start, String requestId, IdReuse reuse, String signal, byte[] value, boolean strict, @Nullable QueueEntry queue)
      implements Command {
    /** With a signal whose fields nobody checks, for a run that begins at once. */
    public StartAgain(Start start, String requestId, IdReuse reuse, String signal, byte[] value) {
      this(start, requestId, reuse, signal, value, false, null);
    }

    @Override
    public long timeMs() {
      return start.timeMs();
    }
  }

  /**
   * Hands a value to the run that an id stands for.
   *
   * @param requestId applied once
   * @param value JSON; must not be changed
   * @param update whether a client waits for what the run makes of it
   * @param run the one that is meant: nothing happens if a restart or a new start has taken its place; {@link #ANY_RUN} for any
   * @param strict whether the run ignores a value that has a field which its type does not have
   * @param by who asks; empty if that is not to be kept
   */
  record Signal(
      long timeMs,
      String workflowId,
      String requestId,
      String name,
      byte[] value,
      boolean update,
      long run,
      boolean strict,
      String by)
      implements Command {
    /** For whichever run the id stands for. */
    public Signal(long timeMs, String workflowId, String requestId, String name, byte[] value, boolean update) {
      this(timeMs, workflowId, requestId, name, value, update, ANY_RUN, false, "");
    }
  }

  /**
   * Asks a run to end, or ends it.
   *
   * @param run the one that is meant, as for a {@link Signal}
   */
  record Cancel(long timeMs, String workflowId, String requestId, String reason, boolean terminate, long run, String by)
      implements Command {
    /** Of whichever run the id stands for. */
    public Cancel(long timeMs, String workflowId, String requestId, String reason, boolean terminate) {
      this(timeMs, workflowId, requestId, reason, terminate, ANY_RUN, "");
    }
  }

  /**
   * Ends a run whose time is over, or asks it to end if it has something to {@code undo}.
   *
   * @param epoch on whose behalf that was found out, as {@link Author#epoch}: another owner's threads may have begun something that has to
   *     be undone. 0 in groups of older formats
   */
  record Expire(long timeMs, long run, int slot, boolean undo, long epoch) implements Command {}

  /**
   * Hands slots of workflow ids to other processes.
   *
   * @param from the version of the table that this was made from: a slot that has changed since stays as it is
   * @param types that get slots of their own, if they have none
   * @param marked replaces {@link OwnerTable#marked}; null leaves it as it is. Needs format 4
   */
  record AssignSlots(long timeMs, long from, List<AssignSlots.Part> parts, List<TypeVersion> types, @Nullable BitSet marked)
      implements Command {
    /** Hands slots to other processes, and gives types slots of their own. */
    public AssignSlots(long timeMs, long from, List<AssignSlots.Part> parts, List<TypeVersion> types) {
      this(timeMs, from, parts, types, null);
    }

    /** Returns a command that only replaces the marked slots. */
    public static AssignSlots marking(long timeMs, BitSet marked) {
      return new AssignSlots(timeMs, 0, List.of(), List.of(), marked);
    }

    /** Hands slots to other processes. */
    public AssignSlots(long timeMs, long from, List<AssignSlots.Part> parts) {
      this(timeMs, from, parts, List.of());
    }

    /**
     * What one process gets.
     *
     * @param slots not to be changed; all if it is empty
     */
    public record Part(BitSet slots, Holder to) {}
  }

  /**
   * Outcomes of consecutive positions.
   *
   * @param base the last position that the thread read from the applied journal
   * @param first position of the first outcome
   * @param outcomes encoded, at least one
   */
  record Checkpoint(
      long timeMs, long run, int slot, BranchPath branch, Author author, long base, long first, List<ByteString> outcomes)
      implements Command {}

  /**
   * Every thread of a run waits for long: no node needs one until something is applied to the run, or it is woken.
   *
   * @param term of the activation that has seen it wait
   * @param revision of the run when it did: if something was applied to it since, the run does not sleep
   * @param wakeMs when it is to be woken, {@link RunHead#NEVER} if it waits for no time
   * @param activities what its branches wait for, some of them if there are many; none in a group of the first format
   * @param holder the process that has seen it wait
   * @param places for which its effects wait, as that process has numbered them: the run does not sleep unless all are still to come
   */
  record Rest(
      long timeMs, long run, int slot, long term, long revision, long wakeMs, List<RunActivity> activities, Holder holder, List<Long> places)
      implements Command {
    /** Of a run whose effects wait for no places. */
    public Rest(long timeMs, long run, int slot, long term, long revision, long wakeMs, List<RunActivity> activities) {
      this(timeMs, run, slot, term, revision, wakeMs, activities, Holder.NOBODY, List.of());
    }
}

  /**
   * Runs that are over are removed with all that belongs to them; their ids are free again.
   *
   * @param endedBeforeMs only those that were over before this, on the group's clock
   * @param keepAwaited whether children stay whose parents are open; false in logs of older releases
   * @param runs at most a slice of them, so that applying stays short
   * @param next which ones will probably follow: nodes read them from the disk meanwhile, and not while they apply
   */
  record Forget(long timeMs, long endedBeforeMs, boolean keepAwaited, List<Ref> runs, List<Ref> next)
      implements Command {}

  /** Deletes one finished run, if it still exists and no other run needs it. Needs format 4. */
  record Delete(long timeMs, String workflowId, long run, String requestId) implements Command {}

  /** Replaces the roster, if it still has the revision before that of {@code roster}. */
  record Enroll(long timeMs, Roster roster) implements Command {}

  /** Where a run is. */
  record Ref(long run, int slot) {}

  /** A run that sleeps gets threads again. */
  record Wake(long timeMs, long run, int slot) implements Command {}

  /**
   * Lets a workflow go on from a position of its journal, as a new run of the same id.
   *
   * @param source number of the run before; nothing happens if it is not the newest any more
   * @param version of the type that goes on
   * @param parts what is taken over of its branches, the main one first
   * @param signals what it has received later, or not yet
   * @param sent how many signals the run before had been sent when it was read, {@link #OVER} if it had ended; if that
   *     has changed, nothing happens
   * @param input the input of the run before, re-encrypted; empty to keep it. Needs format 4
   * @param startInput likewise for the first input of the id, if the run before continues another run
   */
  record Restart(
      long timeMs,
      String workflowId,
      long source,
      int version,
      List<Part> parts,
      List<InboxEntry> signals,
      long sent,
      String requestId,
      String by,
      byte[] input,
      byte[] startInput)
      implements Command {
    /** A restart of which is not kept who wanted it. */
    public Restart(
        long timeMs,
        String workflowId,
        long source,
        int version,
        List<Part> parts,
        List<InboxEntry> signals,
        long sent,
        String requestId) {
      this(timeMs, workflowId, source, version, parts, signals, sent, requestId, "", Outcome.Reencrypted.UNCHANGED, Outcome.Reencrypted.UNCHANGED);
    }

    /** The run before had ended: no signals come any more. */
    public static final long OVER = -1;

    /** The first outcomes of a branch, encoded. */
    public record Part(BranchPath branch, List<ByteString> outcomes, List<Long> timesMs) {
      /** Outcomes that count as those of the restart itself. */
      public Part(BranchPath branch, List<ByteString> outcomes) {
        this(branch, outcomes, List.of());
      }
    }
  }

  /**
   * An effect in flight has come so far.
   *
   * @param term in which it runs
   * @param position of the attempt
   * @param first position of its first attempt
   * @param json must not be changed
   */
  record Progress(long timeMs, long run, int slot, BranchPath branch, long term, long position, long first, byte[] json)
      implements Command {}

  /** A node's replica of a run did something else than was recorded: that is kept with the run, whether it is over or not. */
  record Diverged(long timeMs, String workflowId, long run, RunDivergence divergence, String requestId) implements Command {}

  /** A node says what it can run. */
  record Announce(long timeMs, NodeTypes node, String requestId) implements Command {}

  /**
   * What a node has said that it can run.
   *
   * @param node its id in the group
   * @param types sorted by name and version
   */
  record NodeTypes(long node, String name, List<TypeVersion> types) {
    /** Copies the list. */
    public NodeTypes {
      types = List.copyOf(types);
    }

    /** The newest {@link Format} that the node knows. */
    public int format() {
      return types.stream()
          .filter(type -> type.type().equals(Format.TYPE))
          .mapToInt(TypeVersion::version)
          .max()
          .orElse(Format.FIRST);
    }
  }

  /**
   * From here on the log and the state may hold what a {@link Format} has brought. Never lowers it.
   *
   * @param clusterId becomes that of the cluster, unless it has one
   */
  record Raise(long timeMs, int format, String clusterId) implements Command {}

  /**
   * Creates a schedule, unless there is one of its id.
   *
   * @param replace whether another one of its id is changed; false in groups of older formats than the third
   * @param seen only if it still has this revision; empty for any, and in groups of older formats than the third
   */
  record CreateSchedule(long timeMs, Schedule schedule, String requestId, boolean replace, String seen) implements Command {
    /** Changes no other schedule. */
    public CreateSchedule(long timeMs, Schedule schedule, String requestId) {
      this(timeMs, schedule, requestId, false, "");
    }
  }

  /**
   * Changes a schedule.
   *
   * @param nextMs of one that is resumed: when it is due, {@link Schedule#NEVER} if never
   * @param timesMs for which runs are to be started
   * @param version of the type that is started; 0 changes nothing
   * @param seen only if it still has this revision; empty for any, and in groups of older formats than the third
   */
  record ChangeSchedule(
      long timeMs, String id, String requestId, ScheduleAction action, long nextMs, List<Long> timesMs, int version, String seen)
      implements Command {}

  /** What happens to a schedule. */
  enum ScheduleAction {
    PAUSE,
    RESUME,
    DELETE,
    BACKFILL
  }

  /**
   * A schedule's time has come.
   *
   * @param nextMs for which time it waits next, {@link Schedule#NEVER} if for none
   * @param passedMs the last time before that: {@code dueMs}, unless more were missed for too long
   * @param leftOut how many were
   */
  record ScheduleDue(long timeMs, String id, long dueMs, long nextMs, int version, long passedMs, long leftOut)
      implements Command {
    /** Of a schedule that has missed nothing more. */
    public ScheduleDue(long timeMs, String id, long dueMs, long nextMs, int version) {
      this(timeMs, id, dueMs, nextMs, version, dueMs, 0);
    }
  }

  /** By the present rules of its zone, a schedule that waits for {@code dueMs} is to wait for another time. */
  record RetimeSchedule(long timeMs, String id, long dueMs, long nextMs) implements Command {}

  /** Creates a queue, or gives it other limits. */
  record PutQueue(long timeMs, Request.PutQueue wanted) implements Command {}

  /** Changes a queue. */
  record ChangeQueue(long timeMs, Request.ChangeQueue wanted) implements Command {}

  /** Time has passed, and these queues may let runs begin. */
  record QueueDue(long timeMs, List<String> names) implements Command {}

  /**
   * A process wants a place of a queue for a side effect that it is about to run.
   *
   * @param number counts what the process has asked for
   * @param returned places that it {@linkplain ReturnPlace gives back} first
   */
  record AskPlace(long timeMs, Holder holder, long number, QueueEntry entry, Ref run, String effect, List<Long> returned) implements Command {}

  /** The bodies of effects have returned, or will not run. */
  record ReturnPlace(long timeMs, Holder holder, List<Long> numbers) implements Command {}

  /**
   * A process has passed a place that was lent to it from one of its effects to another, and this one has had it last. The same for a
   * question that is not answered yet.
   *
   * @param passes how often that was done since the place was given
   */
  record PassPlace(long timeMs, Holder holder, long number, Ref run, String effect, long passes) implements Command {}

  /** A process that has places is there. */
  record KeepPlaces(long timeMs, Holder holder) implements Command {}

  /** Processes have said nothing for too long to keep their places. */
  record LosePlaces(long timeMs, List<Holder> holders) implements Command {}

  /** An at-most-once effect is about to run. */
  record Intent(long timeMs, long run, int slot, BranchPath branch, Author author, long base, long position) implements Command {}
}
