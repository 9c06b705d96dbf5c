package io.raftoral.agents;

import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.base.LibraryStep;
import io.raftoral.workflow.internal.support.Sha256;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * Keeps large content out of the journal by storing it in a {@link MediaStore} and passing a
 * reference instead. The side effect that receives the content stores it, and records a reference
 * with its SHA-256 hash, such as {@code raftoral-media:bytes:9f86…}. Workflow code sees only the
 * reference, on every node. The side effect that next calls a model fetches the content, verifies
 * its hash and sends it. Replicas therefore never read the store, and a store outage delays calls
 * but cannot make a run diverge.
 *
 * <p>Model and tool output is untrusted: a reference in it could fetch another run's content. Such
 * output is therefore {@linkplain #escaped escaped} when it enters a run, and {@link #restored}
 * recovers the original text for the provider.
 *
 * <p>Applications call {@link #put} for content that they pass to a run, and {@link #get} for
 * content that a run returns. Neither may be called in workflow code.
 *
 * <p>Escaping adds the prefix {@code raftoral-media:plain:}. Only workflow code sees that prefix,
 * and {@code restored(text)} removes it.
 */
public final class LargeMedia {
  /**
   * An instance without a store, which leaves all content in the journal, subject to the payload
   * size limit.
   */
  public static final LargeMedia NONE = in(null, RunLimits.DEFAULT.maxPayloadBytes());

  /** The name of the side effect that moves large content from workflow code to the store. */
  public static final String EFFECT = "media";

  /** The maximum size of one media object, 64 MiB. An object is held in memory in full. */
  public static final int MAX_BYTES = 64 << 20;

  /** Strings, and the Base64 of binary data, count as large above this length. */
  static final int LARGE_CHARS = 64 << 10;

  /**
   * Strings up to this length always stay in the journal, because a reference would save little.
   */
  private static final int SMALL_CHARS = 512;

  /** The number of write attempts. A failed write would lose a response that has been paid for. */
  private static final int MAX_PUT_ATTEMPTS = 3;

  private static final Duration PUT_RETRY_DELAY = Duration.ofMillis(200);

  private static final String BYTES = "raftoral-media:bytes:";
  private static final String TEXT = "raftoral-media:text:";
  private static final String ESCAPE = "raftoral-media:plain:";
  private static final Pattern REFERENCE =
      Pattern.compile("raftoral-media:(bytes|text):[0-9a-f]{64}");

  private static final Logger LOG = LoggerFactory.getLogger(LargeMedia.class);

  private final @Nullable MediaStore store;
  private final MediaCipher cipher;

  /**
   * The largest JSON size that stays in the journal. It is read only by side effects, whose
   * outcomes are recorded, so nodes with different limits cannot diverge.
   */
  private final int maxInlineBytes;

  /** Locates the strings in a value that may be large enough to move to the store. */
  @FunctionalInterface
  public interface Places<T> {
    /**
     * Returns a copy of the value with the given function applied to each string that may be large.
     */
    T change(T value, UnaryOperator<String> change);
  }

  /** Wraps a store's exception, so that its HTTP status is not attributed to the model provider. */
  static final class StoreFailedException extends UncheckedIOException {
    private static final long serialVersionUID = 1L;

    StoreFailedException(String message, Exception cause) {
      super(message, cause instanceof IOException checked ? checked : new IOException(cause));
    }
  }

  private LargeMedia(@Nullable MediaStore store, int maxInlineBytes, MediaCipher cipher) {
    this.store = store;
    this.maxInlineBytes = maxInlineBytes;
    this.cipher = cipher;
  }

  /** Returns an instance that keeps large content in the given store. */
  public static LargeMedia in(MediaStore store) {
    return in(store, RunLimits.DEFAULT.maxPayloadBytes());
  }

  static LargeMedia in(@Nullable MediaStore store, int maxPayloadBytes) {
    // Leaves room for differences between writers of JSON.
    int maxInlineBytes = maxPayloadBytes - maxPayloadBytes / 20;
    return new LargeMedia(store, maxInlineBytes, new MediaCipher(() -> null));
  }

  /**
   * Returns a copy that encrypts and decrypts with a client's value codec when it is called outside
   * of a node's side effect. A side effect always uses the codec of its node.
   *
   * <p>An object that was stored in plaintext is encrypted when a side effect next reads it.
   */
  public LargeMedia withCodecOf(Supplier<@Nullable RaftoralClient> client) {
    return new LargeMedia(store, maxInlineBytes, new MediaCipher(client));
  }

  /** Returns whether a string is a reference to content in a media store. */
  public static boolean isReference(String text) {
    return REFERENCE.matcher(text).matches();
  }

  /** Returns whether a string is a reference to binary content rather than to text. */
  public static boolean isReferenceToBytes(String text) {
    return text.startsWith(BYTES) && isReference(text);
  }

  /**
   * Stores binary content and returns a reference to it.
   *
   * @return a reference that can be used as media data in a prompt
   * @throws MediaException if no store is configured, or the content exceeds {@link #MAX_BYTES}
   * @throws UncheckedIOException if the store fails
   */
  public String put(byte[] bytes) {
    return put(new Content(BYTES, bytes));
  }

  /**
   * Stores a string and returns a reference that a tool of the workflow class can return in its
   * place. Throws the same exceptions as {@link #put(byte[])}.
   */
  public StoredText put(String text) {
    return new StoredText(put(new Content(TEXT, text.getBytes(StandardCharsets.UTF_8))));
  }

  /**
   * Returns the stored content for a reference. Text is returned as UTF-8.
   *
   * @throws MediaException if the content is missing from the store or does not match its hash
   * @throws UncheckedIOException if the store fails
   */
  public byte[] get(String reference) {
    if (!isReference(reference)) {
      throw new IllegalArgumentException(
          "a string of "
              + reference.length()
              + " characters is not a media reference: check isReference first");
    }
    String name = name(reference);
    MediaStore source = store("read");
    byte[] bytes;
    try {
      byte[] stored = source.get(name).orElse(null);
      if (stored != null && Sha256.hex(stored).equals(name)) {
        encryptInPlace(source, name, stored);
        return stored;
      }
      bytes = stored == null ? null : cipher.open(stored);
    } catch (IOException | RuntimeException failed) {
      throw new StoreFailedException(
          "media object " + name + " cannot be read from " + store + ": " + failed, failed);
    }
    if (bytes == null || !Sha256.hex(bytes).equals(name)) {
      throw new MediaException(
          "media object "
              + name
              + (bytes == null ? " is not in " : " does not match its hash in ")
              + store
              + ": all nodes need the same"
              + " store, which must retain media while conversations refer to them. Restore the object and restart the run",
          null);
    }
    return bytes;
  }

  /** Replaces an object that was stored without the codec, if the cluster encrypts. */
  private void encryptInPlace(MediaStore target, String name, byte[] plain) {
    try {
      byte[] sealed = cipher.seal(plain);
      if (!Arrays.equals(sealed, plain)) {
        target.put(name, sealed);
      }
    } catch (IOException | RuntimeException failed) {
      LOG.warn(
          "media object {} stays unencrypted in {} until it is next read", name, store, failed);
    }
  }

  /**
   * Escapes an untrusted string so that it cannot be mistaken for a media reference. Almost all
   * strings are returned unchanged. {@link #restored} reverses the escaping.
   */
  public static String escaped(String text) {
    return isReference(text) || text.startsWith(ESCAPE) ? ESCAPE + text : text;
  }

  private static String unescaped(String text) {
    return text.startsWith(ESCAPE) ? text.substring(ESCAPE.length()) : text;
  }

  /**
   * Resolves a reference to its stored content, or unescapes any other string. Binary content is
   * returned as Base64. Throws the same exceptions as {@link #get}.
   */
  public String restored(String text) {
    if (!isReference(text)) {
      return unescaped(text);
    }
    return text.startsWith(BYTES)
        ? Base64.getEncoder().encodeToString(get(text))
        : new String(get(text), StandardCharsets.UTF_8);
  }

  /**
   * Applies a function to every string in a JSON-like structure of lists and maps, except the map
   * keys. See {@link Places}.
   */
  public static Object inPlain(Object plain, UnaryOperator<String> change) {
    return switch (plain) {
      case String text -> change.apply(text);
      case List<?> list ->
          list.stream()
              .<@Nullable Object>map(each -> each == null ? null : inPlain(each, change))
              .toList();
      case Map<?, ?> map -> inMap(map, change);
      default -> plain;
    };
  }

  static Map<String, @Nullable Object> inMap(Map<?, ?> plain, UnaryOperator<String> change) {
    Map<String, @Nullable Object> changed = new LinkedHashMap<>();
    plain.forEach((key, value) ->
        changed.put(String.valueOf(key), value == null ? null : inPlain(value, change)));
    return changed;
  }

  /**
   * Shrinks a side effect's outcome to fit the journal. Large media is always replaced by
   * references. Strings are replaced only if necessary, longest first, because workflow code may
   * read them.
   *
   * @param description names the outcome in errors
   */
  <T> T fitToJournal(String description, T rawOutcome, Places<T> places)
      throws InterruptedException {
    T outcome = places.change(rawOutcome, LargeMedia::escaped);
    for (int attempt = 1; store != null; attempt++) {
      try {
        T withReferences =
            places.change(
                outcome,
                text ->
                    isLarge(text) && (text.startsWith("data:") || decodeBase64(text) != null)
                        ? put(Content.of(text))
                        : text);
        for (int chars = LARGE_CHARS; chars >= SMALL_CHARS && !fits(withReferences); chars /= 2) {
          int maxChars = chars;
          withReferences =
              places.change(
                  withReferences, text -> text.length() > maxChars ? put(Content.of(text)) : text);
        }
        return withReferences;
      } catch (RuntimeException failed) {
        if (fits(outcome)) {
          LOG.warn(
              "{} stays in the journal because it could not be written to {}",
              description,
              store,
              failed);
          break;
        }
        if (attempt == MAX_PUT_ATTEMPTS || failed instanceof MediaException) {
          throw new MediaException(
              description
                  + " is too large for the journal, and "
                  + store
                  + " could not store it ("
                  + failed.getMessage()
                  + "). Fix the store and restart"
                  + " the run, which repeats this call",
              failed);
        }
        Thread.sleep(PUT_RETRY_DELAY);
      }
    }
    return outcome;
  }

  /**
   * Replaces the large content of a workflow value with references. Only the value determines
   * whether a side effect is recorded, so a store can be added while runs are open.
   */
  <T> T moveToStore(T value, Places<T> places, RetryPolicy retry, Duration timeout) {
    List<String> large = new ArrayList<>();
    places.change(
        value,
        text -> {
          if (isLarge(text)) {
            large.add(text);
          }
          return text;
        });
    boolean isStored = !large.isEmpty() && storeInSideEffect(large, retry, timeout);
    return isStored
        ? places.change(value, text -> isLarge(text) ? Content.of(text).reference() : text)
        : value;
  }

  private boolean storeInSideEffect(List<String> texts, RetryPolicy retry, Duration timeout) {
    try {
      return Workflow.context()
          .<Boolean>sideEffect(
              EFFECT,
              Boolean.class,
              (EffectBody<Boolean> & LibraryStep.Harmless)
                  effect ->
                      putAll(
                          texts,
                          effect.attempt() >= Math.min(MAX_PUT_ATTEMPTS, retry.maxAttempts())))
          .withRetry(retry)
          .withTimeout(timeout)
          .call();
    } catch (SideEffectFailedException failed) {
      // After a timeout, keep the content inline. Workflow code cannot check that it fits, because
      // the size limit may differ between nodes. The engine checks the size of the next run's input
      // anyway.
      if (failed.is(TimeoutException.class)) {
        return false;
      }
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new MediaException(
          "messages are too large for a journal, and the store has not taken them ("
              + failed.failureMessage()
              + "). Mend that and restart the run",
          failed);
    }
  }

  private boolean putAll(List<String> texts, boolean mayGiveUp) {
    if (store == null) {
      return false;
    }
    try {
      texts.forEach(each -> put(Content.of(each)));
      return true;
    } catch (StoreFailedException failed) {
      if (!mayGiveUp || !fits(texts)) {
        throw failed;
      }
      LOG.warn(
          "large parts of messages stay in the run because they could not be written to {}",
          store,
          failed);
      return false;
    }
  }

  private String put(Content content) {
    if (content.bytes.length > MAX_BYTES) {
      throw new MediaException(
          "a media object has "
              + content.bytes.length
              + " bytes, but the limit is "
              + MAX_BYTES
              + ": give the model a URL instead",
          null);
    }
    String reference = content.reference();
    MediaStore target = store("kept");
    try {
      target.put(name(reference), cipher.seal(content.bytes));
    } catch (IOException | RuntimeException failed) {
      throw new StoreFailedException(
          "a media object cannot be written to " + store + ": " + failed, failed);
    }
    return reference;
  }

  private MediaStore store(String verb) {
    if (store == null) {
      throw new MediaException(
          "a media object cannot be "
              + verb
              + " without a MediaStore: configure the same store on all nodes, as a bean, with raftoral.ai.media.directory, or with"
              + " ModelCalls.withMedia",
          null);
    }
    if (ModelCalls.areRecorded()) {
      throw new IllegalStateException(
          "a media object would be "
              + verb
              + " on every node: do it in a @SideEffect method, or outside of the workflow");
    }
    return store;
  }

  /** The bytes to store. Base64 is decoded, so that a stored image is a valid image file. */
  private static final class Content {
    private final String kind;
    private final byte[] bytes;

    Content(String kind, byte[] bytes) {
      this.kind = kind;
      this.bytes = bytes;
    }

    static Content of(String text) {
      byte[] decoded = decodeBase64(text);
      return decoded == null
          ? new Content(TEXT, unescaped(text).getBytes(StandardCharsets.UTF_8))
          : new Content(BYTES, decoded);
    }

    String reference() {
      return kind + Sha256.hex(bytes);
    }
  }

  /** Decodes a string that is canonical Base64, or returns null. */
  private static byte @Nullable [] decodeBase64(String text) {
    try {
      byte[] bytes = Base64.getDecoder().decode(text);
      return Base64.getEncoder().encodeToString(bytes).equals(text) ? bytes : null;
    } catch (IllegalArgumentException other) {
      return null;
    }
  }

  private static boolean isLarge(String text) {
    return text.length() > LARGE_CHARS;
  }

  private boolean fits(Object value) {
    return JsonMapper.shared().writeValueAsBytes(value).length <= maxInlineBytes;
  }

  private static String name(String reference) {
    return reference.substring(reference.lastIndexOf(':') + 1);
  }
}
