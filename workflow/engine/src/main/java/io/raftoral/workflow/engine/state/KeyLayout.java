package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.wire.Holder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Where everything is in the state store. All numbers big-endian.
 *
 * <pre>
 * group:8 slot:2 'I' workflow id                               the run's number:8
 * group:8 slot:2 'E' ended:8 run:8                             nothing: the run is over since then
 * group:8 slot:2 'O' run:8                                     nothing: the run is open and awake
 * group:8 slot:2 'R' run:8 0                                   RunInfo
 * group:8 slot:2 'R' run:8 1                                   RunHead, but for the steps since
 * group:8 slot:2 'R' run:8 2 variable's name                   VariableRef
 * group:8 slot:2 'R' run:8 3 depth:1 (fork:4 child:4)* last:8  JournalRecord
 * group:8 slot:2 'R' run:8 4 depth:1 (fork:4 child:4)*        BranchHead, of every branch but the main one
 * group:8 slot:2 'R' run:8 5 sequence:8                       InboxRecord
 * group:8 slot:2 'R' run:8 6 request id                       RequestRecord
 * group:8 slot:2 'R' run:8 7 child's slot:2 child's run:8     nothing: an open child
 * group:8 slot:2 'R' run:8 8 depth:1 (fork:4 child:4)*        ProgressRecord, of the branch's effect
 * group:8 slot:2 'R' run:8 9 node's name                      Divergence: what the node's replica did otherwise
 * group:8 slot:2 'T' deadline:8 run:8 depth:1 (…)* pos:8       nothing: a timer was set; in the first format alone
 * group:8 slot:2 'Z' wake:8 run:8                              nothing: the run is open and asleep
 * group:8 0xFFFF 'A'                                           Owners: who acts for which workflows
 * group:8 0xFFFF 'C' schedule's id                             Schedule
 * group:8 0xFFFF 'D' due:8 schedule's id                       nothing: the schedule is due then
 * group:8 0xFFFF 'H' node:8 life:8                             PlaceHolder: a process that has asked for places of queues
 * group:8 0xFFFF 'J' node:8 life:8 number:8                    AskedPlace, on {@link RecordPage}s
 * group:8 0xFFFF 'M'                                           Meta
 * group:8 0xFFFF 'N' node:8                                    Announce: what the node can run
 * group:8 0xFFFF 'P'                                           Roster
 * group:8 0xFFFF 'Q' queue's name                              Queue
 * group:8 0xFFFF 'S' length:1 queue's name                     what belongs to the queue: see {@link QueueKeys}
 * </pre>
 *
 * <p>The slot is a hash of the workflow id modulo {@value #SLOTS}. Everything of a workflow is in its slot, so that a
 * slot can move to another group as one key range; everything of a run is in one range as well. The group as a whole
 * has the slot past all others. Every key of a group is replicated: nothing that is true of one node alone may be
 * stored here.
 */
public final class KeyLayout {
  /** How many slots there are. */
  static final int SLOTS = 4096;

  private static final int GROUP_SLOT = 0xFFFF;
  private static final int SLOT_PREFIX_BYTES = Long.BYTES + Short.BYTES;
  private static final int RUN_PREFIX_BYTES = SLOT_PREFIX_BYTES + 1 + Long.BYTES;

  private static final byte OWNERS = 'A';
  private static final byte SCHEDULE = 'C';
  private static final byte DUE = 'D';
  private static final byte ENDED = 'E';
  private static final byte ID = 'I';
  private static final byte PLACES_OF = 'H';
  private static final byte PLACE_ASKED = 'J';
  private static final byte META = 'M';
  private static final byte NODE = 'N';
  private static final byte ROSTER = 'P';
  private static final byte QUEUE = 'Q';
  private static final byte OF_QUEUE = 'S';
  private static final byte OPEN = 'O';
  private static final byte RUN = 'R';
  private static final byte TIMER = 'T';
  private static final byte ASLEEP = 'Z';

  // What a key below a run's prefix holds.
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

  /** The keys in {@code [from, to)}. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Range(byte[] from, byte[] to) {}

  private final long group;

  /** With which all keys of the group begin. */
  private final byte[] prefix;

  /** The layout of one group's keys. */
  public KeyLayout(long group) {
    this.group = group;
    this.prefix = ByteBuffer.allocate(Long.BYTES).putLong(group).array();
  }

  /** The slot of a workflow id. */
  public static int slot(String workflowId) {
    CRC32C hash = new CRC32C();
    hash.update(bytes(workflowId));
    return (int) (hash.getValue() % SLOTS);
  }

  // ------------------------------------------------------------------------------------------- the group

  /** All keys of the group. The first one is what all of them begin with. */
  Range group() {
    return new Range(
        ByteBuffer.allocate(Long.BYTES).putLong(group).array(), ByteBuffer.allocate(Long.BYTES).putLong(group + 1).array());
  }

  byte[] meta() {
    return slotKey(GROUP_SLOT, META, 0).array();
  }

  byte[] owners() {
    return slotKey(GROUP_SLOT, OWNERS, 0).array();
  }

  byte[] roster() {
    return slotKey(GROUP_SLOT, ROSTER, 0).array();
  }

  byte[] node(long node) {
    return slotKey(GROUP_SLOT, NODE, Long.BYTES).putLong(node).array();
  }

  Range nodes() {
    return all(GROUP_SLOT, NODE);
  }

  byte[] schedule(String id) {
    byte[] bytes = bytes(id);
    return slotKey(GROUP_SLOT, SCHEDULE, bytes.length).put(bytes).array();
  }

  Range schedules() {
    return all(GROUP_SLOT, SCHEDULE);
  }

  byte[] queue(String name) {
    byte[] bytes = bytes(name);
    return slotKey(GROUP_SLOT, QUEUE, bytes.length).put(bytes).array();
  }

  Range queues() {
    return all(GROUP_SLOT, QUEUE);
  }

  QueueKeys ofQueue(String name) {
    byte[] bytes = bytes(name);
    return new QueueKeys(slotKey(GROUP_SLOT, OF_QUEUE, 1 + bytes.length).put((byte) bytes.length).put(bytes).array());
  }

  byte[] placesOf(Holder holder) {
    return slotKey(GROUP_SLOT, PLACES_OF, 2 * Long.BYTES).putLong(holder.node()).putLong(holder.life()).array();
  }

  Range placeHolders() {
    return all(GROUP_SLOT, PLACES_OF);
  }

  /** The process in the key of what it has. */
  static Holder holder(byte[] key) {
    ByteBuffer in = ByteBuffer.wrap(key, SLOT_PREFIX_BYTES + 1, 2 * Long.BYTES);
    return new Holder(in.getLong(), in.getLong());
  }

  byte[] placeAsked(Holder holder, long number) {
    return slotKey(GROUP_SLOT, PLACE_ASKED, 3 * Long.BYTES)
        .putLong(holder.node())
        .putLong(holder.life())
        .putLong(number)
        .array();
  }

  /** Whether a key, or the range that begins with it, is of records that are kept on {@link RecordPage}s. */
  static boolean isPaged(byte[] key) {
    int kind = SLOT_PREFIX_BYTES;
    if (key.length <= kind + 1 || key[Long.BYTES] != (byte) (GROUP_SLOT >> Byte.SIZE)) {
      return false;
    }
    return key[kind] == PLACE_ASKED || key[kind] == OF_QUEUE && QueueKeys.isPaged(key, kind + 2 + Byte.toUnsignedInt(key[kind + 1]));
  }

  Range placesAskedBy(Holder holder) {
    return new Range(placeAsked(holder, 0), placeAsked(holder, -1));
  }

  byte[] scheduleDue(long dueMs, String id) {
    byte[] bytes = bytes(id);
    return slotKey(GROUP_SLOT, DUE, Long.BYTES + bytes.length).putLong(dueMs).put(bytes).array();
  }

  Range schedulesDue() {
    return all(GROUP_SLOT, DUE);
  }

  /** The id in the key of a due time. */
  static String scheduleDueId(byte[] key) {
    return text(key, SLOT_PREFIX_BYTES + 1 + Long.BYTES);
  }

  // --------------------------------------------------------------------------------- indexes of the runs

  byte[] id(String workflowId) {
    byte[] id = bytes(workflowId);
    return slotKey(slot(workflowId), ID, id.length).put(id).array();
  }

  /** The workflow ids of a slot. */
  Range ids(int slot) {
    return all(slot, ID);
  }

  byte[] open(int slot, long run) {
    return slotKey(slot, OPEN, Long.BYTES).putLong(run).array();
  }

  /** The runs of a slot that are open and awake. */
  Range open(int slot) {
    return all(slot, OPEN);
  }

  byte[] asleep(int slot, long wakeMs, long run) {
    return slotKey(slot, ASLEEP, 2 * Long.BYTES).putLong(wakeMs).putLong(run).array();
  }

  /** The sleeping runs of a slot. */
  Range asleep(int slot) {
    return all(slot, ASLEEP);
  }

  /** The sleeping runs of a slot that are to be woken before {@code wakeMs}. */
  Range asleepBefore(int slot, long wakeMs) {
    return before(slot, ASLEEP, wakeMs);
  }

  byte[] ended(int slot, long endedMs, long run) {
    return slotKey(slot, ENDED, 2 * Long.BYTES).putLong(endedMs).putLong(run).array();
  }

  /** The runs of a slot that were over before {@code endedMs}. */
  Range endedBefore(int slot, long endedMs) {
    return before(slot, ENDED, endedMs);
  }

  /** The slot in any key. */
  static int slotOf(byte[] key) {
    return Short.toUnsignedInt(ByteBuffer.wrap(key).getShort(Long.BYTES));
  }

  /** The time in the key of a run that sleeps or is over, or of a schedule that is due. */
  static long timeMs(byte[] key) {
    return ByteBuffer.wrap(key).getLong(SLOT_PREFIX_BYTES + 1);
  }

  /** The number in the key of a run that sleeps or is over. */
  static long timedRun(byte[] key) {
    return ByteBuffer.wrap(key).getLong(SLOT_PREFIX_BYTES + 1 + Long.BYTES);
  }

  byte[] timer(int slot, long deadlineMs, long run, BranchPath branch, long position) {
    byte[] path = path(branch);
    return slotKey(slot, TIMER, Long.BYTES + Long.BYTES + path.length + Long.BYTES)
        .putLong(deadlineMs)
        .putLong(run)
        .put(path)
        .putLong(position)
        .array();
  }

  Range timers(int slot) {
    return all(slot, TIMER);
  }

  // ----------------------------------------------------------------------------------------------- a run

  /** Everything of the runs of a slot whose numbers are in {@code [from, to)}. */
  Range runs(int slot, long from, long to) {
    return new Range(run(slot, from), run(slot, to));
  }

  /** What all keys of a run begin with. */
  byte[] run(int slot, long run) {
    return slotKey(slot, RUN, Long.BYTES).putLong(run).array();
  }

  /** The number in the key of an open run, and in any key below a run's prefix. */
  static long runNumber(byte[] key) {
    return ByteBuffer.wrap(key).getLong(SLOT_PREFIX_BYTES + 1);
  }

  byte[] info(int slot, long run) {
    return runKey(slot, run, INFO, 0).array();
  }

  byte[] head(int slot, long run) {
    return runKey(slot, run, HEAD, 0).array();
  }

  byte[] variable(int slot, long run, String name) {
    return named(slot, run, VARIABLE, name);
  }

  Range variables(int slot, long run) {
    return all(slot, run, VARIABLE);
  }

  /** The name in the key of a variable, or the id in that of a request. */
  static String name(byte[] key) {
    return text(key, RUN_PREFIX_BYTES + 1);
  }

  byte[] branch(int slot, long run, BranchPath branch) {
    byte[] path = path(branch);
    return runKey(slot, run, BRANCH, path.length).put(path).array();
  }

  Range branches(int slot, long run) {
    return all(slot, run, BRANCH);
  }

  /** The branch in the key of its head. */
  static BranchPath branch(byte[] key) {
    return BranchPath.decode(Arrays.copyOfRange(key, RUN_PREFIX_BYTES + 2, key.length));
  }

  byte[] progress(int slot, long run, BranchPath branch) {
    byte[] path = path(branch);
    return runKey(slot, run, PROGRESS, path.length).put(path).array();
  }

  byte[] divergence(int slot, long run, String node) {
    return named(slot, run, DIVERGENCE, node);
  }

  Range divergences(int slot, long run) {
    return all(slot, run, DIVERGENCE);
  }

  byte[] inbox(int slot, long run, long sequence) {
    return runKey(slot, run, INBOX, Long.BYTES).putLong(sequence).array();
  }

  Range inbox(int slot, long run) {
    return all(slot, run, INBOX);
  }

  /** The records with the numbers {@code from} to {@code last}. Keys are ordered without a sign, so the greatest number is one too. */
  Range inbox(int slot, long run, long from, long last) {
    return new Range(inbox(slot, run, from), inbox(slot, run, last + 1));
  }

  /** The number in the key of an inbox record. */
  static long inboxSequence(byte[] key) {
    return ByteBuffer.wrap(key).getLong(RUN_PREFIX_BYTES + 1);
  }

  byte[] request(int slot, long run, String requestId) {
    return named(slot, run, REQUEST, requestId);
  }

  Range requests(int slot, long run) {
    return all(slot, run, REQUEST);
  }

  byte[] child(int slot, long run, RunInfo child) {
    return runKey(slot, run, CHILD, Short.BYTES + Long.BYTES).putShort((short) child.slot()).putLong(child.run()).array();
  }

  Range children(int slot, long run) {
    return all(slot, run, CHILD);
  }

  /** The slot in the key of a child. */
  static int childSlot(byte[] key) {
    return Short.toUnsignedInt(ByteBuffer.wrap(key).getShort(RUN_PREFIX_BYTES + 1));
  }

  /** The number in the key of a child. */
  static long childRun(byte[] key) {
    return ByteBuffer.wrap(key).getLong(RUN_PREFIX_BYTES + 1 + Short.BYTES);
  }

  // ----------------------------------------------------------------------------------------- its journal

  /** The key of the record that ends at a position. */
  byte[] journal(int slot, long run, BranchPath branch, long last) {
    byte[] path = path(branch);
    return runKey(slot, run, JOURNAL, path.length + Long.BYTES).put(path).putLong(last).array();
  }

  /** The records of one branch that hold positions from {@code from} on. */
  Range journalFrom(int slot, long run, BranchPath branch, long from) {
    return new Range(journal(slot, run, branch, from), journal(slot, run, branch, -1));
  }

  /** The records of all branches from a place on, which {@link #journalPlace} has told; an empty one is the beginning. */
  Range journalFrom(int slot, long run, byte[] place) {
    return new Range(
        runKey(slot, run, JOURNAL, place.length).put(place).array(), runKey(slot, run, (byte) (JOURNAL + 1), 0).array());
  }

  /** Where in a run's journal a position is. */
  static byte[] journalPlace(BranchPath branch, long position) {
    byte[] path = path(branch);
    return ByteBuffer.allocate(path.length + Long.BYTES).put(path).putLong(position).array();
  }

  /** Whether a place in a journal is one in this branch. */
  static boolean isPlaceIn(byte[] place, BranchPath branch) {
    byte[] path = path(branch);
    return place.length == path.length + Long.BYTES && Arrays.equals(place, 0, path.length, path, 0, path.length);
  }

  /** The branch in the key of a journal record. */
  static BranchPath journalBranch(byte[] key) {
    return BranchPath.decode(Arrays.copyOfRange(key, RUN_PREFIX_BYTES + 2, key.length - Long.BYTES));
  }

  /** The last position of the record in the key of a journal record, or the position of a place. */
  static long journalPosition(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  // ------------------------------------------------------------------------------------------ the pieces

  private Range all(int slot, byte kind) {
    return new Range(start(slot, kind, 0), start(slot, (byte) (kind + 1), 0));
  }

  private Range before(int slot, byte kind, long timeMs) {
    return new Range(start(slot, kind, 0), slotKey(slot, kind, Long.BYTES).putLong(timeMs).array());
  }

  private Range all(int slot, long run, byte part) {
    return new Range(runKey(slot, run, part, 0).array(), runKey(slot, run, (byte) (part + 1), 0).array());
  }

  private byte[] named(int slot, long run, byte part, String name) {
    byte[] bytes = bytes(name);
    return runKey(slot, run, part, bytes.length).put(bytes).array();
  }

  private ByteBuffer slotKey(int slot, byte kind, int more) {
    return ByteBuffer.wrap(start(slot, kind, more)).position(SLOT_PREFIX_BYTES + 1);
  }

  /** The beginning of a key, and room for more. Without a buffer: whoever looks for what is due makes one for each slot. */
  private byte[] start(int slot, byte kind, int more) {
    byte[] key = new byte[SLOT_PREFIX_BYTES + 1 + more];
    System.arraycopy(prefix, 0, key, 0, Long.BYTES);
    key[Long.BYTES] = (byte) (slot >>> Byte.SIZE);
    key[Long.BYTES + 1] = (byte) slot;
    key[SLOT_PREFIX_BYTES] = kind;
    return key;
  }

  private ByteBuffer runKey(int slot, long run, byte part, int more) {
    return slotKey(slot, RUN, Long.BYTES + 1 + more).putLong(run).put(part);
  }

  private static byte[] path(BranchPath branch) {
    byte[] path = branch.encoded();
    return ByteBuffer.allocate(1 + path.length).put((byte) branch.path().size()).put(path).array();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] key, int from) {
    return new String(key, from, key.length - from, StandardCharsets.UTF_8);
  }
}
