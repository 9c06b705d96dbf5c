package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.internal.wire.TypeVersion;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.SortedMap;
import java.util.zip.CRC32C;

/** Describes the workflow code that is deployed on one node. Part of its {@link Announcement}. */
public record Build(SortedMap<TypeVersion, Code> types) {
  /** Orders types by name, then by version. */
  public static final Comparator<TypeVersion> TYPE_ORDER =
      Comparator.comparing(TypeVersion::type).thenComparingInt(TypeVersion::version);

  /**
   * The code of one version of a workflow type.
   *
   * @param fingerprint a hash of its class files
   * @param signature a hash of the names of its input and result types
   * @param limited whether only some nodes need to have it
   * @param markers the version markers in the code: the newest version for each change ID that is a
   *     constant
   */
  public record Code(
      int fingerprint, int signature, boolean limited, SortedMap<String, Integer> markers) {
    /** The code of a type on a node whose release announces no builds. */
    public static final Code UNKNOWN = new Code(0, 0, false, Collections.emptySortedMap());
  }

  /**
   * Identifies the build by its types and their fingerprints. Empty if the node's release announces
   * no builds.
   */
  public String id() {
    if (types.containsValue(Code.UNKNOWN)) {
      return "";
    }
    StringBuilder text = new StringBuilder();
    types.forEach((type, code) ->
        text.append(type.type() + " " + type.version() + " " + hex(code.fingerprint) + "\n"));
    return hex(hash(text.toString()));
  }

  /** Hashes a string identically on every node. */
  public static int hash(String text) {
    CRC32C hash = new CRC32C();
    hash.update(text.getBytes(StandardCharsets.UTF_8));
    return (int) hash.getValue();
  }

  static String hex(int value) {
    return HexFormat.of().toHexDigits(value);
  }
}
