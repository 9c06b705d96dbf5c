package io.raftoral.workflow.engine.state.model;

import io.raftoral.workflow.wire.TypeVersion;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Describes the workflow code that is deployed on one node. The node encodes its build as extra
 * entries in the list of workflow types that it announces. Their names start with {@code #}, which
 * no real type's name can, so older releases replicate them without understanding them.
 */
public record Build(SortedMap<TypeVersion, Code> types) {
  /** Orders types by name, then by version. */
  public static final Comparator<TypeVersion> TYPE_ORDER =
      Comparator.comparing(TypeVersion::type).thenComparingInt(TypeVersion::version);

  private static final Pattern CODE =
      Pattern.compile("#code ([0-9a-f]{8}) ([0-9a-f]{8}) (every|some) (.+)");
  private static final Pattern MARKER =
      Pattern.compile("#marker (\\S+) ([0-9a-f]{8}) (.+)", Pattern.DOTALL);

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
   * Reads the build from an announcement. Ignores malformed entries, because the applier must not
   * fail on them.
   */
  public static Build fromAnnouncement(List<TypeVersion> announced) {
    SortedMap<TypeVersion, Code> types = new TreeMap<>(TYPE_ORDER);
    for (TypeVersion entry : announced) {
      Matcher code = CODE.matcher(entry.type());
      Matcher marker = MARKER.matcher(entry.type());
      if (code.matches()) {
        types.put(
            new TypeVersion(code.group(4), entry.version()),
            new Code(
                parse(code.group(1)),
                parse(code.group(2)),
                code.group(3).equals("some"),
                new TreeMap<>()));
      } else if (marker.matches()) {
        Code owner =
            types.getOrDefault(new TypeVersion(marker.group(1), entry.version()), Code.UNKNOWN);
        if (!owner.equals(Code.UNKNOWN)) {
          owner.markers().put(marker.group(3), parse(marker.group(2)));
        }
      } else if (!entry.type().startsWith("#")) {
        types.putIfAbsent(entry, Code.UNKNOWN);
      }
    }
    return new Build(types);
  }

  /** Returns the entries with which a node announces this build. */
  public List<TypeVersion> toAnnouncement() {
    List<TypeVersion> entries = new ArrayList<>();
    types.forEach(
        (type, code) -> {
          String nodes = code.limited ? "some" : "every";
          String name =
              String.join(
                  " ", "#code", hex(code.fingerprint), hex(code.signature), nodes, type.type());
          entries.add(new TypeVersion(name, type.version()));
          for (Map.Entry<String, Integer> marker : code.markers.entrySet()) {
            String markerName =
                String.join(" ", "#marker", type.type(), hex(marker.getValue()), marker.getKey());
            entries.add(new TypeVersion(markerName, type.version()));
          }
        });
    return entries;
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
    types.forEach(
        (type, code) ->
            text.append(type.type() + " " + type.version() + " " + hex(code.fingerprint) + "\n"));
    return hex(hash(text.toString()));
  }

  /** Hashes a string identically on every node. */
  public static int hash(String text) {
    CRC32C hash = new CRC32C();
    hash.update(text.getBytes(StandardCharsets.UTF_8));
    return (int) hash.getValue();
  }

  private static String hex(int value) {
    return HexFormat.of().toHexDigits(value);
  }

  private static int parse(String hex) {
    return HexFormat.fromHexDigits(hex);
  }
}
