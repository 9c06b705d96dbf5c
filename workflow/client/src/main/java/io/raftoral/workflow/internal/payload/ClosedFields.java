package io.raftoral.workflow.internal.payload;

import static java.io.ObjectStreamConstants.TC_ENDBLOCKDATA;
import static java.io.ObjectStreamConstants.TC_NULL;
import static java.io.ObjectStreamConstants.TC_REFERENCE;
import static java.io.ObjectStreamConstants.TC_STRING;
import static java.io.ObjectStreamConstants.baseWireHandle;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.io.OutputStream;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of an exception whose package is not open. Reflection may not, but serialization
 * may, so this is the reverse of {@link ExceptionStream}. Every object that the exception refers to
 * is replaced by an empty string, which leaves a stream of just its own fields.
 */
final class ClosedFields {
  private final List<ObjectStreamClass> classes = new ArrayList<>();

  /** The exception and the replaced objects, in the order of their stream handles. */
  private final List<Object> objects = new ArrayList<>();

  private int objectsRead = 1;

  private ClosedFields() {}

  /** Returns a field's value. The exception's classes must not customize their serialization. */
  static @Nullable Object get(Field wanted, Throwable thrown) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    ClosedFields stream = new ClosedFields();
    try (Writer writer = stream.new Writer(bytes)) {
      writer.writeObject(thrown);
    }
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()));
    // The header, TC_OBJECT, two tags for each class descriptor, and TC_NULL.
    in.skipNBytes(6 + 2L * stream.classes.size());
    for (ObjectStreamClass type : stream.classes.reversed()) {
      for (ObjectStreamField field : type.getFields()) {
        Object value = stream.read(field, in);
        if (type.forClass() == wanted.getDeclaringClass()
            && field.getName().equals(wanted.getName())) {
          return resolveProxy(value);
        }
      }
      if (Stream.of(type.forClass().getDeclaredMethods())
              .anyMatch(each -> each.getName().equals("writeObject"))
          && in.readByte() != TC_ENDBLOCKDATA) {
        break;
      }
    }
    throw new IOException(wanted + " is not in the serialized form");
  }

  /**
   * Dates and immutable collections have replaced themselves with a serialization proxy, which only
   * deserialization resolves. Objects of application classes bypass that stream.
   */
  private static @Nullable Object resolveProxy(@Nullable Object value) throws IOException {
    if (value == null
        || !RoundTripCheck.isPlatform(value.getClass())
        || Modifier.isPublic(value.getClass().getModifiers())) {
      return value;
    }
    record Placeholder(int index) implements Serializable {}
    List<Object> bypassed = new ArrayList<>();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out =
        new ObjectOutputStream(bytes) {
          {
            enableReplaceObject(true);
          }

          @Override
          protected Object replaceObject(Object object) {
            if (object.getClass().getClassLoader() == null) {
              return object;
            }
            bypassed.add(object);
            return new Placeholder(bypassed.size() - 1);
          }
        }) {
      out.writeObject(value);
    }
    try (ObjectInputStream in =
        new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())) {
          {
            enableResolveObject(true);
          }

          @Override
          protected Object resolveObject(Object object) {
            return object instanceof Placeholder(int index) ? bypassed.get(index) : object;
          }
        }) {
      return in.readObject();
    } catch (ClassNotFoundException missing) {
      throw new IOException(missing);
    }
  }

  private final class Writer extends ObjectOutputStream {
    Writer(OutputStream out) throws IOException {
      super(out);
      enableReplaceObject(true);
    }

    @Override
    protected void writeClassDescriptor(ObjectStreamClass descriptor) throws IOException {
      if (!Throwable.class.isAssignableFrom(descriptor.forClass()) || objects.size() > 1) {
        throw new IOException("a field holds " + descriptor.forClass());
      }
      classes.add(descriptor);
    }

    @Override
    protected Object replaceObject(Object object) {
      objects.add(object);
      // A new string gets its own handle.
      return objects.size() == 1 ? object : new String(new char[0]);
    }
  }

  private @Nullable Object read(ObjectStreamField field, DataInputStream in) throws IOException {
    return switch (field.getTypeCode()) {
      case 'Z' -> in.readBoolean();
      case 'B' -> in.readByte();
      case 'C' -> in.readChar();
      case 'S' -> in.readShort();
      case 'I' -> in.readInt();
      case 'J' -> in.readLong();
      case 'F' -> in.readFloat();
      case 'D' -> in.readDouble();
      default ->
          switch (in.readByte()) {
            case TC_NULL -> null;
            case TC_REFERENCE -> objects.get(in.readInt() - baseWireHandle - classes.size());
            case TC_STRING -> {
              in.readUTF();
              yield objects.get(objectsRead++);
            }
            default -> throw new IOException(field + " has an unexpected form");
          };
    };
  }
}
