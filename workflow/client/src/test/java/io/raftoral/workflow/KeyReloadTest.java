package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broken key file or key supplier never turns encryption off. */
@Isolated("reads what is written to System.err")
class KeyReloadTest {
  private static final byte[] VALUE = "\"Ada\"".getBytes(StandardCharsets.UTF_8);
  private static final String K1 = Base64.getEncoder().encodeToString(key(1));
  private static final String K2 = Base64.getEncoder().encodeToString(key(2));
  private static final EncryptionKeys FIRST = EncryptionKeys.NONE.withEncrypting("k1", key(1));
  private static final AesGcm READER = AesGcm.of(FIRST.withDecrypting("k2", key(2)));

  @TempDir private Path directory;
  private long version;

  private static byte[] key(int fill) {
    byte[] key = new byte[32];
    Arrays.fill(key, (byte) fill);
    return key;
  }

  private Path write(String content) throws IOException {
    Path file = Files.writeString(directory.resolve("keys"), content);
    return Files.setLastModifiedTime(file, FileTime.fromMillis(++version * 1000));
  }

  /**
   * Checks that a new value is encrypted and that other nodes can read it. Returns the ID of its
   * key.
   */
  private static String keyInUse(AesGcm codec) {
    assertThat(codec.encodes()).isTrue();
    ValueCodec.Encoded encoded = codec.encode(VALUE);
    assertThat(READER.decode(encoded)).isEqualTo(VALUE);
    return encoded.key();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " \t\n",
        "\r\n\r\n",
        "# no keys yet\n",
        "\ufeff",
        "\ufeff# none\r\n",
        "\0\0\0\0",
        "encrypt k1 \n",
        "encr"
      })
  void aFileWithoutKeysIsRejectedAtStartupAndIgnoredLater(String broken) throws IOException {
    Path file = write(broken);
    assertThatThrownBy(() -> AesGcm.withKeysIn(file))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(file.toString());

    AesGcm codec = AesGcm.withKeysIn(write("encrypt k1 " + K1 + "\n"));
    write(broken);
    assertThat(keyInUse(codec)).isEqualTo("k1");
    write("encrypt k2 " + K2 + "\n");
    assertThat(keyInUse(codec)).isEqualTo("k2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n"})
  void noPrefixOfARewrittenFileCausesPlaintextOrAnUnreadableValue(String newline)
      throws IOException {
    AesGcm codec = AesGcm.withKeysIn(write("encrypt k1 " + K1 + newline));
    String rotated =
        "# rotated" + newline + "decrypt k1 " + K1 + newline + "encrypt k2 " + K2 + newline;
    for (int length = 0; length <= rotated.length(); length++) {
      write(rotated.substring(0, length));
      assertThat(keyInUse(codec)).as("after %d characters", length).isIn("k1", "k2");
    }
    assertThat(keyInUse(codec)).isEqualTo("k2");
  }

  @Test
  void theBytesOfTheEncryptingKeyCannotChangeButThoseOfAnUnusedKeyCan() throws IOException {
    AesGcm codec = AesGcm.withKeysIn(write("encrypt k1 " + K1 + "\ndecrypt k2 " + K1 + "\n"));
    write("encrypt k1 " + K2 + "\n");
    assertThat(keyInUse(codec)).isEqualTo("k1");
    write("decrypt k1 " + K1 + "\nencrypt k2 " + K2 + "\n");
    assertThat(keyInUse(codec)).isEqualTo("k2");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "files have no file key")
  void aReplacementWithTheSameSizeAndTimeIsLoaded() throws IOException {
    Path file = write("encrypt k1 " + K1 + "\ndecrypt k2 " + K2 + "\n");
    AesGcm codec = AesGcm.withKeysIn(file);
    Path next =
        Files.writeString(
            directory.resolve("next"), "decrypt k1 " + K1 + "\nencrypt k2 " + K2 + "\n");
    Files.setLastModifiedTime(next, Files.getLastModifiedTime(file));
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    assertThat(keyInUse(codec)).isEqualTo("k2");
  }

  @Test
  void eachOutageIsLoggedOnceAndNoKeyAppearsInTheLog() throws IOException {
    Path file = write("encrypt k1 " + K1 + "\n");
    AesGcm codec = AesGcm.withKeysIn(file);
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    PrintStream original = System.err;
    QueuedLog.awaitWritten();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      Files.delete(file);
      assertThat(List.of(keyInUse(codec), keyInUse(codec))).containsOnly("k1");
      write("encrypt k1 " + K1 + "\n");
      keyInUse(codec);
      write("encrypt " + K2 + " k2\n");
      assertThat(List.of(keyInUse(codec), keyInUse(codec))).containsOnly("k1");
    } finally {
      QueuedLog.awaitWritten();
      System.setErr(original);
    }
    String text = log.toString(StandardCharsets.UTF_8);
    assertThat(text.lines().filter(line -> line.contains("Still using the last valid")))
        .hasSize(2)
        .allMatch(line -> line.contains("WARN"));
    assertThat(text).contains(file.toString()).doesNotContain(K1, K2);
  }

  @Test
  @SuppressWarnings("NullAway") // a supplier that breaks its contract
  void aBrokenSupplierFailsClosedAtFirstAndLaterKeepsTheLastKeys() {
    List<Supplier<EncryptionKeys>> brokenSuppliers =
        List.of(
            () -> null,
            () -> EncryptionKeys.NONE,
            () -> {
              throw new IllegalStateException("the vault is down");
            });
    for (Supplier<EncryptionKeys> broken : brokenSuppliers) {
      AtomicReference<Supplier<EncryptionKeys>> supplier = new AtomicReference<>(broken);
      AesGcm codec = AesGcm.of(() -> supplier.get().get());
      assertThatThrownBy(() -> Envelopes.of(codec).seal(VALUE))
          .isInstanceOf(PayloadException.class)
          .hasMessageContaining("key supplier");
      supplier.set(() -> FIRST);
      ValueCodec.Encoded before = codec.encode(VALUE);
      supplier.set(broken);
      assertThat(keyInUse(codec)).isEqualTo("k1");
      assertThat(codec.decode(before)).isEqualTo(VALUE);
    }
  }

  @Test
  void anEmptyFixedKeySetIsRejected() {
    assertThatThrownBy(() -> AesGcm.of(EncryptionKeys.NONE))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("no keys");
  }
}
