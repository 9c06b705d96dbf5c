package io.raftoral.workflow.annotated;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** A minimal class file parser for {@link Wrappers}: the constant pool and method bytecode. */
final class ClassBytes {
  private static final int CONSTANTS = 8;
  private static final int STATIC = 0x0008;

  private final ByteBuffer file;
  private final int[] constants;
  private final int end;

  ClassBytes(byte[] bytes) {
    file = ByteBuffer.wrap(bytes);
    constants = new int[unsigned(CONSTANTS)];
    int at = CONSTANTS + Short.BYTES;
    for (int i = 1; i < constants.length; i++) {
      constants[i] = at;
      int tag = file.get(at);
      at +=
          switch (tag) {
            case 1 -> 3 + unsigned(at + 1);
            case 7, 8, 16, 19, 20 -> 3;
            case 15 -> 4;
            case 5, 6 -> 9;
            default -> 5;
          };
      if (tag == 5 || tag == 6) {
        i++; // Longs and doubles take two constant pool slots.
      }
    }
    end = at;
  }

  /** A method's instructions. */
  record Code(boolean isStatic, ByteBuffer instructions) {}

  /** The instructions of a method; null if there is no such method, or if it has none. */
  @Nullable Code code(String name, String descriptor) {
    int interfaces = end + 6;
    int at = afterMembers(interfaces + 2 + 2 * unsigned(interfaces));
    int methods = unsigned(at);
    at += 2;
    for (int i = 0; i < methods; i++) {
      if (text(unsigned(at + 2)).equals(name) && text(unsigned(at + 4)).equals(descriptor)) {
        return code(at);
      }
      at = afterMember(at);
    }
    return null;
  }

  private @Nullable Code code(int method) {
    int attributes = unsigned(method + 6);
    int at = method + 8;
    for (int i = 0; i < attributes; i++) {
      if (text(unsigned(at)).equals("Code")) {
        // Name and length of the attribute, then sizes of stack and locals, and the length of the
        // instructions.
        return new Code(
            (unsigned(method) & STATIC) != 0, file.slice(at + 14, file.getInt(at + 10)));
      }
      at = afterAttribute(at);
    }
    return null;
  }

  /** Resolves a method reference in the constant pool. */
  Wrappers.Call call(int constant) {
    int at = constants[constant];
    int named = constants[unsigned(at + 3)];
    return new Wrappers.Call(
        text(unsigned(constants[unsigned(at + 1)] + 1)),
        text(unsigned(named + 1)),
        text(unsigned(named + 3)));
  }

  private int afterMembers(int at) {
    int count = unsigned(at);
    int next = at + 2;
    for (int i = 0; i < count; i++) {
      next = afterMember(next);
    }
    return next;
  }

  /** Fields and methods alike have flags, a name, a descriptor, and attributes. */
  private int afterMember(int at) {
    int count = unsigned(at + 6);
    int next = at + 8;
    for (int i = 0; i < count; i++) {
      next = afterAttribute(next);
    }
    return next;
  }

  private int afterAttribute(int at) {
    return at + 6 + file.getInt(at + 2);
  }

  private int unsigned(int at) {
    return file.getShort(at) & 0xFFFF;
  }

  private String text(int constant) {
    int at = constants[constant];
    return new String(file.array(), at + 3, unsigned(at + 1), StandardCharsets.UTF_8);
  }
}
