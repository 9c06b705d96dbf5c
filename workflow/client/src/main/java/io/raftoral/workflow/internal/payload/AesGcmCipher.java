package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.spi.ClientProvider.ValueCipher;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** The stored form of the values that {@link AesGcm} encrypts. */
public final class AesGcmCipher implements ValueCipher {
  private static final byte PLAIN = 1;
  private static final byte DEFLATED = 2;
  private static final int SALT_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int HEADER_BYTES = 1 + SALT_BYTES + NONCE_BYTES;
  private static final int DIGEST_BYTES = 16;

  private static final SecureRandom RANDOM = new SecureRandom();

  @Override
  public byte[] encrypt(String id, byte[] key, byte[] value, boolean compress) {
    byte[] deflated = compress ? deflate(value) : null;
    byte[] content = deflated == null ? value : deflated;
    byte[] header = new byte[HEADER_BYTES];
    RANDOM.nextBytes(header);
    header[0] = deflated == null ? PLAIN : DEFLATED;
    try {
      Cipher cipher = cipher(Cipher.ENCRYPT_MODE, id, key, header);
      byte[] bytes = Arrays.copyOf(header, HEADER_BYTES + content.length + TAG_BYTES);
      cipher.doFinal(content, 0, content.length, bytes, HEADER_BYTES);
      return bytes;
    } catch (GeneralSecurityException unavailable) {
      throw new PayloadException("key " + id + " cannot encrypt: " + unavailable, unavailable);
    }
  }

  @Override
  public byte[] decrypt(String id, byte[] key, byte[] bytes) {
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
  public byte[] digest(String id, byte[] key, byte[] value) {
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
        if (value.size() > AesGcm.MAX_VALUE_BYTES) {
          throw new PayloadException(
              "a compressed value exceeds the limit of " + AesGcm.MAX_VALUE_BYTES + " bytes");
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
