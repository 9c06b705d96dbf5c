package io.raftoral.storage.table;

import io.raftoral.storage.StateStore.ValueWriter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * A batch of changes in RocksDB's own write batch format. It is passed to native code as one array
 * in one call, instead of one call and two copies per key. Encoders write keys and values in place.
 *
 * <pre>
 * batch  := sequence:8 (zero here)  count:4 (little endian)  change*
 * change := 0x01 key value  |  0x05 family key value        put        (family 0 | other families)
 *         | 0x00 key        |  0x04 family key              delete
 *         | 0x0f from to    |  0x0e family from to          delete range
 * key, value, from, to := length (varint) bytes             family := varint
 * </pre>
 *
 * <p>The format is unchanged since LevelDB, and RocksDB also uses it in its write-ahead log. {@code
 * RawBatchTest} compares it with batches built by RocksDB. Not thread-safe.
 */
public final class RawBatch {
  private static final VarHandle BIG_ENDIAN_LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle BIG_ENDIAN_INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LITTLE_ENDIAN_INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  /** What {@link #endValueWithChecksum} adds to a value. */
  public static final int CHECKSUM_BYTES = Integer.BYTES;

  private static final int HEADER_BYTES = 12;
  private static final int COUNT_OFFSET = 8;
  private static final int INITIAL_BYTES = 4 << 10;

  /** An array that grew beyond this is not kept when the batch is cleared. */
  private static final int MAX_KEPT_BYTES = 4 << 20;

  private static final byte DELETE = 0x00;
  private static final byte PUT = 0x01;
  private static final byte FAMILY_DELETE = 0x04;
  private static final byte FAMILY_PUT = 0x05;
  private static final byte FAMILY_DELETE_RANGE = 0x0e;
  private static final byte DELETE_RANGE = 0x0f;

  private final CRC32C crc = new CRC32C();
  private byte[] bytes = new byte[INITIAL_BYTES];
  private int size = HEADER_BYTES;
  private int count;
  private int keyStart;
  private int keyEnd;
  private int valueStart;

  /**
   * A key space of its own within a table; a column family of RocksDB. The numbers are part of the
   * stored format.
   */
  public enum Family {
    /**
     * The applied state. RocksDB insists on a family of this name, so the log's database has it
     * too, empty.
     */
    STATE(0, "default"),
    /** The entries of the Raft log. */
    LOG(1, "log"),
    /** What Raft must remember besides the entries. */
    META(2, "meta");

    private final int number;
    private final String storedName;

    Family(int number, String storedName) {
      this.number = number;
      this.storedName = storedName;
    }

    /** The number in batches and files. */
    public int number() {
      return number;
    }

    /** The name in the database. */
    public String storedName() {
      return storedName;
    }

    /** Returns the family with the given number. */
    public static Family ofNumber(int number) {
      for (Family family : values()) {
        if (family.number == number) {
          return family;
        }
      }
      throw new IllegalArgumentException("no column family has number " + number);
    }
  }

  /** Sets {@code key} to {@code value}; both are copied. */
  public void put(Family family, byte[] key, byte[] value) {
    beginPut(family, key.length);
    write(key);
    beginValue(value.length);
    write(value);
  }

  /** Removes {@code key}. */
  public void delete(Family family, byte[] key) {
    begin(family, DELETE, FAMILY_DELETE);
    writeVarint(key.length);
    write(key);
  }

  /** Removes all keys in {@code [from, to)}. */
  public void deleteRange(Family family, byte[] from, byte[] to) {
    begin(family, DELETE_RANGE, FAMILY_DELETE_RANGE);
    writeVarint(from.length);
    write(from);
    writeVarint(to.length);
    write(to);
  }

  /** Starts a change whose key, of exactly {@code keyLength} bytes, the caller writes next. */
  public void beginPut(Family family, int keyLength) {
    begin(family, PUT, FAMILY_PUT);
    writeVarint(keyLength);
    keyStart = size;
  }

  /**
   * After the key: starts its value, of exactly {@code valueLength} bytes, which the caller writes
   * next.
   */
  public void beginValue(int valueLength) {
    keyEnd = size;
    writeVarint(valueLength);
    valueStart = size;
  }

  /** Ends a value with the CRC32C, 4 bytes big-endian, of its key and of the value so far. */
  public void endValueWithChecksum() {
    crc.reset();
    crc.update(bytes, keyStart, keyEnd - keyStart);
    crc.update(bytes, valueStart, size - valueStart);
    ensure(CHECKSUM_BYTES);
    BIG_ENDIAN_INT.set(bytes, size, (int) crc.getValue());
    size += CHECKSUM_BYTES;
  }

  /** A value with the checksum that {@link #endValueWithChecksum} gives it. */
  public static byte[] sealed(byte[] key, byte[] value) {
    byte[] sealed = Arrays.copyOf(value, value.length + CHECKSUM_BYTES);
    BIG_ENDIAN_INT.set(sealed, value.length, checksum(key, value, value.length));
    return sealed;
  }

  /** Whether a value ends with the right checksum. */
  public static boolean isSealed(byte[] key, byte[] value) {
    int length = value.length - CHECKSUM_BYTES;
    return length >= 0 && (int) BIG_ENDIAN_INT.get(value, length) == checksum(key, value, length);
  }

  private static int checksum(byte[] key, byte[] value, int length) {
    CRC32C crc = new CRC32C();
    crc.update(key);
    crc.update(value, 0, length);
    return (int) crc.getValue();
  }

  /** Writes one byte of a key or value. */
  public void write(byte value) {
    ensure(1);
    bytes[size++] = value;
  }

  /** Writes 8 bytes of a key or value, big-endian. */
  public void write(long value) {
    ensure(Long.BYTES);
    BIG_ENDIAN_LONG.set(bytes, size, value);
    size += Long.BYTES;
  }

  /** Writes bytes of a key or value. */
  public void write(byte[] data) {
    ensure(data.length);
    System.arraycopy(data, 0, bytes, size, data.length);
    size += data.length;
  }

  /** Lets {@code value} write {@code length} bytes in place. */
  public void write(int length, ValueWriter value) {
    ensure(length);
    value.write(bytes, size);
    size += length;
  }

  /** How many changes it holds. */
  public int count() {
    return count;
  }

  /** How many bytes it will take in the write-ahead log. */
  public int sizeBytes() {
    return size;
  }

  /** Forgets all changes. */
  public void clear() {
    if (bytes.length > MAX_KEPT_BYTES) {
      bytes = new byte[INITIAL_BYTES];
    }
    size = HEADER_BYTES;
    count = 0;
  }

  /** The batch in its stored form. */
  public byte[] toByteArray() {
    return Arrays.copyOf(stored(), size);
  }

  /**
   * Returns the backing array. Its first {@link #sizeBytes()} bytes are valid until the batch
   * changes.
   */
  public byte[] stored() {
    LITTLE_ENDIAN_INT.set(bytes, COUNT_OFFSET, count);
    return bytes;
  }

  /** Returns a cursor that is valid until the batch changes. */
  public Cursor changes() {
    return new Cursor(stored(), size);
  }

  /** What a change does. */
  public enum Kind {
    /** Sets a key to a value. */
    PUT,
    /** Removes a key. */
    DELETE,
    /** Removes the range from the first key (inclusive) to the second (exclusive). */
    DELETE_RANGE
  }

  /** Iterates over an encoded batch's changes and their offsets, without copying. */
  public static final class Cursor {
    private final byte[] bytes;
    private final int end;
    private int remainingChanges;
    private int at = HEADER_BYTES;

    private Kind kind = Kind.PUT;
    private Family family = Family.STATE;
    private int firstAt;
    private int firstLength;
    private int secondAt;
    private int secondLength;

    /**
     * Creates a cursor before the first change. The batch occupies the first {@code size} bytes.
     */
    public Cursor(byte[] stored, int size) {
      this.bytes = stored;
      this.end = size;
      this.remainingChanges = (int) LITTLE_ENDIAN_INT.get(stored, COUNT_OFFSET);
    }

    /** Goes to the next change; false if there is none. */
    public boolean next() {
      if (remainingChanges == 0) {
        if (at != end) {
          throw new IllegalStateException(
              "batch of " + end + " bytes was understood up to byte " + at);
        }
        return false;
      }
      remainingChanges--;
      byte tag = bytes[at++];
      kind =
          switch (tag) {
            case PUT, FAMILY_PUT -> Kind.PUT;
            case DELETE, FAMILY_DELETE -> Kind.DELETE;
            case DELETE_RANGE, FAMILY_DELETE_RANGE -> Kind.DELETE_RANGE;
            default -> throw new IllegalStateException("batch holds an unknown change " + tag);
          };
      family =
          switch (tag) {
            case PUT, DELETE, DELETE_RANGE -> Family.STATE;
            default -> Family.ofNumber(varint());
          };
      firstLength = varint();
      firstAt = at;
      at += firstLength;
      if (kind != Kind.DELETE) {
        secondLength = varint();
        secondAt = at;
        at += secondLength;
      }
      return true;
    }

    /** What the change does. */
    public Kind kind() {
      return kind;
    }

    /** The column family of the change. */
    public Family family() {
      return family;
    }

    /** Where its key begins, or the first of two. */
    public int keyAt() {
      return firstAt;
    }

    /** Where its value begins, or the second key. */
    public int secondAt() {
      return secondAt;
    }

    /** The key, or the first of two. */
    public byte[] key() {
      return Arrays.copyOfRange(bytes, firstAt, firstAt + firstLength);
    }

    /** The value, or the second key. */
    public byte[] second() {
      return Arrays.copyOfRange(bytes, secondAt, secondAt + secondLength);
    }

    private int varint() {
      int value = 0;
      for (int shift = 0; ; shift += 7) {
        byte next = bytes[at++];
        value |= (next & 0x7f) << shift;
        if (next >= 0) {
          return value;
        }
      }
    }
  }

  private void begin(Family family, byte tag, byte familyTag) {
    if (family == Family.STATE) {
      write(tag);
    } else {
      write(familyTag);
      writeVarint(family.number());
    }
    count++;
  }

  private void writeVarint(int value) {
    ensure(5);
    int rest = value;
    while ((rest & ~0x7f) != 0) {
      bytes[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
  }

  private void ensure(int more) {
    if (bytes.length - size < more) {
      long newCapacity =
          Math.max((long) size + more, Math.min(2L * bytes.length, Integer.MAX_VALUE - 16));
      bytes = Arrays.copyOf(bytes, Math.toIntExact(newCapacity));
    }
  }
}
