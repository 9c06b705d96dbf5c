package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.internal.engine.state.model.Build.Code;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a node has announced about itself. Release 0.1.0 replicates only a list of workflow types,
 * so everything else is encoded as <em>pseudo-types</em>: entries whose names start with {@code #},
 * which no real type's name can. Older releases replicate them without understanding them. Only
 * this class knows their syntax.
 *
 * @param format the newest {@link Format} that the node supports
 * @param placements the types that only some nodes need to have
 * @param settings the settings that must be equal on all members
 */
public record Announcement(
    int format,
    Set<Flag> flags,
    Set<String> labels,
    List<Placement> placements,
    Map<String, String> settings,
    List<String> exporters,
    Build build,
    Map<TypeVersion, String> schemas,
    Map<TypeTrait, Set<TypeVersion>> traits) {
  private static final String FORMAT = "#format";
  private static final String LABEL = "#label ";
  private static final String RUNS_ON = "#runs-on ";
  private static final String SETTING = "#setting ";
  private static final String EXPORTER = "#exporter:";
  private static final String OLD_FORMAT = "#old-format ";
  private static final String SCHEMA = "#schema ";
  private static final Pattern CODE =
      Pattern.compile("#code ([0-9a-f]{8}) ([0-9a-f]{8}) (every|some) (.+)");
  private static final Pattern MARKER =
      Pattern.compile("#marker (\\S+) ([0-9a-f]{8}) (.+)", Pattern.DOTALL);

  /** A property that a node either has or lacks. */
  public enum Flag {
    /** The node is configured to own a share of the workflows. */
    OWNERS("#owners"),

    /** The node is configured to move work away from slow nodes. */
    AVOID_SLOW_NODES("#avoid-slow-nodes"),

    /**
     * The node's new build lacks a type, and the replay check keeps work away from it. It executes
     * nothing, so it need not have every type.
     */
    CANARY("#canary");

    private final String pseudoType;

    Flag(String pseudoType) {
      this.pseudoType = pseudoType;
    }

    public TypeVersion entry() {
      return new TypeVersion(pseudoType, 1);
    }
  }

  /** A limited type, and its label or {@code WorkflowType.SOME_NODES}. */
  public record Placement(TypeVersion type, String runsOn) {}

  public boolean isStandby() {
    return labels.contains(NodeSettings.STANDBY_LABEL);
  }

  public boolean has(Flag flag) {
    return flags.contains(flag);
  }

  public boolean has(TypeTrait trait, TypeVersion type) {
    return traits.getOrDefault(trait, Set.of()).contains(type);
  }

  /** Ignores unknown and malformed entries, because the applier must not fail on them. */
  public static Announcement parse(List<TypeVersion> entries) {
    List<Placement> placements = new ArrayList<>();
    for (TypeVersion entry : withPrefix(entries, RUNS_ON)) {
      split(
          entry,
          ' ',
          (runsOn, type) ->
              placements.add(new Placement(new TypeVersion(type, entry.version()), runsOn)));
    }
    Map<String, String> settings = new TreeMap<>();
    for (TypeVersion entry : withPrefix(entries, SETTING)) {
      split(entry, '=', settings::put);
    }
    Map<TypeVersion, String> schemas = new TreeMap<>(Build.TYPE_ORDER);
    for (TypeVersion entry : withPrefix(entries, SCHEMA)) {
      split(
          entry,
          ' ',
          (type, schema) -> schemas.put(new TypeVersion(type, entry.version()), schema));
    }
    Set<Flag> flags = EnumSet.allOf(Flag.class);
    flags.removeIf(flag -> !entries.contains(flag.entry()));
    Map<TypeTrait, Set<TypeVersion>> traits = new EnumMap<>(TypeTrait.class);
    for (TypeTrait trait : TypeTrait.values()) {
      traits.put(trait, new HashSet<>(withPrefix(entries, prefix(trait))));
    }
    return new Announcement(
        entries.stream()
            .filter(entry -> entry.type().equals(FORMAT))
            .mapToInt(TypeVersion::version)
            .max()
            .orElse(Format.FIRST),
        flags,
        new HashSet<>(names(entries, LABEL)),
        placements,
        settings,
        names(entries, EXPORTER),
        parseBuild(entries),
        schemas,
        traits);
  }

  /** Returns the entries that have a prefix, with the prefix removed. */
  private static List<TypeVersion> withPrefix(List<TypeVersion> entries, String prefix) {
    return entries.stream()
        .filter(entry -> entry.type().startsWith(prefix))
        .map(entry -> new TypeVersion(entry.type().substring(prefix.length()), entry.version()))
        .toList();
  }

  private static List<String> names(List<TypeVersion> entries, String prefix) {
    return withPrefix(entries, prefix).stream().map(TypeVersion::type).toList();
  }

  private static void split(TypeVersion entry, char separator, BiConsumer<String, String> parts) {
    int at = entry.type().indexOf(separator);
    if (at >= 0) {
      parts.accept(entry.type().substring(0, at), entry.type().substring(at + 1));
    }
  }

  private static Build parseBuild(List<TypeVersion> announced) {
    SortedMap<TypeVersion, Code> types = new TreeMap<>(Build.TYPE_ORDER);
    for (TypeVersion entry : announced) {
      Matcher code = CODE.matcher(entry.type());
      Matcher marker = MARKER.matcher(entry.type());
      if (code.matches()) {
        types.put(
            new TypeVersion(code.group(4), entry.version()),
            new Code(
                HexFormat.fromHexDigits(code.group(1)),
                HexFormat.fromHexDigits(code.group(2)),
                code.group(3).equals("some"),
                new TreeMap<>()));
      } else if (marker.matches()) {
        Code owner =
            types.getOrDefault(new TypeVersion(marker.group(1), entry.version()), Code.UNKNOWN);
        if (!owner.equals(Code.UNKNOWN)) {
          owner.markers().put(marker.group(3), HexFormat.fromHexDigits(marker.group(2)));
        }
      } else if (!entry.type().startsWith("#")) {
        types.putIfAbsent(entry, Code.UNKNOWN);
      }
    }
    return new Build(types);
  }

  /** Returns the entries with which a node announces its build. */
  public static List<TypeVersion> buildEntries(Build build) {
    List<TypeVersion> entries = new ArrayList<>();
    build
        .types()
        .forEach((type, code) -> {
          String nodes = code.limited() ? "some" : "every";
          String name =
              String.join(
                  " ",
                  "#code",
                  Build.hex(code.fingerprint()),
                  Build.hex(code.signature()),
                  nodes,
                  type.type());
          entries.add(new TypeVersion(name, type.version()));
          for (Map.Entry<String, Integer> marker : code.markers().entrySet()) {
            String markerName =
                String.join(
                    " ", "#marker", type.type(), Build.hex(marker.getValue()), marker.getKey());
            entries.add(new TypeVersion(markerName, type.version()));
          }
        });
    return entries;
  }

  public static TypeVersion formatEntry(int format) {
    return new TypeVersion(FORMAT, format);
  }

  public static TypeVersion labelEntry(String label) {
    return new TypeVersion(LABEL + label, 1);
  }

  public static TypeVersion placementEntry(TypeVersion type, String runsOn) {
    return new TypeVersion(RUNS_ON + runsOn + " " + type.type(), type.version());
  }

  public static TypeVersion settingEntry(String name, Object value) {
    return new TypeVersion(SETTING + name + "=" + value, 1);
  }

  public static TypeVersion exporterEntry(String name) {
    return new TypeVersion(EXPORTER + name, 1);
  }

  public static TypeVersion schemaEntry(TypeVersion type, String schema) {
    return new TypeVersion(SCHEMA + type.type() + " " + schema, type.version());
  }

  /** Returns the entry with which a test limits the format of a type's runs. */
  public static TypeVersion oldFormatEntry(TypeVersion type, int format) {
    return new TypeVersion(OLD_FORMAT + format + " " + type.type(), type.version());
  }

  /** Returns the oldest format in the members' {@linkplain #oldFormatEntry entries} by type. */
  public static Map<TypeVersion, Integer> oldFormats(List<Command.NodeTypes> members) {
    Map<TypeVersion, Integer> formats = new HashMap<>();
    for (Command.NodeTypes member : members) {
      for (TypeVersion entry : withPrefix(member.types(), OLD_FORMAT)) {
        split(
            entry,
            ' ',
            (format, type) ->
                formats.merge(
                    new TypeVersion(type, entry.version()), Integer.valueOf(format), Math::min));
      }
    }
    return formats;
  }

  public static TypeVersion traitEntry(TypeVersion type, TypeTrait trait) {
    return new TypeVersion(prefix(trait) + type.type(), type.version());
  }

  private static String prefix(TypeTrait trait) {
    return switch (trait) {
      case COOPERATIVE -> "#cooperative ";
      case EDITION_2 -> "#edition2 ";
      case EDITION_3 -> "#edition3 ";
    };
  }
}
