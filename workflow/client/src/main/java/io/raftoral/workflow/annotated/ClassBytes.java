package io.raftoral.workflow.annotated;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** A minimal class file parser for {@link Wrappers}: the constant pool and method bytecode. */
final class ClassBytes {
  private static final int CONSTANT_COUNT_OFFSET = 8;
  private static final int STATIC = 0x0008;

  private final ByteBuffer file;
  private final int[] constantOffsets;
  private final int constantPoolEnd;

  ClassBytes(byte[] bytes) {
    file = ByteBuffer.wrap(bytes);
    constantOffsets = new int[unsignedShort(CONSTANT_COUNT_OFFSET)];
    int offset = CONSTANT_COUNT_OFFSET + Short.BYTES;
    for (int i = 1; i < constantOffsets.length; i++) {
      constantOffsets[i] = offset;
      int tag = file.get(offset);
      offset +=
          switch (tag) {
            case 1 -> 3 + unsignedShort(offset + 1);
            case 7, 8, 16, 19, 20 -> 3;
            case 15 -> 4;
            case 5, 6 -> 9;
            default -> 5;
          };
      if (tag == 5 || tag == 6) {
        i++; // Longs and doubles take two constant pool slots.
      }
    }
    constantPoolEnd = offset;
  }

  /** A method's instructions. */
  record Code(boolean isStatic, ByteBuffer instructions) {}

  /** The instructions of a method; null if there is no such method, or if it has none. */
  @Nullable Code code(String name, String descriptor) {
    int interfaces = constantPoolEnd + 6;
    int offset = afterMembers(interfaces + 2 + 2 * unsignedShort(interfaces));
    int methods = unsignedShort(offset);
    offset += 2;
    for (int i = 0; i < methods; i++) {
      if (utf8(unsignedShort(offset + 2)).equals(name)
          && utf8(unsignedShort(offset + 4)).equals(descriptor)) {
        return code(offset);
      }
      offset = afterMember(offset);
    }
    return null;
  }

  private @Nullable Code code(int method) {
    int attributes = unsignedShort(method + 6);
    int offset = method + 8;
    for (int i = 0; i < attributes; i++) {
      if (utf8(unsignedShort(offset)).equals("Code")) {
        // Name and length of the attribute, then sizes of stack and locals, and the length of the
        // instructions.
        return new Code(
            (unsignedShort(method) & STATIC) != 0,
            file.slice(offset + 14, file.getInt(offset + 10)));
      }
      offset = afterAttribute(offset);
    }
    return null;
  }

  /** Resolves a method reference in the constant pool. */
  Wrappers.Call call(int constant) {
    int offset = constantOffsets[constant];
    int nameAndType = constantOffsets[unsignedShort(offset + 3)];
    return new Wrappers.Call(
        utf8(unsignedShort(constantOffsets[unsignedShort(offset + 1)] + 1)),
        utf8(unsignedShort(nameAndType + 1)),
        utf8(unsignedShort(nameAndType + 3)));
  }

  private int afterMembers(int offset) {
    int count = unsignedShort(offset);
    int next = offset + 2;
    for (int i = 0; i < count; i++) {
      next = afterMember(next);
    }
    return next;
  }

  /** Fields and methods alike have flags, a name, a descriptor, and attributes. */
  private int afterMember(int offset) {
    int count = unsignedShort(offset + 6);
    int next = offset + 8;
    for (int i = 0; i < count; i++) {
      next = afterAttribute(next);
    }
    return next;
  }

  private int afterAttribute(int offset) {
    return offset + 6 + file.getInt(offset + 2);
  }

  private int unsignedShort(int offset) {
    return file.getShort(offset) & 0xFFFF;
  }

  private String utf8(int constant) {
    int offset = constantOffsets[constant];
    return new String(file.array(), offset + 3, unsignedShort(offset + 1), StandardCharsets.UTF_8);
  }
}
