package io.raftoral.storage.rocksdb;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * The result of verifying a RocksDB write-ahead log or manifest, one block at a time. RocksDB's own
 * reader takes a corrupt length in the last block for the end of the file, and loops forever on
 * some corrupt types.
 *
 * <pre>
 * file  := block of 32 KiB*
 * block := (checksum:4 length:2 type:1 data)* and less than 7 bytes of padding; little-endian
 * </pre>
 *
 * @param validBytes the end of the last whole record before the first invalid fragment
 * @param hasLaterRecord whether a record begins after the invalid fragment, which is therefore not
 *     just a torn last write. False if the file continues with an unwritten sector, because a power
 *     failure can keep later sectors and lose earlier ones
 * @param hangsRocksDb whether the invalid fragment has the type of a recycled log
 * @param isCutOff whether the only possible fault is that the file ends within a record
 */
record RecordScan(long validBytes, boolean hasLaterRecord, boolean hangsRocksDb, boolean isCutOff) {
  /** The offset of a fragment's type, which is never zero. */
  static final int TYPE_AT = 6;

  private static final int BLOCK_BYTES = 32 << 10;
  private static final int SECTOR_BYTES = 512;
  private static final int HEADER_BYTES = 7;
  private static final int LENGTH_AT = 4;

  // A record is one full fragment, or a first, any middle ones and a last.
  private static final int FULL = 1;
  private static final int FIRST = 2;
  private static final int MIDDLE = 3;

  static RecordScan of(Path file) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    long validBytes = 0;
    int invalidType = -1;
    boolean isCutOff = true;
    try (InputStream in = Files.newInputStream(file)) {
      for (long start = 0; block.limit() == BLOCK_BYTES; start += BLOCK_BYTES) {
        block.limit(in.readNBytes(block.array(), 0, BLOCK_BYTES));
        for (int at = 0; at + HEADER_BYTES <= block.limit(); ) {
          int type = Byte.toUnsignedInt(block.get(at + TYPE_AT));
          if (invalidType >= 0) {
            if ((type == FULL || type == FIRST) && isValid(block, at)) {
              return new RecordScan(validBytes, true, isRecycled(invalidType), false);
            }
            at++;
          } else if (isValid(block, at)) {
            at = end(block, at);
            validBytes = type == FIRST || type == MIDDLE ? validBytes : start + at;
          } else if (validBytes > 0 && start + at == validBytes && isUnwritten(block, at)) {
            // Zeros at offset 0 are different: another program has emptied the open file.
            return new RecordScan(validBytes, false, isRecycled(type), false);
          } else {
            invalidType = type;
            isCutOff = block.limit() < BLOCK_BYTES && end(block, at) > block.limit();
          }
        }
      }
    }
    return new RecordScan(validBytes, false, isRecycled(invalidType), isCutOff);
  }

  /** Whether the rest of the sector contains only zeros. */
  private static boolean isUnwritten(ByteBuffer block, int at) {
    int end = Math.min(block.limit(), (at / SECTOR_BYTES + 1) * SECTOR_BYTES);
    return IntStream.range(at, end).allMatch(each -> block.get(each) == 0);
  }

  private static boolean isRecycled(int type) {
    return type >= 5 && type <= 8 || type == 11 || type == 131;
  }

  private static int end(ByteBuffer block, int at) {
    return at + HEADER_BYTES + Short.toUnsignedInt(block.getShort(at + LENGTH_AT));
  }

  private static boolean isValid(ByteBuffer block, int at) {
    if (end(block, at) > block.limit()) {
      return false;
    }
    CRC32C crc = new CRC32C();
    crc.update(block.slice(at + TYPE_AT, end(block, at) - at - TYPE_AT));
    // The format stores checksums rotated and offset.
    return block.getInt(at) == Integer.rotateRight((int) crc.getValue(), 15) + 0xa282ead8;
  }
}
