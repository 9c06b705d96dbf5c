package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.payload.CollectionJson;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The value of a variable in the journal.
 *
 * @param parts reads the last whole value and, for a collection, the changes that follow it. Each
 *     may be encrypted or in the payload store. There are none if the run has just been deleted
 */
public record StoredVariable(String name, Supplier<List<byte[]>> parts) {
  /** Replaces a collection that cannot be assembled for display. */
  private static final String NOT_SHOWN =
      "\"(this collection is encrypted or in the payload store: query it by its name)\"";

  /**
   * Returns a whole value as it is stored, or the JSON of a collection with its changes applied.
   *
   * @throws PayloadException if a collection has a part that cannot be opened
   */
  public byte[] read(Envelopes envelopes) {
    return assemble(envelopes, parts.get());
  }

  /**
   * Like {@link #read}, for display and export. An encrypted collection is encrypted again, and a
   * notice replaces one that these envelopes cannot open or encrypt.
   *
   * @param isRetried selects the failures that the caller retries, which are thrown
   */
  public byte[] readSealed(Envelopes envelopes, Predicate<PayloadException> isRetried) {
    List<byte[]> all = parts.get();
    try {
      byte[] value = assemble(envelopes, all);
      if (all.size() == 1 || all.stream().noneMatch(StoredVariable::isEncrypted)) {
        return value;
      }
      if (envelopes.seal()) {
        return envelopes.seal(value);
      }
    } catch (PayloadException failure) {
      if (isRetried.test(failure)) {
        throw failure;
      }
    }
    return NOT_SHOWN.getBytes(StandardCharsets.UTF_8);
  }

  private static boolean isEncrypted(byte[] part) {
    ValueReference reference = ValueReference.of(part);
    return reference == null ? Envelopes.isSealed(part) : !reference.keyId().isEmpty();
  }

  /** Returns the JSON, or a sealed part if there is one; null if the run has been deleted. */
  byte @Nullable [] unopened() {
    List<byte[]> all = parts.get();
    return all.isEmpty()
        ? null
        : all.stream()
            .filter(Envelopes::isSealed)
            .findFirst()
            .orElseGet(() -> assemble(Envelopes.NONE, all));
  }

  private byte[] assemble(Envelopes envelopes, List<byte[]> all) {
    String what = "variable " + name;
    if (all.isEmpty()) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "the run was deleted while its " + what + " was read; try again");
    }
    return all.size() == 1
        ? all.getFirst()
        : CollectionJson.assemble(all.stream().map(part -> envelopes.open(what, part)).toList());
  }
}
