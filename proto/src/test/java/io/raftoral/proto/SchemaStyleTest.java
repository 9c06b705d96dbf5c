package io.raftoral.proto;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.raftoral.proto.v1.BackupProto;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.RaftMessage;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.proto.v1.WorkflowProto;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the naming rules of <a href="https://buf.build/docs/lint/rules">buf lint</a>, except for
 * enum zero values, which can have a meaning in stored data.
 */
@Tag("quick")
class SchemaStyleTest {
  static Stream<FileDescriptor> files() {
    return Stream.of(
        BackupProto.getDescriptor(),
        ClientProto.getDescriptor(),
        RaftMessage.getDescriptor().getFile(),
        Hello.getDescriptor().getFile(),
        ServerProto.getDescriptor(),
        WorkflowProto.getDescriptor());
  }

  @ParameterizedTest
  @MethodSource("files")
  void valuesOfAnEnumBeginWithItsName(FileDescriptor file) {
    Stream<EnumDescriptor> nested =
        messages(file).flatMap(message -> message.getEnumTypes().stream());
    assertThat(Stream.concat(file.getEnumTypes().stream(), nested))
        .allSatisfy(type -> {
          String prefix =
              type.getName().replaceAll("(?<=[a-z0-9])(?=[A-Z])", "_").toUpperCase(Locale.ROOT)
                  + "_";
          assertThat(type.getValues())
              .allMatch(value -> value.getName().startsWith(prefix), "begins with " + prefix);
        });
  }

  @ParameterizedTest
  @MethodSource("files")
  void fieldsAreInSnakeCaseAndMessagesInPascalCase(FileDescriptor file) {
    assertThat(messages(file))
        .isNotEmpty()
        .allMatch(message -> message.getName().matches("([A-Z][a-z0-9]*)+"))
        .flatMap(Descriptor::getFields)
        .allMatch(field -> field.getName().matches("[a-z][a-z0-9]*(_[a-z0-9]+)*"));
  }

  private static Stream<Descriptor> messages(FileDescriptor file) {
    return file.getMessageTypes().stream().flatMap(SchemaStyleTest::withNested);
  }

  private static Stream<Descriptor> withNested(Descriptor message) {
    return Stream.concat(
        Stream.of(message), message.getNestedTypes().stream().flatMap(SchemaStyleTest::withNested));
  }
}
