package io.raftoral.simulation.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.simulation.workflow.StateKey;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The protobuf fields of commands and records that the older release of {@link RollingUpgrade}
 * knows. It ignores unknown fields, so using one before the format is raised would make nodes
 * diverge silently.
 *
 * <p>The resource of its format has one line per message, with its name and field numbers.
 */
final class FormatFields {
  private static final Map<String, Set<Integer>> KNOWN = read(RollingUpgrade.OLDER_FORMAT);

  private FormatFields() {}

  private static Map<String, Set<Integer>> read(int format) {
    try (InputStream in = FormatFields.class.getResourceAsStream("/formats/" + format + ".txt")) {
      if (in == null) {
        throw new IllegalStateException("the fields of format " + format + " are missing");
      }
      return new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8))
          .lines()
          .map(line -> line.split(" "))
          .collect(
              Collectors.toMap(
                  words -> words[0],
                  words ->
                      Arrays.stream(words)
                          .skip(1)
                          .map(Integer::valueOf)
                          .collect(Collectors.toSet())));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the fields of format " + format, e);
    }
  }

  /** Returns a field of the message that the older release does not know, or null. */
  static @Nullable String unknownField(Message message) {
    String fullName = message.getDescriptorForType().getFullName();
    String name = fullName.substring(fullName.lastIndexOf(".v1.") + ".v1.".length());
    for (Map.Entry<FieldDescriptor, Object> set : message.getAllFields().entrySet()) {
      FieldDescriptor field = set.getKey();
      if (!KNOWN.getOrDefault(name, Set.of()).contains(field.getNumber())) {
        return name + "." + field.getName();
      }
      for (Object value : set.getValue() instanceof List<?> all ? all : List.of(set.getValue())) {
        Message inner =
            value instanceof Message nested
                ? nested
                : value instanceof ByteString bytes && field.getName().equals("outcomes")
                    ? parse(WorkflowProto.Outcome.getDefaultInstance(), bytes)
                    : null;
        String found = inner == null ? null : unknownField(inner);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }

  /** Returns a field of a stored record that the older release does not know, or null. */
  static @Nullable String unknownField(StateKey key, byte[] value) {
    Message prototype = key.message();
    return prototype == null ? null : unknownField(parse(prototype, ByteString.copyFrom(value)));
  }

  private static Message parse(Message prototype, ByteString bytes) {
    try {
      return prototype.getParserForType().parseFrom(bytes);
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException(
          "no " + prototype.getDescriptorForType().getName() + ": " + malformed.getMessage(),
          malformed);
    }
  }
}
