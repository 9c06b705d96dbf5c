package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.Texts;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A set of keys for {@link AesGcm}, identified by ID. At most one key encrypts. The others decrypt
 * values that were encrypted earlier or by other nodes.
 *
 * <p>To rotate keys, first distribute the new key to all nodes and clients with {@link
 * #withDecrypting}, then activate it with {@link #withEncrypting}. Keep the old key for as long as
 * any stored value needs it, including values in backups.
 */
public final class EncryptionKeys {
  /** The empty key set. */
  public static final EncryptionKeys NONE = new EncryptionKeys(null, Map.of());

  private static final List<Integer> KEY_SIZES_BYTES = List.of(16, 32);
  private static final String ENCRYPT = "encrypt";
  private static final String DECRYPT = "decrypt";

  /**
   * A 256-bit key that is cut off after this many Base64 characters decodes as a valid, but
   * different, 128-bit key.
   */
  private static final int UNPADDED_128_BIT_CHARS = 22;

  private final @Nullable String encrypting;
  private final Map<String, byte[]> keys;

  private EncryptionKeys(@Nullable String encrypting, Map<String, byte[]> keys) {
    this.encrypting = encrypting;
    this.keys = Collections.unmodifiableMap(keys);
  }

  /**
   * Returns a copy that encrypts with the given key. The previous encryption key is kept for
   * decryption.
   */
  public EncryptionKeys withEncrypting(String id, byte[] key) {
    return new EncryptionKeys(id, with(id, key));
  }

  /** Returns a copy with an additional key for decryption. */
  public EncryptionKeys withDecrypting(String id, byte[] key) {
    return new EncryptionKeys(encrypting, with(id, key));
  }

  private Map<String, byte[]> with(String id, byte[] key) {
    if (!KEY_SIZES_BYTES.contains(key.length)) {
      throw new ConfigurationException(
          "encryption key "
              + id
              + " has "
              + key.length * Byte.SIZE
              + " bits, but must have 128 or 256");
    }
    // The constructor of Encoded validates the key ID.
    String validId = new ValueCodec.Encoded(id, key).key();
    Map<String, byte[]> updatedKeys = new LinkedHashMap<>(keys);
    byte[] previousKey = updatedKeys.put(validId, key.clone());
    if (previousKey != null && !Arrays.equals(previousKey, key)) {
      throw new ConfigurationException(
          "encryption key "
              + id
              + " is defined twice with different bytes: give the new key a new ID");
    }
    return updatedKeys;
  }

  /**
   * Reads a key file with one key per line, as {@code encrypt ID BASE64} or {@code decrypt ID
   * BASE64}. Blank lines and lines starting with {@code #} are ignored.
   *
   * @throws ConfigurationException if the file cannot be read or contains two encryption keys; the
   *     message never includes key material
   */
  public static EncryptionKeys read(Path file) {
    String content;
    try {
      content = Texts.fromUtf8(Files.readAllBytes(file));
    } catch (CharConversionException notText) {
      throw new ConfigurationException(
          "encryption keys: " + file + ", " + notText.getMessage(), notText);
    } catch (IOException failed) {
      throw new ConfigurationException(
          "encryption keys: " + file + " cannot be read: " + failed, failed);
    }
    List<String> lines = content.lines().toList();
    EncryptionKeys keySet = NONE;
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (!line.isEmpty() && !line.startsWith("#")) {
        String location = file + ", line " + (i + 1);
        String[] words = line.split("\\s+");
        keySet = keySet.with(location, words);
        if (i == lines.size() - 1
            && words[2].length() == UNPADDED_128_BIT_CHARS
            && content.endsWith(words[2])) {
          throw new ConfigurationException(
              "encryption keys: "
                  + location
                  + " ends in the middle of a key; if this is a complete 128-bit key, append \"==\"");
        }
      }
    }
    return keySet;
  }

  private EncryptionKeys with(String location, String[] words) {
    if (words.length != 3 || !words[0].equals(ENCRYPT) && !words[0].equals(DECRYPT)) {
      throw new ConfigurationException(
          "encryption keys: "
              + location
              + " must be \"encrypt ID BASE64\" or \"decrypt ID BASE64\"");
    }
    byte[] key;
    try {
      key = Base64.getDecoder().decode(words[2]);
    } catch (IllegalArgumentException malformed) {
      throw new ConfigurationException(
          "encryption keys: " + location + ": the key is not valid Base64");
    }
    // These messages do not quote the ID: if the columns are swapped, it is the key.
    if (!KEY_SIZES_BYTES.contains(key.length)) {
      throw new ConfigurationException(
          "encryption keys: "
              + location
              + ": the key has "
              + key.length * Byte.SIZE
              + " bits, but must have 128 or 256");
    }
    if (words[0].equals(DECRYPT)) {
      return withDecrypting(words[1], key);
    }
    if (encrypting != null) {
      throw new ConfigurationException(
          "encryption keys: "
              + location
              + ": "
              + encrypting
              + " is already the encrypt key; mark all other keys as decrypt");
    }
    return withEncrypting(words[1], key);
  }

  /** Returns the ID of the encryption key, or null if there is none. */
  public @Nullable String encrypting() {
    return encrypting;
  }

  /** Returns the IDs of all keys. */
  public List<String> ids() {
    return List.copyOf(keys.keySet());
  }

  boolean isEmpty() {
    return keys.isEmpty();
  }

  /** Returns the key with the given ID, or null if there is none. */
  byte @Nullable [] key(String id) {
    return keys.get(id);
  }

  /** Returns a description that contains the key IDs but no key material. */
  @Override
  public String toString() {
    return "encryption keys "
        + ids()
        + (encrypting == null
            ? ", none of which encrypts"
            : ", of which " + encrypting + " encrypts");
  }
}
