package io.raftoral.workflow.internal.payload;

import static java.io.ObjectStreamConstants.STREAM_MAGIC;
import static java.io.ObjectStreamConstants.STREAM_VERSION;
import static java.io.ObjectStreamConstants.TC_CLASSDESC;
import static java.io.ObjectStreamConstants.TC_ENDBLOCKDATA;
import static java.io.ObjectStreamConstants.TC_NULL;
import static java.io.ObjectStreamConstants.TC_OBJECT;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.io.Serializable;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Creates an exception with given field values, without calling its constructors. Deserialization
 * is the only way to do that with {@code java.base} alone, and may still assign final fields under
 * JEP 500.
 *
 * <p>An instance of the nearest JDK superclass is serialized, and the subclasses are added to that
 * stream. Class descriptors and object values bypass the stream, so stored data never chooses what
 * is deserialized.
 */
final class ExceptionStream {
  /** Stands for an object value in the stream. */
  private record Placeholder() implements Serializable {}

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final DataOutputStream out = new DataOutputStream(bytes);
  private final Deque<ObjectStreamClass> descriptors = new ArrayDeque<>();
  private final Deque<Object> objects = new ArrayDeque<>();

  private ExceptionStream() {}

  /**
   * Returns an instance of {@code type} with the state of {@code base} and the given fields.
   *
   * @throws IOException if the class customizes its serialization, or a serial filter rejects it
   */
  static Exception create(Class<?> type, Exception base, Map<Field, Object> values)
      throws IOException, ReflectiveOperationException {
    List<ObjectStreamClass> subclasses = new ArrayList<>();
    for (Class<?> each = type; each != base.getClass(); each = each.getSuperclass()) {
      if (ExceptionFields.customizesSerialization(each)) {
        throw new InvalidClassException(each.getName(), "custom serialization");
      }
      subclasses.add(ObjectStreamClass.lookup(each));
    }
    base.setStackTrace(new StackTraceElement[0]);
    ExceptionStream stream = new ExceptionStream();
    stream.writeBase(base, subclasses);
    for (ObjectStreamClass subclass : subclasses.reversed()) {
      for (ObjectStreamField field : subclass.getFields()) {
        stream.writeValue(field, values.get(subclass.forClass().getDeclaredField(field.getName())));
      }
    }
    Exception created = stream.read();
    created.fillInStackTrace();
    return created;
  }

  private void writeBase(Exception base, List<ObjectStreamClass> subclasses) throws IOException {
    out.writeShort(STREAM_MAGIC);
    out.writeShort(STREAM_VERSION);
    out.write(TC_OBJECT);
    ByteArrayOutputStream serialized = new ByteArrayOutputStream();
    try (ObjectOutputStream writer =
        new ObjectOutputStream(serialized) {
          @Override
          protected void writeClassDescriptor(ObjectStreamClass descriptor) {
            descriptors.add(descriptor);
          }
        }) {
      for (ObjectStreamClass subclass : subclasses) {
        writeDescriptor(subclass);
        // Uses up the descriptor's handle, so that the back references in the base stay correct.
        writer.writeUnshared("");
      }
      writer.flush();
      serialized.reset();
      writer.writeObject(base);
    }
    // Without its TC_OBJECT, the base continues the chain of superclass descriptors.
    out.write(serialized.toByteArray(), 1, serialized.size() - 1);
  }

  private void writeDescriptor(ObjectStreamClass descriptor) throws IOException {
    descriptors.add(descriptor);
    out.write(TC_CLASSDESC);
    out.write(TC_ENDBLOCKDATA);
  }

  private void writeValue(ObjectStreamField field, @Nullable Object given) throws IOException {
    Object value = given != null ? given : Array.get(Array.newInstance(field.getType(), 1), 0);
    if (value == null) {
      out.write(TC_NULL);
      return;
    }
    switch (field.getTypeCode()) {
      case 'Z' -> out.writeBoolean((Boolean) value);
      case 'B' -> out.writeByte((Byte) value);
      case 'C' -> out.writeChar((Character) value);
      case 'S' -> out.writeShort((Short) value);
      case 'I' -> out.writeInt((Integer) value);
      case 'J' -> out.writeLong((Long) value);
      case 'F' -> out.writeFloat((Float) value);
      case 'D' -> out.writeDouble((Double) value);
      default -> {
        objects.add(value);
        out.write(TC_OBJECT);
        writeDescriptor(ObjectStreamClass.lookup(Placeholder.class));
        out.write(TC_NULL);
      }
    }
  }

  private Exception read() throws IOException, ClassNotFoundException {
    try (Reader reader = new Reader()) {
      return (Exception) reader.readObject();
    }
  }

  private final class Reader extends ObjectInputStream {
    Reader() throws IOException {
      super(new ByteArrayInputStream(bytes.toByteArray()));
      enableResolveObject(true);
    }

    @Override
    protected ObjectStreamClass readClassDescriptor() {
      return descriptors.remove();
    }

    @Override
    protected Class<?> resolveClass(ObjectStreamClass descriptor) {
      return descriptor.forClass();
    }

    @Override
    protected Object resolveObject(Object object) {
      return object instanceof Placeholder ? objects.remove() : object;
    }
  }
}
