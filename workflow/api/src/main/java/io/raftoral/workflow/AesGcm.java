package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.ChangingFile;
import io.raftoral.workflow.internal.spi.ClientProvider.ValueCipher;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.spi.Providers;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;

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

  /** The minimum size, in bytes, at which compressing a value is worthwhile. */
  private static final int MIN_TO_COMPRESS = 128;

  private final ValueCipher cipher = Providers.clients().aesGcm();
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
    return new Encoded(id, cipher.encrypt(id, key, value, compress));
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
    return cipher.decrypt(id, key, value.bytes());
  }

  @Override
  public byte[] digest(byte[] value) {
    EncryptionKeys currentKeys = keys.get();
    String id = currentKeys.encrypting();
    byte[] key = id == null ? null : currentKeys.key(id);
    return id == null || key == null ? new byte[0] : cipher.digest(id, key, value);
  }
}
