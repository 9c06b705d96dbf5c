package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ValueCodec.Encoded;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AesGcmTest {
  private static final byte[] VALUE =
      "{\"name\":\"Customer 001\",\"iban\":\"GB29 NWBK 6016\"}".getBytes(StandardCharsets.UTF_8);

  private static byte[] key(int bytes, int content) {
    byte[] key = new byte[bytes];
    Arrays.fill(key, (byte) content);
    return key;
  }

  private final EncryptionKeys initialKeys = EncryptionKeys.NONE.withEncrypting("k1", key(32, 1));

  @ParameterizedTest
  @ValueSource(ints = {16, 32})
  void encryptionRoundTripsWithADifferentCiphertextEachTime(int keyBytes) {
    AesGcm codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", key(keyBytes, 7)));
    Encoded one = codec.encode(VALUE);
    Encoded other = codec.encode(VALUE);
    assertThat(codec.decode(one)).isEqualTo(VALUE);
    assertThat(one.bytes()).isNotEqualTo(other.bytes());
    assertThat(new String(one.bytes(), StandardCharsets.ISO_8859_1)).doesNotContain("Ada", "NWBK");
    assertThat(codec.decode(codec.encode(new byte[0]))).isEmpty();
  }

  @Test
  void aNewKeyEncryptsAndTheOldOneStillReads() {
    AesGcm before = AesGcm.of(initialKeys);
    AesGcm after = AesGcm.of(initialKeys.withEncrypting("k2", key(16, 2)));
    assertThat(after.encode(VALUE).key()).isEqualTo("k2");
    assertThat(after.decode(before.encode(VALUE))).isEqualTo(VALUE);
    assertThatThrownBy(() -> before.decode(after.encode(VALUE)))
        .isInstanceOf(PayloadException.class)
        .hasMessageContaining("encryption key k2 is missing");
  }

  @Test
  void decryptOnlyKeysLeaveNewValuesUnencrypted() {
    AesGcm codec = AesGcm.of(EncryptionKeys.NONE.withDecrypting("k1", key(32, 1)));
    assertThat(codec.encodes()).isFalse();
    assertThat(codec.decode(AesGcm.of(initialKeys).encode(VALUE))).isEqualTo(VALUE);
  }

  @Test
  void anyTamperingIsDetected() {
    AesGcm codec = AesGcm.of(initialKeys.withDecrypting("k9", key(32, 1)));
    Encoded good = codec.encode(VALUE);
    for (int i = 0; i < good.bytes().length; i++) {
      byte[] changed = good.bytes().clone();
      changed[i] ^= 1;
      assertThatThrownBy(() -> codec.decode(new Encoded("k1", changed)))
          .isInstanceOf(PayloadException.class);
    }
    assertThatThrownBy(() -> codec.decode(new Encoded("k9", good.bytes())))
        .hasMessageContaining("differs from the key that encrypted the value");
    assertThatThrownBy(() -> codec.decode(new Encoded("k1", Arrays.copyOf(good.bytes(), 20))))
        .isInstanceOf(PayloadException.class);
  }

  @Test
  void equalValuesHaveOneDigestAsLongAsTheKeyIsTheSame() {
    AesGcm codec = AesGcm.of(initialKeys);
    assertThat(codec.digest(VALUE))
        .isEqualTo(AesGcm.of(initialKeys).digest(VALUE.clone()))
        .hasSize(16);
    assertThat(codec.digest(VALUE)).isNotEqualTo(codec.digest(new byte[] {1}));
    assertThat(codec.digest(VALUE))
        .isNotEqualTo(AesGcm.of(initialKeys.withEncrypting("k2", key(32, 2))).digest(VALUE));
  }

  @Test
  void largeValuesAreCompressedAndOversizedOnesAreRejected() {
    AesGcm codec = AesGcm.of(initialKeys).withCompression();
    byte[] text = "all work and no play ".repeat(500).getBytes(StandardCharsets.UTF_8);
    Encoded encoded = codec.encode(text);
    assertThat(encoded.bytes()).hasSizeLessThan(text.length / 10);
    assertThat(AesGcm.of(initialKeys).decode(encoded)).isEqualTo(text);
    assertThat(codec.decode(codec.encode(VALUE))).isEqualTo(VALUE);
    byte[] large = new byte[AesGcm.MAX_VALUE_BYTES + 1];
    assertThat(codec.decode(codec.encode(large))).isEqualTo(large);
    Encoded bomb = codec.encode(large, true);
    assertThat(bomb.bytes()).hasSizeLessThan(100_000);
    assertThatThrownBy(() -> codec.decode(bomb))
        .hasMessageContaining("exceeds the limit of " + AesGcm.MAX_VALUE_BYTES);
  }

  @Test
  void aKeyFileIsReloadedWhenItChanges(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("keys");
    String old = Base64.getEncoder().encodeToString(key(32, 1));
    Files.writeString(file, "# since May\n\nencrypt k1 " + old + "\n");
    AesGcm codec = AesGcm.withKeysIn(file);
    Encoded before = codec.encode(VALUE);
    Files.writeString(
        file,
        "decrypt k1 "
            + old
            + "\nencrypt k2 "
            + Base64.getEncoder().encodeToString(key(16, 2))
            + "\n");
    Files.setLastModifiedTime(file, FileTime.fromMillis(1));
    assertThat(codec.encode(VALUE).key()).isEqualTo("k2");
    assertThat(codec.decode(before)).isEqualTo(VALUE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aKeyFileWithAByteOrderMarkIsRejectedWithoutItsKey(String charset, @TempDir Path directory)
      throws IOException {
    String key = Base64.getEncoder().encodeToString(key(32, 1));
    String lines = "encrypt k1 " + key + "\r\n# für später\r\n";
    Path file = Files.writeString(directory.resolve("keys"), lines);
    assertThat(EncryptionKeys.read(file).key("k1")).isEqualTo(key(32, 1));
    Files.writeString(file, "\ufeff" + lines, Charset.forName(charset));
    assertThatThrownBy(() -> EncryptionKeys.read(file))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContainingAll("line 1", "save it as UTF-8 without a byte order mark")
        .hasMessageNotContaining(key);
  }

  @Test
  void aKeyFileInALegacyCodePageIsRejectedWithThePosition(@TempDir Path directory)
      throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("keys"), "# keys\n# für später\n", StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> EncryptionKeys.read(file))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("keys, line 2 is not plain text: save it as UTF-8");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "encrypt k1",
        "encrypt k1 !!!",
        "encrypt k1 c2hvcnQ=",
        "sign k1 AAAAAAAAAAAAAAAAAAAAAA==",
        "encrypt k/1 AAAAAAAAAAAAAAAAAAAAAA==",
        "encrypt k1 AAAAAAAAAAAAAAAAAAAAAA==\nencrypt k2 AAAAAAAAAAAAAAAAAAAAAA==",
        "encrypt k1 AAAAAAAAAAAAAAAAAAAAAA==\ndecrypt k1 BAAAAAAAAAAAAAAAAAAAAA=="
      })
  void anInvalidKeyFileIsRejectedWithoutQuotingKeys(String content, @TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("keys"), content);
    assertThatThrownBy(() -> AesGcm.withKeysIn(file))
        .isInstanceOf(ConfigurationException.class)
        .satisfies(
            refused -> assertThat(refused.getMessage()).doesNotContain("AAAA", "c2hv", "!!!"));
  }
}
