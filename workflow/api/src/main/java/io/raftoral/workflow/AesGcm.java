package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.ChangingFile;
import io.raftoral.workflow.internal.spi.NodeSettings;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * A value codec that encrypts with AES-GCM, which also detects tampering.
 *
 * <pre>{@code
 * ValueCodec codec = AesGcm.withKeysIn(Path.of("/run/secrets/raftoral-keys"));      // encrypt k2 BASE64, decrypt k1 BASE64
 * }</pre>
 *
 * <p>Each value is encrypted with its own key, derived from the named key and 128 random bits. One
 * named key can therefore encrypt any number of values.
 */
public final class AesGcm implements ValueCodec {
  /** The maximum size of a decompressed value, in bytes: twice the largest allowed payload. */
  public static final int MAX_VALUE_BYTES = 2 * NodeSettings.MAX_PAYLOAD_BYTES;

  private static final byte PLAIN = 1;
  private static final byte DEFLATED = 2;
  private static final int SALT_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int HEADER_BYTES = 1 + SALT_BYTES + NONCE_BYTES;
  private static final int DIGEST_BYTES = 16;

  /** The minimum size, in bytes, at which compressing a value is worthwhile. */
  private static final int MIN_TO_COMPRESS = 128;

  private static final SecureRandom RANDOM = new SecureRandom();

  private final Supplier<EncryptionKeys> keys;
  private final boolean compresses;

  private AesGcm(Supplier<EncryptionKeys> keys, boolean compresses) {
    this.keys = keys;
    this.compresses = compresses;
  }

  /**
   * Returns a codec that uses a fixed set of keys.
   *
   * @throws ConfigurationException if there are no keys
   */
  public static AesGcm of(EncryptionKeys keys) {
    return loadEagerly(new LastValidKeys("the key set", () -> keys));
  }

  /**
   * Encrypts with the keys that a supplier provides. The supplier is called for every value, by
   * many threads, so it should cache.
   *
   * <p>If the supplier throws, returns null or no keys, stops naming a key that encrypts, or
   * changes the bytes of that key, the codec logs a warning and uses the last valid keys. Until the
   * supplier has provided valid keys once, the codec throws.
   */
  public static AesGcm of(Supplier<EncryptionKeys> keys) {
    return new AesGcm(new LastValidKeys("the key supplier", keys::get), false);
  }

  /**
   * Encrypts with the keys in a file, which is reloaded when it changes; see {@link
   * EncryptionKeys#read}. If the file later becomes missing or invalid, the codec logs a warning
   * and uses the last valid keys, as {@link #of(Supplier)} does.
   *
   * @throws ConfigurationException if the file cannot be read now, or contains no keys
   */
  public static AesGcm withKeysIn(Path file) {
    return loadEagerly(
        new LastValidKeys(file.toString(), new ChangingFile<>(file, EncryptionKeys::read)));
  }

  private static AesGcm loadEagerly(LastValidKeys keys) {
    Objects.requireNonNull(keys.get());
    return new AesGcm(keys, false);
  }

  /**
   * Returns a copy that compresses values before encrypting them, if that makes them smaller. The
   * encrypted length then leaks information about the content, so do not use this for values that
   * mix untrusted input with secrets.
   */
  public AesGcm withCompression() {
    return new AesGcm(keys, true);
  }

  @Override
  public boolean encodes() {
    return keys.get().encrypting() != null;
  }

  @Override
  public Encoded encode(byte[] value) {
    return encode(
        value, compresses && value.length >= MIN_TO_COMPRESS && value.length <= MAX_VALUE_BYTES);
  }

  Encoded encode(byte[] value, boolean compress) {
    EncryptionKeys currentKeys = keys.get();
    String id = currentKeys.encrypting();
    byte[] key = id == null ? null : currentKeys.key(id);
    if (id == null || key == null) {
      throw new PayloadException("there is no key to encrypt with, only " + currentKeys);
    }
    byte[] deflated = compress ? deflate(value) : null;
    byte[] content = deflated == null ? value : deflated;
    byte[] header = new byte[HEADER_BYTES];
    RANDOM.nextBytes(header);
    header[0] = deflated == null ? PLAIN : DEFLATED;
    try {
      Cipher cipher = cipher(Cipher.ENCRYPT_MODE, id, key, header);
      byte[] bytes = Arrays.copyOf(header, HEADER_BYTES + content.length + TAG_BYTES);
      cipher.doFinal(content, 0, content.length, bytes, HEADER_BYTES);
      return new Encoded(id, bytes);
    } catch (GeneralSecurityException unavailable) {
      throw new PayloadException("key " + id + " cannot encrypt: " + unavailable, unavailable);
    }
  }

  @Override
  public byte[] decode(Encoded value) {
    String id = value.key();
    EncryptionKeys currentKeys = keys.get();
    byte[] key = currentKeys.key(id);
    if (key == null) {
      throw new PayloadException(
          "encryption key " + id + " is missing: add it to " + currentKeys.ids());
    }
    byte[] bytes = value.bytes();
    if (bytes.length < HEADER_BYTES + TAG_BYTES || bytes[0] != PLAIN && bytes[0] != DEFLATED) {
      throw new PayloadException(
          "the value was encrypted by another codec, or by a newer release of this one");
    }
    byte[] content;
    try {
      content =
          cipher(Cipher.DECRYPT_MODE, id, key, Arrays.copyOf(bytes, HEADER_BYTES))
              .doFinal(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES);
    } catch (AEADBadTagException badTag) {
      throw new PayloadException(
          "encryption key "
              + id
              + " differs from the key that encrypted the value, or the value was modified",
          badTag);
    } catch (GeneralSecurityException unavailable) {
      throw new PayloadException("key " + id + " cannot decrypt: " + unavailable, unavailable);
    }
    return bytes[0] == DEFLATED ? inflate(content) : content;
  }

  /**
   * Creates a cipher whose key is derived from {@code key} and the header's salt. The key ID and
   * the header (format byte, salt and nonce) are not encrypted, but changing them makes decryption
   * fail.
   */
  private static Cipher cipher(int mode, String id, byte[] key, byte[] header)
      throws GeneralSecurityException {
    byte[] derivedKey =
        mac(
            key,
            ByteBuffer.allocate(1 + SALT_BYTES).put((byte) 'e').put(header, 1, SALT_BYTES).array());
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        new SecretKeySpec(derivedKey, 0, key.length, "AES"),
        new GCMParameterSpec(TAG_BYTES * Byte.SIZE, header, 1 + SALT_BYTES, NONCE_BYTES));
    cipher.updateAAD(id.getBytes(StandardCharsets.UTF_8));
    cipher.updateAAD(header, 0, 1);
    return cipher;
  }

  private static byte[] mac(byte[] key, byte[] message) throws GeneralSecurityException {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    return mac.doFinal(message);
  }

  @Override
  public byte[] digest(byte[] value) {
    EncryptionKeys currentKeys = keys.get();
    String id = currentKeys.encrypting();
    byte[] key = id == null ? null : currentKeys.key(id);
    if (key == null) {
      return new byte[0];
    }
    try {
      return Arrays.copyOf(mac(mac(key, new byte[] {'d'}), value), DIGEST_BYTES);
    } catch (GeneralSecurityException unavailable) {
      throw new PayloadException(
          "key " + id + " cannot compute a digest: " + unavailable, unavailable);
    }
  }

  /** Compresses a value. Returns null if the result would not be shorter. */
  private static byte @Nullable [] deflate(byte[] value) {
    Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
    try {
      deflater.setInput(value);
      deflater.finish();
      byte[] out = new byte[value.length - 1];
      int length = deflater.deflate(out);
      return deflater.finished() ? Arrays.copyOf(out, length) : null;
    } finally {
      deflater.end();
    }
  }

  private static byte[] inflate(byte[] deflated) {
    Inflater inflater = new Inflater(true);
    try {
      inflater.setInput(deflated);
      ByteArrayOutputStream value = new ByteArrayOutputStream();
      byte[] part = new byte[8192];
      while (!inflater.finished()) {
        int length = inflater.inflate(part);
        if (length == 0 && !inflater.finished()) {
          throw new PayloadException("a compressed value is truncated");
        }
        value.write(part, 0, length);
        if (value.size() > MAX_VALUE_BYTES) {
          throw new PayloadException(
              "a compressed value exceeds the limit of " + MAX_VALUE_BYTES + " bytes");
        }
      }
      return value.toByteArray();
    } catch (DataFormatException malformed) {
      throw new PayloadException("a compressed value cannot be read", malformed);
    } finally {
      inflater.end();
    }
  }
}
