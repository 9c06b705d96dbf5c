package io.raftoral.agents;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that encrypts its values also encrypts its agents' media. */
class EncryptedMediaTest {
  @TempDir private Path data;
  @TempDir private Path store;

  private List<String> objects() throws IOException {
    List<String> objects = new ArrayList<>();
    try (Stream<Path> files = Files.list(store)) {
      for (Path file : files.toList()) {
        objects.add(Files.readString(file, ISO_8859_1));
      }
    }
    return objects;
  }

  @Test
  void stepsAndClientsStoreCiphertextAndOlderPlaintextIsEncryptedWhenRead() throws IOException {
    LargeMedia media = LargeMedia.in(MediaStore.directory(store));
    WorkflowType<String, String> edit =
        WorkflowType.of(
            "edit",
            1,
            String.class,
            String.class,
            (run, reference) ->
                run.<String>sideEffect(
                        "edit",
                        String.class,
                        _ -> media.put(media.restored(reference) + " edited").reference())
                    .withTimeout(Duration.ofMinutes(1))
                    .call());
    String old = media.put("old secret").reference();
    assertThat(objects()).containsExactly("old secret");

    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32])))
            .register(edit)
            .start()) {
      LargeMedia keyed = media.withCodecOf(node::client);
      String fresh = keyed.put("new secret").reference();
      assertThat(objects()).noneMatch(object -> object.contains("new secret"));

      assertThat(keyed.restored(node.client().start(edit, "a", old).result()))
          .isEqualTo("old secret edited");
      assertThat(keyed.restored(node.client().start(edit, "b", fresh).result()))
          .isEqualTo("new secret edited");

      assertThat(objects()).hasSize(4).noneMatch(object -> object.contains("secret"));
      assertThatThrownBy(() -> media.get(old)).hasMessageContaining("encrypted with key k");
    }
  }
}
