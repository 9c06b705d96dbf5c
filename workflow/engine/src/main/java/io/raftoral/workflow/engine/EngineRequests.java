package io.raftoral.workflow.engine;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.run.ClusterCapabilities;
import io.raftoral.workflow.engine.run.EngineConfig;
import io.raftoral.workflow.engine.run.GroupClock;
import io.raftoral.workflow.engine.run.Proposer;
import io.raftoral.workflow.engine.run.Runs;
import io.raftoral.workflow.engine.run.WorkflowTypes;
import io.raftoral.workflow.engine.state.Applied;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.engine.state.KeyLayout;
import io.raftoral.workflow.engine.state.OwnerTable;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.engine.state.StateReader;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What clients ask of an engine that has to go through the log. Any thread; futures are completed on the apply thread, and
 * whatever hangs on them must be quick.
 */
public final class EngineRequests {
  private final EngineConfig config;
  private final StateReader reader;
  private final Commands commands;
  private final ClusterCapabilities capabilities;
  private final LongAdder refusedStarts = new LongAdder();

  /**
   * What was proposed here and is not applied yet: whichever proposal of a {@link Key} is applied answers everybody who asked for
   * the same. Guarded by this; answers are given without the lock.
   */
  private final Map<Key, List<Proposal>> open = new HashMap<>();

  /** How many of these are starts, and how many are not. */
  private int openStarts;

  private int openOthers;

  private volatile @Nullable Proposer proposer;
  private volatile @Nullable Runs runs;
  private volatile @Nullable Ownership ownership;

  /** Why nothing is taken any more; null as long as the node runs. */
  private volatile @Nullable RaftoralException stopped;

  /** Why no new runs begin, whatever there is to do; null if they may. */
  private volatile @Nullable String heldBack;

  /** Written by the apply thread alone. */
  private volatile long openRuns;

  /** By what a proposal is known. Clients choose request ids, so two workflows may well be sent the same one. */
  private record Key(boolean starts, String workflowId, String requestId) {
    /** All starts of one workflow id are answered together, whatever their request ids. */
    static Key start(String workflowId) {
      return new Key(true, workflowId, "");
    }
  }

  /**
   * A request that was proposed. One that was appended, and is not among what was applied up to its index, is lost for good
   * and may be refused. So is one that was appended in an earlier term than the last applied entry, at whatever index: terms
   * never decrease along a log.
   */
  private final class Proposal implements ProposalListener {
    private static final long NOT_APPENDED = Long.MAX_VALUE;

    private final Key key;
    private final Request.Command request;

    /** What became of it in the log. */
    private final Command command;

    /** The run of the id that there was before, with whose input that of a start was compared. */
    private final @Nullable RunInfo found;

    private final CompletableFuture<Answer> answer = new CompletableFuture<>();
    private long index = NOT_APPENDED;
    private long term = NOT_APPENDED;

    Proposal(Key key, Request.Command request, Command command, @Nullable RunInfo found) {
      this.key = key;
      this.request = request;
      this.command = command;
      this.found = found;
    }

    @Override
    public void appended(long appendedIn, long appendedAt) {
      synchronized (EngineRequests.this) {
        index = appendedAt;
        term = appendedIn;
      }
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      if (!take(key, this::equals).isEmpty()) {
        answer.completeExceptionally(
            reason == ProposalResult.Reason.OVERLOADED
                ? new RefusedException(
                    RefusedException.Code.OVERLOADED,
                    request.shown() + " was not taken: the leader has too much uncommitted; try again later")
                : noLeader(request));
      }
    }

    private boolean isLost(long appliedIndex, long appliedTerm) {
      return index <= appliedIndex || term < appliedTerm;
    }
  }

  EngineRequests(
      EngineConfig config,
      WorkflowTypes types,
      ClusterCapabilities capabilities,
      StateReader reader,
      GroupClock clock) {
    this.config = config;
    this.reader = reader;
    this.capabilities = capabilities;
    commands = new Commands(config, types, capabilities, reader, clock);
  }

  /** From now on, something can be proposed. */
  void bind(Proposer opened, Ownership acting, Runs bound) {
    ownership = acting;
    runs = bound;
    proposer = opened;
  }

  /**
   * Carries out a command, once a request id, however often it is repeated. Completes with the answer when it is applied here.
   * Fails with {@code LimitExceededException}, or with {@code RefusedException}: {@code NO_LEADER} if this node is not active or
   * the proposal was lost, {@code OVERLOADED}, or what is wrong with the request.
   */
  public CompletableFuture<Answer> execute(Request.Command request) {
    try {
      return propose(request);
    } catch (RaftoralException refused) {
      return CompletableFuture.failedFuture(refused);
    }
  }

  private CompletableFuture<Answer> propose(Request.Command request) {
    Proposer to = proposer;
    Runs bound = runs;
    if (to == null || bound == null || stopped != null) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE, "node " + config.node() + " is not running; ask another one");
    }
    boolean forOwner = isForOwner(request);
    if (!(forOwner ? actsFor(request) : to.leads())) {
      throw noLeader(request);
    }
    RunInfo found = commands.found(request);
    Command command = commands.of(request, found, bound);
    if (found != null && command instanceof Command.Start) {
      CompletableFuture<Answer> answer = new CompletableFuture<>();
      started(answer, found, command, found);
      return answer;
    }
    Proposal proposal = admitted(request, command, found);
    if (forOwner) {
      to.proposeAsOwner(command, proposal);
    } else {
      to.propose(command, proposal);
    }
    RaftoralException why = stopped;
    if (why != null) {
      stop(why);
    }
    return proposal.answer;
  }

  private boolean actsFor(Request.Command request) {
    Ownership acting = ownership;
    return acting != null && acting.epoch(ownerSlot(request)) != Ownership.PASSIVE;
  }

  /** Whether a workflow's owner carries out a request, and not the leader, who may lack the type of a schedule. */
  public boolean isForOwner(Request.Command request) {
    return request.isForOwner() && !isForNobody(request) || request instanceof Request.CreateSchedule && ownerSlot(request) >= OwnerTable.SLOTS;
  }

  /** Whether it needs no code, and is for a run whose type no node can run at present. Whoever acts for that next has applied it by then. */
  private boolean isForNobody(Request.Command request) {
    Ownership acting = ownership;
    return (request instanceof Request.Signal || request instanceof Request.Cancel)
        && acting != null
        && !acting.owners().types().isEmpty()
        && Holder.NOBODY.equals(acting.owners().holder(ownerSlot(request)));
  }

  /** The slot that says who carries out a request which is for a workflow's owner: a start needs a node that has the type. */
  public int ownerSlot(Request.Command request) {
    return switch (request) {
      case Request.Start start -> ownerSlot(start.workflowId(), start.type(), start.version());
      case Request.StartAgain again -> ownerSlot(again.start());
      case Request.CreateSchedule create -> ownerSlot(create.workflowId(), create.schedule().type(), 0);
      default -> ownerSlot(request.workflowId());
    };
  }

  private int ownerSlot(String workflowId, String type, int version) {
    Ownership acting = ownership;
    return acting == null || acting.owners().types().isEmpty()
        ? KeyLayout.slot(workflowId)
        : acting.owners().slot(workflowId, type, version == 0 ? capabilities.newest(type) : version);
  }

  /** Why nobody carries out a request that is for a workflow's owner; null if somebody soon does. */
  public @Nullable String nobodyFor(Request.Command request) {
    Ownership acting = ownership;
    OwnerTable owners = acting == null ? OwnerTable.NONE : acting.owners();
    int slot = isForOwner(request) ? ownerSlot(request) : 0;
    TypeVersion type = owners.type(slot);
    return type != null && Holder.NOBODY.equals(owners.holder(slot)) ? capabilities.nobodyFor(type) : null;
  }

  /** The slot that says who acts for a workflow, whether there is one of this id or not. */
  public int ownerSlot(String workflowId) {
    Ownership acting = ownership;
    // Only types with slots of their own are a reason to read the disk.
    RunInfo info = acting == null || acting.owners().types().isEmpty() ? null : reader.info(workflowId);
    return info == null ? KeyLayout.slot(workflowId) : info.ownerSlot();
  }

  private static RefusedException noLeader(Request.Command request) {
    return new RefusedException(
        RefusedException.Code.NO_LEADER,
        request.shown() + " was not taken: this node does not lead, or does not act for the workflow; try again");
  }

  private Proposal admitted(Request.Command request, Command command, @Nullable RunInfo found) {
    boolean begins = start(command) != null;
    // Those that wait have a limit of their own.
    boolean waits = command instanceof Command.StartAgain again && again.queue() != null;
    String busy = waits ? tooMuchToDo() : begins ? busy() : null;
    int max = config.limits().maxOutstandingStarts();
    Key key = begins ? Key.start(request.workflowId()) : new Key(false, request.workflowId(), request.requestId());
    Proposal proposal = new Proposal(key, request, command, found);
    if (busy != null || !add(proposal, max)) {
      if (begins) {
        refusedStarts.increment();
      }
      throw new RefusedException(
          RefusedException.Code.OVERLOADED,
          request.shown() + " was not taken: " + (busy == null ? max + " others are under way" : busy) + "; try again later");
    }
    return proposal;
  }

  private static Command.@Nullable Start start(Command command) {
    return switch (command) {
      case Command.Start start -> start;
      case Command.StartAgain again -> again.start();
      default -> null;
    };
  }

  /** From now on no new runs begin, for the reason {@code why}; or they may again, if that is null. */
  public void holdBack(@Nullable String why) {
    heldBack = why;
  }

  /** Whether new runs may begin at present. */
  boolean admits() {
    return busy() == null;
  }

  /** What keeps new runs from beginning, null if nothing does. Work that has begun goes on whatever this says. */
  private @Nullable String busy() {
    String held = tooMuchToDo();
    if (held != null) {
      return held;
    }
    int max = config.limits().maxOpenRuns();
    return openRuns + outstandingStarts() < max ? null : openRuns + " runs are open, and " + max + " may be";
  }

  /** What keeps the node from taking anything new, null if nothing does. */
  private @Nullable String tooMuchToDo() {
    String held = heldBack == null ? memoryRejection() : heldBack;
    return held == null && isLogFull()
        ? "the leader has more to do than it can write down, and lets running workflows go first"
        : held;
  }

  private @Nullable String memoryRejection() {
    Runs bound = runs;
    return bound == null ? null : bound.memory().startRejection();
  }

  private boolean isLogFull() {
    Proposer to = proposer;
    return to != null && to.isOverloaded();
  }

  /** Whether new runs are refused so that what has begun may end. */
  boolean isOverloaded() {
    return tooMuchToDo() != null;
  }

  /** How many starts were refused since there was too much to do. */
  long refusedStarts() {
    return refusedStarts.sum();
  }

  // ------------------------------------------------------------------------------------- what is open

  /** Registers a proposal, unless there are {@code max} of its kind. */
  private synchronized boolean add(Proposal proposal, int max) {
    if ((proposal.key.starts ? openStarts : openOthers) >= max) {
      return false;
    }
    open.computeIfAbsent(proposal.key, any -> new ArrayList<>()).add(proposal);
    count(proposal, 1);
    return true;
  }

  private void count(Proposal proposal, int more) {
    if (proposal.key.starts) {
      openStarts += more;
    } else {
      openOthers += more;
    }
  }

  private synchronized int outstandingStarts() {
    return openStarts;
  }

  /** Removes some of those that are known by this key, to be answered. */
  private synchronized List<Proposal> take(Key key, Predicate<? super Proposal> which) {
    List<Proposal> same = open.get(key);
    if (same == null) {
      return List.of();
    }
    List<Proposal> taken = new ArrayList<>();
    same.removeIf(proposal -> which.test(proposal) && taken.add(proposal));
    if (same.isEmpty()) {
      open.remove(key);
    }
    taken.forEach(proposal -> count(proposal, -1));
    return taken;
  }

  /** Removes some of all, to be answered. */
  private synchronized List<Proposal> take(Predicate<? super Proposal> which) {
    if (open.isEmpty()) {
      return List.of();
    }
    List<Proposal> taken = new ArrayList<>();
    open.values()
        .removeIf(
            same -> {
              same.removeIf(proposal -> which.test(proposal) && taken.add(proposal));
              return same.isEmpty();
            });
    taken.forEach(proposal -> count(proposal, -1));
    return taken;
  }

  // ------------------------------------------------------------------------------------- the apply thread

  /** A start was applied, or has found a run. */
  void applied(Applied.Started started) {
    started(started.info());
  }

  private void started(RunInfo info) {
    for (Proposal proposal : take(Key.start(info.workflowId()), any -> true)) {
      if (isHeard(proposal)) {
        started(proposal.answer, info, proposal.command, proposal.found);
      }
    }
  }

  /**
   * Rule <b>Heard by its owner</b>: a request about a workflow is answered by the process that acts for it where the request stands in
   * the log. If that has become another one meanwhile, the client has to ask that.
   */
  private boolean isHeard(Proposal proposal) {
    Request.Command request = proposal.request;
    boolean heard = !request.isForOwner() || ownership == null || !ownership.owners().inForce() || actsFor(request) || isForNobody(request);
    if (!heard) {
      proposal.answer.completeExceptionally(noLeader(proposal.request));
    }
    return heard;
  }

  /** Answers a start with the run that it has made or found, or says that it is another one. */
  private static void started(CompletableFuture<Answer> answer, RunInfo info, Command command, @Nullable RunInfo found) {
    Command.Start start = Objects.requireNonNull(start(command));
    Envelopes.Comparison same = info.compareStart(start.type(), start.input());
    if (same == Envelopes.Comparison.UNKNOWN && found != null && Arrays.equals(found.startInput(), info.startInput())) {
      // The command would have the very input of the run if it were the same.
      same = Envelopes.Comparison.DIFFERENT;
    }
    if (same == Envelopes.Comparison.SAME) {
      answer.complete(new Answer.Started(info.run()));
    } else if (same == Envelopes.Comparison.UNKNOWN) {
      // Two came at once, encrypted with different keys. The next attempt finds the run, and looks at its input.
      answer.completeExceptionally(
          new RefusedException(
              RefusedException.Code.NO_LEADER,
              "workflow " + info.workflowId() + " was started by somebody else at the same time; try again"));
    } else {
      answer.completeExceptionally(
          new RefusedException(
              RefusedException.Code.ID_IN_USE,
              "workflow id " + info.workflowId() + " belongs to a run of type " + info.type()
                  + (info.type().equals(start.type()) ? " with another input" : ", not " + start.type())
                  + "; choose another id"));
    }
  }

  /** Another request was applied, or found nothing that it could change. */
  void applied(Applied.Requested request) {
    for (Proposal proposal : take(new Key(false, request.workflowId(), request.requestId()), any -> true)) {
      if (!isHeard(proposal)) {
        continue;
      }
      RaftoralException refusal = Commands.refusal(request, proposal.command);
      if (refusal == null) {
        proposal.answer.complete(new Answer.Accepted());
      } else {
        proposal.answer.completeExceptionally(refusal);
      }
    }
    if (request.reception() != Applied.Reception.ACCEPTED && request.reception() != Applied.Reception.KNOWN) {
      // A start has failed: the run does not take its signal, or the queue not the run.
      take(Key.start(request.workflowId()), proposal -> proposal.request.requestId().equals(request.requestId()))
          .forEach(proposal -> proposal.answer.completeExceptionally(Objects.requireNonNull(Commands.refusal(request, proposal.command))));
    }
  }

  /** Everything up to {@code index}, an entry of {@code term}, is applied, and {@code open} runs have not ended. */
  void appliedUpTo(long index, long term, long open) {
    openRuns = open;
    take(proposal -> proposal.isLost(index, term))
        .forEach(proposal -> proposal.answer.completeExceptionally(noLeader(proposal.request)));
  }

  /**
   * The state was replaced. A start that was proposed here may be contained in it: only then it is not lost. Any other request
   * will be found when it is repeated.
   */
  void restored() {
    List<Key> asked;
    synchronized (this) {
      asked = open.keySet().stream().filter(Key::starts).toList();
    }
    for (Key start : asked) {
      RunInfo info = reader.info(start.workflowId);
      if (info != null) {
        started(info);
      }
    }
  }

  /** The node stops: callers that wait are told, and so are later ones. */
  void stop(RaftoralException why) {
    stopped = why;
    take(any -> true).forEach(proposal -> proposal.answer.completeExceptionally(why));
  }
}
