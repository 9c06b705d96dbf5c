package io.raftoral.workflow.internal.engine.state.codec;

import com.google.protobuf.Message;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Holder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a group's keys in the state store. Each row shows a key and then its value. {@code
 * name:N} is a field of N bytes, and all numbers are big-endian.
 *
 * <pre>
 * group:8 slot:2 'I' workflow id                               the run's number:8
 * group:8 slot:2 'E' ended:8 run:8                             empty: index of runs that finished before format 5
 * group:8 slot:2 'O' run:8                                     empty: index of open runs that are awake
 * group:8 slot:2 'Q' length:2 workflow id 0                    first:8 next:8: the numbers of its earlier requests
 * group:8 slot:2 'Q' length:2 workflow id 1 number:8           applied:8 request id
 * group:8 slot:2 'Q' length:2 workflow id 2 request id         RequestRecord, of an earlier run
 * group:8 slot:2 'R' run:8 0                                   RunInfo
 * group:8 slot:2 'R' run:8 1                                   RunHead, excluding later plain steps
 * group:8 slot:2 'R' run:8 2 variable's name                   VariableRef
 * group:8 slot:2 'R' run:8 3 depth:1 (fork:4 child:4)* last:8  JournalRecord
 * group:8 slot:2 'R' run:8 4 depth:1 (fork:4 child:4)*        BranchHead, of every branch but the main one
 * group:8 slot:2 'R' run:8 5 sequence:8                       InboxRecord
 * group:8 slot:2 'R' run:8 6 request id                       RequestRecord
 * group:8 slot:2 'R' run:8 7 child's slot:2 child's run:8     empty: index of open children
 * group:8 slot:2 'R' run:8 8 depth:1 (fork:4 child:4)*        ProgressRecord, of the branch's effect
 * group:8 slot:2 'R' run:8 9 node's name                      Divergence, of the node's replica
 * group:8 slot:2 'R' run:8 10                                 RunWarnings
 * group:8 slot:2 'R' run:8 11                                 count:8 of the children that its continuations have added
 * group:8 slot:2 'R' run:8 12 ~applied:8 request id           empty: index of a large run's requests, newest first
 * group:8 slot:2 'T' deadline:8 run:8 depth:1 (…)* pos:8       empty: index of timers; format 1 only
 * group:8 slot:2 'Z' wake:8 run:8                              empty: index of sleeping runs
 * group:8 0xFFFF 'A'                                           Owners: the owner table
 * group:8 0xFFFF 'B'                                           Rollouts: since when all members have had their code
 * group:8 0xFFFF 'B' 0                                         AcceptedChanges
 * group:8 0xFFFF 'C' schedule's id                             Schedule
 * group:8 0xFFFF 'D' due:8 schedule's id                       empty: index of schedules by due time
 * group:8 0xFFFF 'F'                                           the expiry index: see {@link ExpiryKeys}
 * group:8 0xFFFF 'G'                                           RecoveryState
 * group:8 0xFFFF 'G' workflow id                               empty: an individually held ID
 * group:8 0xFFFF 'H' node:8 generation:8                       PlaceHolder: a process that has requested permits
 * group:8 0xFFFF 'J' node:8 generation:8 number:8              AskedPlace: a permit request, in {@link RecordPage}s
 * group:8 0xFFFF 'K' part:1                                    LogChecksum: its head (0) and its samples (1)
 * group:8 0xFFFF 'L' workflow type                             SchemaHistory
 * group:8 0xFFFF 'M'                                           GroupMetadata
 * group:8 0xFFFF 'N' node:8                                    Announce: the node's workflow types
 * group:8 0xFFFF 'P'                                           Roster
 * group:8 0xFFFF 'Q' queue's name                              Queue
 * group:8 0xFFFF 'S' length:1 queue's name                     the queue's contents: see {@link QueueKeys}
 * group:8 0xFFFF 'U' 0                                         number:8 of the next step of deferred work
 * group:8 0xFFFF 'U' 1 family:8                                ChildVisits
 * group:8 0xFFFF 'U' 2 source run:8                            InboxTransfer
 * group:8 0xFFFF 'U' 3 schedule's id                           PendingBackfill
 * group:8 0xFFFF 'U' 4 queue's name                            the key at which the queue's sweep continues
 * group:8 0xFFFF 'U' 5                                         run:8 next:8 last:8 ChangeRecovery: an unfinished inbox edit
 * group:8 0xFFFF 'V' run:8 depth:1 (fork:4 child:4)*           WaitingStep: a failing step
 * group:8 0xFFFF 'X'                                           Exporters: their watermarks
 * group:8 0xFFFF 'Y' 0                                         position:4 of the next operator request in their ring
 * group:8 0xFFFF 'Y' 1 position:4                              the digest:16 of an operator request
 * group:8 0xFFFF 'Y' 2 digest:16                               the name of its response's status
 * group:8 0xFFFF 'W' execution id                              ExecutionRecord: a task that is running on a worker
 * group:8 0xFFFF 'E' schedule's id                             changed:8 (hash:8)*: its last declarations
 * group:8 0xFFFF 'T' schedule's id                             (request ID's digest:16 time:8)*: its last triggers
 * </pre>
 *
 * <p>The slot is a hash of the workflow ID modulo {@value #SLOTS}. All data of a workflow is in its
 * slot, so a slot can move to another group as one key range. All data of a run is in one range as
 * well. Group-wide data uses a slot that sorts after all others. Every key of a group is
 * replicated: node-local data must not be stored here.
 */
public final class KeyLayout {
  /** The number of slots. */
  public static final int SLOTS = OwnerTable.SLOTS;

  private static final int GROUP_SLOT = 0xFFFF;
  private static final int SLOT_PREFIX_BYTES = Long.BYTES + Short.BYTES;
  private static final int RUN_PREFIX_BYTES = SLOT_PREFIX_BYTES + 1 + Long.BYTES;

  private static final byte OWNERS = 'A';
  private static final byte ROLLOUTS = 'B';
  private static final byte SCHEDULE = 'C';
  private static final byte DUE = 'D';
  private static final byte ENDED = 'E';
  private static final byte EXPIRY = 'F';
  private static final byte RECOVERY = 'G';
  private static final byte ID = 'I';
  private static final byte PERMIT_HOLDER = 'H';
  private static final byte PERMIT_REQUEST = 'J';
  private static final byte CHECKSUM = 'K';
  private static final byte SCHEMAS = 'L';
  private static final byte META = 'M';
  private static final byte NODE = 'N';
  private static final byte ROSTER = 'P';
  private static final byte QUEUE = 'Q';
  private static final byte QUEUE_CONTENTS = 'S';
  private static final byte OPEN = 'O';
  private static final byte EARLIER_REQUESTS = 'Q';
  private static final byte RUN = 'R';
  private static final byte TIMER = 'T';
  private static final byte TRIGGERS = 'T';
  private static final byte DECLARATIONS = 'E';
  private static final byte DEFERRED = 'U';
  private static final byte WAITING_STEP = 'V';
  private static final byte EXPORTERS = 'X';
  private static final byte EXECUTION = 'W';
  private static final byte OPERATOR_REQUEST = 'Y';
  private static final byte ASLEEP = 'Z';

  // The kinds of record below a run's prefix.
  private static final byte INFO = 0;
  private static final byte HEAD = 1;
  private static final byte VARIABLE = 2;
  private static final byte JOURNAL = 3;
  private static final byte BRANCH = 4;
  private static final byte INBOX = 5;
  private static final byte REQUEST = 6;
  private static final byte CHILD = 7;
  private static final byte PROGRESS = 8;
  private static final byte DIVERGENCE = 9;
  private static final byte WARNINGS = 10;
  private static final byte INHERITED_CHILDREN = 11;
  private static final byte REQUEST_TIME = 12;

  // The kinds of record of deferred work.
  private static final byte NEXT_STEP = 0;
  private static final byte CHILD_VISITS = 1;
  private static final byte INBOX_TRANSFER = 2;
  private static final byte BACKFILL = 3;
  private static final byte QUEUE_SWEEP = 4;
  private static final byte INBOX_EDIT = 5;

  /** The keys in {@code [from, to)}. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Range(byte[] from, byte[] to) {}

  /** The encoded path of the main branch, which is part of almost every journal key. */
  private static final byte[] MAIN_PATH = {0};

  private final long group;

  /** The prefix of all of the group's keys. */
  private final byte[] prefix;

  /** Creates the layout for one group. */
  public KeyLayout(long group) {
    this.group = group;
    this.prefix = ByteBuffer.allocate(Long.BYTES).putLong(group).array();
  }

  /** Returns the range of all of the group's keys. Its lower bound is their common prefix. */
  public Range group() {
    return new Range(
        ByteBuffer.allocate(Long.BYTES).putLong(group).array(),
        ByteBuffer.allocate(Long.BYTES).putLong(group + 1).array());
  }

  public byte[] meta() {
    return slotKey(GROUP_SLOT, META, 0).array();
  }

  public byte[] checksumHead() {
    return slotKey(GROUP_SLOT, CHECKSUM, 1).put((byte) 0).array();
  }

  public byte[] checksumSamples() {
    return slotKey(GROUP_SLOT, CHECKSUM, 1).put((byte) 1).array();
  }

  public byte[] owners() {
    return slotKey(GROUP_SLOT, OWNERS, 0).array();
  }

  public byte[] rollouts() {
    return slotKey(GROUP_SLOT, ROLLOUTS, 0).array();
  }

  public byte[] acceptedChanges() {
    return allocateKey(GROUP_SLOT, ROLLOUTS, 1);
  }

  public byte[] schemaHistory(String type) {
    byte[] bytes = bytes(type);
    return slotKey(GROUP_SLOT, SCHEMAS, bytes.length).put(bytes).array();
  }

  /** These keys directly precede {@link #meta}, so that an export reads both as one range. */
  public Range schemaHistories() {
    return all(GROUP_SLOT, SCHEMAS);
  }

  public byte[] roster() {
    return slotKey(GROUP_SLOT, ROSTER, 0).array();
  }

  public byte[] node(long node) {
    return slotKey(GROUP_SLOT, NODE, Long.BYTES).putLong(node).array();
  }

  public Range nodes() {
    return all(GROUP_SLOT, NODE);
  }

  public byte[] schedule(String id) {
    byte[] bytes = bytes(id);
    return slotKey(GROUP_SLOT, SCHEDULE, bytes.length).put(bytes).array();
  }

  public byte[] scheduleTriggers(String id) {
    byte[] bytes = bytes(id);
    return slotKey(GROUP_SLOT, TRIGGERS, bytes.length).put(bytes).array();
  }

  public byte[] scheduleDeclarations(String id) {
    byte[] bytes = bytes(id);
    return slotKey(GROUP_SLOT, DECLARATIONS, bytes.length).put(bytes).array();
  }

  public Range schedules() {
    return all(GROUP_SLOT, SCHEDULE);
  }

  public byte[] queue(String name) {
    byte[] bytes = bytes(name);
    return slotKey(GROUP_SLOT, QUEUE, bytes.length).put(bytes).array();
  }

  public Range queues() {
    return all(GROUP_SLOT, QUEUE);
  }

  public byte[] recovery() {
    return allocateKey(GROUP_SLOT, RECOVERY, 0);
  }

  public byte[] held(String workflowId) {
    byte[] bytes = bytes(workflowId);
    return slotKey(GROUP_SLOT, RECOVERY, bytes.length).put(bytes).array();
  }

  public Range heldAfter(String workflowId) {
    return new Range(held(workflowId + '\0'), all(GROUP_SLOT, RECOVERY).to());
  }

  public static String heldId(byte[] key) {
    return decodeString(key, SLOT_PREFIX_BYTES + 1);
  }

  public byte[] waitingStep(long run, BranchPath branch) {
    byte[] path = path(branch);
    return slotKey(GROUP_SLOT, WAITING_STEP, Long.BYTES + path.length)
        .putLong(run)
        .put(path)
        .array();
  }

  public static long waitingStepRun(byte[] key) {
    return ByteBuffer.wrap(key).getLong(SLOT_PREFIX_BYTES + 1);
  }

  public static BranchPath waitingStepBranch(byte[] key) {
    return BranchPath.decode(
        Arrays.copyOfRange(key, SLOT_PREFIX_BYTES + 1 + Long.BYTES + 1, key.length));
  }

  public Range waitingSteps(long run) {
    return new Range(waitingStep(run, BranchPath.MAIN), waitingStep(run + 1, BranchPath.MAIN));
  }

  public Range waitingSteps() {
    return all(GROUP_SLOT, WAITING_STEP);
  }

  public byte[] nextStep() {
    return deferredKey(NEXT_STEP, 0).array();
  }

  public Range deferredWork() {
    return new Range(childVisits(0), all(GROUP_SLOT, DEFERRED).to());
  }

  public byte[] childVisits(long family) {
    return deferredKey(CHILD_VISITS, Long.BYTES).putLong(family).array();
  }

  public Range childVisitsFrom(long family) {
    return new Range(childVisits(family), childVisits(-1));
  }

  public byte[] inboxTransfer(long sourceRun) {
    return deferredKey(INBOX_TRANSFER, Long.BYTES).putLong(sourceRun).array();
  }

  public Range inboxTransfers() {
    return new Range(inboxTransfer(0), inboxTransfer(-1));
  }

  public byte[] backfill(String scheduleId) {
    byte[] bytes = bytes(scheduleId);
    return deferredKey(BACKFILL, bytes.length).put(bytes).array();
  }

  public Range backfills() {
    return new Range(backfill(""), queueSweep(""));
  }

  public byte[] queueSweep(String queue) {
    byte[] bytes = bytes(queue);
    return deferredKey(QUEUE_SWEEP, bytes.length).put(bytes).array();
  }

  public Range queueSweeps() {
    return new Range(queueSweep(""), inboxEdit());
  }

  /** The inverse of {@link #queueSweep}. */
  public String sweptQueue(byte[] key) {
    int start = queueSweep("").length;
    return new String(key, start, key.length - start, StandardCharsets.UTF_8);
  }

  public byte[] inboxEdit() {
    return deferredKey(INBOX_EDIT, 0).array();
  }

  private ByteBuffer deferredKey(byte part, int extraBytes) {
    return slotKey(GROUP_SLOT, DEFERRED, 1 + extraBytes).put(part);
  }

  public byte[] nextOperatorRequest() {
    return slotKey(GROUP_SLOT, OPERATOR_REQUEST, 1).put((byte) 0).array();
  }

  public byte[] operatorRequest(int position) {
    return slotKey(GROUP_SLOT, OPERATOR_REQUEST, 1 + Integer.BYTES)
        .put((byte) 1)
        .putInt(position)
        .array();
  }

  public byte[] operatorResponse(byte[] digest) {
    return slotKey(GROUP_SLOT, OPERATOR_REQUEST, 1 + digest.length)
        .put((byte) 2)
        .put(digest)
        .array();
  }

  public byte[] exporters() {
    return allocateKey(GROUP_SLOT, EXPORTERS, 0);
  }

  public ExpiryKeys expiryKeys() {
    return new ExpiryKeys(allocateKey(GROUP_SLOT, EXPIRY, 0));
  }

  public QueueKeys queueKeys(String name) {
    byte[] bytes = bytes(name);
    return new QueueKeys(
        slotKey(GROUP_SLOT, QUEUE_CONTENTS, 1 + bytes.length)
            .put((byte) bytes.length)
            .put(bytes)
            .array());
  }

  public byte[] execution(String id) {
    byte[] bytes = bytes(id);
    return slotKey(GROUP_SLOT, EXECUTION, bytes.length).put(bytes).array();
  }

  public Range executions() {
    return all(GROUP_SLOT, EXECUTION);
  }

  public byte[] permitHolder(Holder holder) {
    return slotKey(GROUP_SLOT, PERMIT_HOLDER, 2 * Long.BYTES)
        .putLong(holder.node())
        .putLong(holder.life())
        .array();
  }

  public Range permitHolders() {
    return all(GROUP_SLOT, PERMIT_HOLDER);
  }

  /** Extracts the process from the key of a permit holder or a permit request. */
  public static Holder holder(byte[] key) {
    ByteBuffer in = ByteBuffer.wrap(key, SLOT_PREFIX_BYTES + 1, 2 * Long.BYTES);
    return new Holder(in.getLong(), in.getLong());
  }

  public byte[] permitRequest(Holder holder, long number) {
    return slotKey(GROUP_SLOT, PERMIT_REQUEST, 3 * Long.BYTES)
        .putLong(holder.node())
        .putLong(holder.life())
        .putLong(number)
        .array();
  }

  /**
   * Whether a key, or the range that starts at it, belongs to records that are stored in {@link
   * RecordPage}s.
   */
  public static boolean isPaged(byte[] key) {
    int kind = SLOT_PREFIX_BYTES;
    if (key.length <= kind + 1 || key[Long.BYTES] != (byte) (GROUP_SLOT >> Byte.SIZE)) {
      return false;
    }
    return key[kind] == PERMIT_REQUEST
        || key[kind] == QUEUE_CONTENTS
            && QueueKeys.isPaged(key, kind + 2 + Byte.toUnsignedInt(key[kind + 1]));
  }

  public Range permitRequests(Holder holder) {
    return new Range(permitRequest(holder, 0), permitRequest(holder, -1));
  }

  public byte[] scheduleDue(long dueMs, String id) {
    byte[] bytes = bytes(id);
    return slotKey(GROUP_SLOT, DUE, Long.BYTES + bytes.length).putLong(dueMs).put(bytes).array();
  }

  public Range schedulesDue() {
    return all(GROUP_SLOT, DUE);
  }

  /** Extracts the schedule ID from a key of the due-time index. */
  public static String scheduleDueId(byte[] key) {
    return decodeString(key, SLOT_PREFIX_BYTES + 1 + Long.BYTES);
  }

  public byte[] id(String workflowId) {
    byte[] id = bytes(workflowId);
    return slotKey(slot(workflowId), ID, id.length).put(id).array();
  }

  public byte[] earlierRequestNumbers(String workflowId) {
    return earlierRequestKey(workflowId, 0, 0).array();
  }

  public byte[] earlierRequest(String workflowId, long number) {
    return earlierRequestKey(workflowId, 1, Long.BYTES).putLong(number).array();
  }

  public byte[] earlierRequest(String workflowId, String requestId) {
    byte[] id = bytes(requestId);
    return earlierRequestKey(workflowId, 2, id.length).put(id).array();
  }

  public Range earlierRequests(String workflowId) {
    return new Range(
        earlierRequestNumbers(workflowId), earlierRequestKey(workflowId, 3, 0).array());
  }

  private ByteBuffer earlierRequestKey(String workflowId, int part, int extraBytes) {
    byte[] id = bytes(workflowId);
    return slotKey(slot(workflowId), EARLIER_REQUESTS, Short.BYTES + id.length + 1 + extraBytes)
        .putShort((short) id.length)
        .put(id)
        .put((byte) part);
  }

  /** Returns the range of a slot's workflow IDs. */
  public Range ids(int slot) {
    return all(slot, ID);
  }

  public byte[] open(int slot, long run) {
    return slotKey(slot, OPEN, Long.BYTES).putLong(run).array();
  }

  /** Returns the range of a slot's open runs that are awake. */
  public Range open(int slot) {
    return all(slot, OPEN);
  }

  public byte[] asleep(int slot, long wakeMs, long run) {
    return slotKey(slot, ASLEEP, 2 * Long.BYTES).putLong(wakeMs).putLong(run).array();
  }

  /** Returns the range of a slot's sleeping runs. */
  public Range asleep(int slot) {
    return all(slot, ASLEEP);
  }

  /** Returns the range of a slot's sleeping runs that are due before {@code wakeMs}. */
  public Range asleepBefore(int slot, long wakeMs) {
    return before(slot, ASLEEP, wakeMs);
  }

  public byte[] ended(int slot, long endedMs, long run) {
    return slotKey(slot, ENDED, 2 * Long.BYTES).putLong(endedMs).putLong(run).array();
  }

  /** Returns a key below all keys of a slot, and above those of earlier slots. */
  public byte[] slotStart(int slot) {
    return allocateKey(slot, (byte) 0, 0);
  }

  /** Returns the slot of a key; {@link #SLOTS} if it belongs to no slot of this group. */
  public int slotOrEnd(byte[] key) {
    boolean ofGroup =
        key.length >= SLOT_PREFIX_BYTES && Arrays.equals(key, 0, Long.BYTES, prefix, 0, Long.BYTES);
    return ofGroup ? Math.min(slotOf(key), SLOTS) : SLOTS;
  }

  /** Extracts the slot from any key. */
  public static int slotOf(byte[] key) {
    return Short.toUnsignedInt(ByteBuffer.wrap(key).getShort(Long.BYTES));
  }

  /** Extracts the time from the index key of a sleeping run, a finished run or a due schedule. */
  public static long timeMs(byte[] key) {
    return ByteBuffer.wrap(key).getLong(SLOT_PREFIX_BYTES + 1);
  }

  /** Extracts the run number from the index key of a sleeping or finished run. */
  public static long runOfTimeIndex(byte[] key) {
    return ByteBuffer.wrap(key).getLong(SLOT_PREFIX_BYTES + 1 + Long.BYTES);
  }

  public byte[] timer(int slot, long deadlineMs, long run, BranchPath branch, long position) {
    byte[] path = path(branch);
    return slotKey(slot, TIMER, Long.BYTES + Long.BYTES + path.length + Long.BYTES)
        .putLong(deadlineMs)
        .putLong(run)
        .put(path)
        .putLong(position)
        .array();
  }

  public Range timers(int slot) {
    return all(slot, TIMER);
  }

  /** Returns the range of all records of a slot's runs with numbers in {@code [from, to)}. */
  public Range runs(int slot, long from, long to) {
    return new Range(run(slot, from), run(slot, to));
  }

  /** Returns the prefix of all of a run's keys. */
  public byte[] run(int slot, long run) {
    return slotKey(slot, RUN, Long.BYTES).putLong(run).array();
  }

  /**
   * Extracts the run number from the index key of an open run, or from any key below a run's
   * prefix.
   */
  public static long runNumber(byte[] key) {
    return ByteBuffer.wrap(key).getLong(SLOT_PREFIX_BYTES + 1);
  }

  /**
   * Whether the key belongs to a run, but is not that of its info, head, variables, journal or
   * branches.
   */
  public static boolean isAuxiliaryRunRecord(byte[] key) {
    return key.length > RUN_PREFIX_BYTES
        && key[SLOT_PREFIX_BYTES] == RUN
        && key[RUN_PREFIX_BYTES] > BRANCH;
  }

  /** Returns the type of a run's record if it can hold values, otherwise null. */
  static @Nullable Message valueRecordType(byte[] key) {
    return switch (key[RUN_PREFIX_BYTES]) {
      case INFO -> WorkflowProto.RunInfo.getDefaultInstance();
      case JOURNAL -> WorkflowProto.JournalRecord.getDefaultInstance();
      case INBOX -> WorkflowProto.InboxRecord.getDefaultInstance();
      case REQUEST -> WorkflowProto.RequestRecord.getDefaultInstance();
      case PROGRESS -> WorkflowProto.ProgressRecord.getDefaultInstance();
      default -> null;
    };
  }

  public byte[] info(int slot, long run) {
    return runKey(slot, run, INFO, 0).array();
  }

  public byte[] head(int slot, long run) {
    return runKey(slot, run, HEAD, 0).array();
  }

  public byte[] variable(int slot, long run, String name) {
    return named(slot, run, VARIABLE, name);
  }

  public Range variables(int slot, long run) {
    return all(slot, run, VARIABLE);
  }

  /** Extracts the variable name or the request ID from a key. */
  public static String name(byte[] key) {
    return decodeString(key, RUN_PREFIX_BYTES + 1);
  }

  public byte[] branch(int slot, long run, BranchPath branch) {
    byte[] path = path(branch);
    return runKey(slot, run, BRANCH, path.length).put(path).array();
  }

  public Range branches(int slot, long run) {
    return all(slot, run, BRANCH);
  }

  /** Extracts the branch from the key of its head. */
  public static BranchPath branch(byte[] key) {
    return BranchPath.decode(Arrays.copyOfRange(key, RUN_PREFIX_BYTES + 2, key.length));
  }

  public byte[] progress(int slot, long run, BranchPath branch) {
    byte[] path = path(branch);
    return runKey(slot, run, PROGRESS, path.length).put(path).array();
  }

  public byte[] warnings(int slot, long run) {
    return runKey(slot, run, WARNINGS, 0).array();
  }

  public byte[] divergence(int slot, long run, String node) {
    return named(slot, run, DIVERGENCE, node);
  }

  public Range divergences(int slot, long run) {
    return all(slot, run, DIVERGENCE);
  }

  public byte[] inbox(int slot, long run, long sequence) {
    return runKey(slot, run, INBOX, Long.BYTES).putLong(sequence).array();
  }

  public Range inbox(int slot, long run) {
    return all(slot, run, INBOX);
  }

  /**
   * Returns the range of the inbox records {@code from} to {@code last}, inclusive. Keys compare as
   * unsigned, so {@code last} may be {@code Long.MAX_VALUE}.
   */
  public Range inbox(int slot, long run, long from, long last) {
    return new Range(inbox(slot, run, from), inbox(slot, run, last + 1));
  }

  /** Extracts the sequence number from the key of an inbox record. */
  public static long inboxSequence(byte[] key) {
    return ByteBuffer.wrap(key).getLong(RUN_PREFIX_BYTES + 1);
  }

  public byte[] request(int slot, long run, String requestId) {
    return named(slot, run, REQUEST, requestId);
  }

  public Range requests(int slot, long run) {
    return all(slot, run, REQUEST);
  }

  public byte[] requestTime(int slot, long run, long appliedMs, String requestId) {
    byte[] id = bytes(requestId);
    return runKey(slot, run, REQUEST_TIME, Long.BYTES + id.length)
        .putLong(~appliedMs)
        .put(id)
        .array();
  }

  public Range requestTimes(int slot, long run) {
    return all(slot, run, REQUEST_TIME);
  }

  public static String timedRequestId(byte[] key) {
    return decodeString(key, RUN_PREFIX_BYTES + 1 + Long.BYTES);
  }

  public byte[] inheritedChildren(int slot, long run) {
    return runKey(slot, run, INHERITED_CHILDREN, 0).array();
  }

  public Range childrenFrom(int slot, long run, Command.RunRef first) {
    return new Range(child(slot, run, first), children(slot, run).to());
  }

  public byte[] child(int slot, long run, RunInfo child) {
    return child(slot, run, new Command.RunRef(child.run(), child.slot()));
  }

  private byte[] child(int slot, long run, Command.RunRef child) {
    return runKey(slot, run, CHILD, Short.BYTES + Long.BYTES)
        .putShort((short) child.slot())
        .putLong(child.run())
        .array();
  }

  public Range children(int slot, long run) {
    return all(slot, run, CHILD);
  }

  /** Extracts the child's slot from the key of a child. */
  public static int childSlot(byte[] key) {
    return Short.toUnsignedInt(ByteBuffer.wrap(key).getShort(RUN_PREFIX_BYTES + 1));
  }

  /** Extracts the child's run number from the key of a child. */
  public static long childRun(byte[] key) {
    return ByteBuffer.wrap(key).getLong(RUN_PREFIX_BYTES + 1 + Short.BYTES);
  }

  /** Returns the key of the journal record that ends at position {@code last}. */
  public byte[] journal(int slot, long run, BranchPath branch, long last) {
    byte[] path = path(branch);
    return runKey(slot, run, JOURNAL, path.length + Long.BYTES).put(path).putLong(last).array();
  }

  /** Returns the range of a branch's records that contain position {@code from} or later ones. */
  public Range journalFrom(int slot, long run, BranchPath branch, long from) {
    return new Range(journal(slot, run, branch, from), journal(slot, run, branch, -1));
  }

  /**
   * Returns the range of all branches' records from a {@linkplain #journalCursor cursor} on. An
   * empty cursor is the start of the journal.
   */
  public Range journalFrom(int slot, long run, byte[] cursor) {
    return new Range(
        runKey(slot, run, JOURNAL, cursor.length).put(cursor).array(),
        runKey(slot, run, (byte) (JOURNAL + 1), 0).array());
  }

  /** Returns the cursor for a position in a run's journal. */
  public static byte[] journalCursor(BranchPath branch, long position) {
    byte[] path = path(branch);
    return ByteBuffer.allocate(path.length + Long.BYTES).put(path).putLong(position).array();
  }

  /** Whether a journal cursor points into this branch. */
  public static boolean isCursorIn(byte[] cursor, BranchPath branch) {
    byte[] path = path(branch);
    return cursor.length == path.length + Long.BYTES
        && Arrays.equals(cursor, 0, path.length, path, 0, path.length);
  }

  /** Extracts the branch from the key of a journal record. */
  public static BranchPath journalBranch(byte[] key) {
    return BranchPath.decode(
        Arrays.copyOfRange(key, RUN_PREFIX_BYTES + 2, key.length - Long.BYTES));
  }

  /** Extracts the last position from the key of a journal record, or the position from a cursor. */
  public static long journalPosition(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  private Range all(int slot, byte kind) {
    return new Range(allocateKey(slot, kind, 0), allocateKey(slot, (byte) (kind + 1), 0));
  }

  private Range before(int slot, byte kind, long timeMs) {
    return new Range(
        allocateKey(slot, kind, 0), slotKey(slot, kind, Long.BYTES).putLong(timeMs).array());
  }

  private Range all(int slot, long run, byte part) {
    return new Range(
        runKey(slot, run, part, 0).array(), runKey(slot, run, (byte) (part + 1), 0).array());
  }

  private byte[] named(int slot, long run, byte part, String name) {
    byte[] bytes = bytes(name);
    return runKey(slot, run, part, bytes.length).put(bytes).array();
  }

  private ByteBuffer slotKey(int slot, byte kind, int extraBytes) {
    return ByteBuffer.wrap(allocateKey(slot, kind, extraBytes)).position(SLOT_PREFIX_BYTES + 1);
  }

  /**
   * Allocates a key with its prefix and {@code extraBytes} free bytes. Avoids a {@code ByteBuffer},
   * because scans for due work build a key for every slot.
   */
  private byte[] allocateKey(int slot, byte kind, int extraBytes) {
    byte[] key = new byte[SLOT_PREFIX_BYTES + 1 + extraBytes];
    System.arraycopy(prefix, 0, key, 0, Long.BYTES);
    key[Long.BYTES] = (byte) (slot >>> Byte.SIZE);
    key[Long.BYTES + 1] = (byte) slot;
    key[SLOT_PREFIX_BYTES] = kind;
    return key;
  }

  private ByteBuffer runKey(int slot, long run, byte part, int extraBytes) {
    return slotKey(slot, RUN, Long.BYTES + 1 + extraBytes).putLong(run).put(part);
  }

  /** Returns a branch's depth and path. The caller must not modify the array. */
  private static byte[] path(BranchPath branch) {
    if (branch.path().isEmpty()) {
      return MAIN_PATH;
    }
    byte[] path = branch.encode();
    return ByteBuffer.allocate(1 + path.length).put((byte) branch.path().size()).put(path).array();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String decodeString(byte[] key, int from) {
    return new String(key, from, key.length - from, StandardCharsets.UTF_8);
  }

  /** Returns the slot of a workflow ID. */
  public static int slot(String workflowId) {
    return OwnerTable.hashSlot(workflowId);
  }
}
