package io.raftoral.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Identifies the node that owns a data directory, so that a wrongly mounted disk is not mistaken
 * for a node's record of its votes. Written on first use and never changed. The file is
 * human-readable, and its last line is a checksum:
 *
 * <pre>
 * raftoral-identity 1
 * cluster shop
 * node 1 n1
 * member 1 n1
 * member 2 n2
 * origin 4f0c2a91      the backup that it was restored from, if it was
 * crc32c 1a2b3c4d
 * </pre>
 *
 * <p>Names come last on their line because they may contain spaces.
 *
 * @param cluster the cluster's name; not blank
 * @param node this node's name, as in {@code n1}; not blank
 * @param nodeId this node's Raft ID; positive
 * @param initialMembers names and IDs of the members that bootstrapped the cluster; contains this
 *     node unless it joined later
 * @param origin the backup that the cluster was restored from, or empty. Clusters with the same
 *     name but different origins have different histories
 */
public record Identity(
    String cluster,
    String node,
    long nodeId,
    SortedMap<String, Long> initialMembers,
    String origin) {

  /** Maximum name length in characters. Names appear in every handshake and log line. */
  public static final int MAX_NAME_LENGTH = 200;

  private static final String MAGIC = "raftoral-identity ";

  /**
   * Version 2 lets a later member have the name of an initial one. Other directories keep version
   * 1, so that older releases open them.
   */
  private static final int VERSION = 2;

  /** Creates the identity for a cluster that was not restored from a backup. */
  public Identity(
      String cluster, String node, long nodeId, SortedMap<String, Long> initialMembers) {
    this(cluster, node, nodeId, initialMembers, "");
  }

  /** Checks the names and copies the members. */
  public Identity {
    requireName("cluster", cluster);
    requireName("node", node);
    requirePositive(node, nodeId);
    if (!origin.isEmpty()) {
      requireName("origin", origin);
    }
    SortedMap<String, Long> members = new TreeMap<>();
    for (var member : initialMembers.entrySet()) {
      requireName("member", member.getKey());
      requirePositive(member.getKey(), member.getValue());
      members.put(member.getKey(), member.getValue());
    }
    Long listed = members.get(node);
    if (listed != null && listed != nodeId && nodeId <= Collections.max(members.values())) {
      throw new IllegalArgumentException(
          "node '"
              + node
              + "' has ID "
              + nodeId
              + " but is listed among the members with ID "
              + listed);
    }
    initialMembers = Collections.unmodifiableSortedMap(members);
  }

  /**
   * Returns whether this node is an initial member, as opposed to a later member that may have
   * reused the name of one.
   */
  public boolean isInitialMember() {
    return initialMembers.getOrDefault(node, 0L) == nodeId;
  }

  /** Returns a copy with the given origin. */
  public Identity withOrigin(String newOrigin) {
    return new Identity(cluster, node, nodeId, initialMembers, newOrigin);
  }

  private static void requireName(String what, String name) {
    if (name.isBlank()
        || name.length() > MAX_NAME_LENGTH
        || name.chars().anyMatch(c -> c < ' ' || c == 0x7f)) {
      throw new IllegalArgumentException(
          what
              + " name '"
              + name
              + "' must have 1 to "
              + MAX_NAME_LENGTH
              + " printable characters");
    }
  }

  private static void requirePositive(String name, long id) {
    if (id <= 0) {
      throw new IllegalArgumentException(
          "the ID of node '" + name + "' must be positive, not " + id);
    }
  }

  /** Reads and checks the file. */
  static Identity read(Path file) throws IOException {
    String text = ChecksummedText.readRaw(file);
    // Check the version first: a newer format may use a different checksum.
    if (!text.startsWith(MAGIC)) {
      throw damaged(file, "it does not begin with '" + MAGIC.trim() + "'");
    }
    int version = version(file, text);
    if (version > VERSION) {
      throw new StorageException(
          StorageException.Kind.NEWER_FORMAT,
          file
              + " has format version "
              + version
              + ", but this release supports versions up to "
              + VERSION
              + "; run the newer release that wrote the directory");
    }
    String body = ChecksummedText.body(text);
    if (version < 1 || body.isEmpty()) {
      throw damaged(file, "its checksum does not match");
    }
    return parse(file, body.lines().skip(1).toList());
  }

  private static int version(Path file, String text) {
    String digits = text.lines().findFirst().orElse("").substring(MAGIC.length());
    try {
      return Integer.parseInt(digits);
    } catch (NumberFormatException e) {
      throw damaged(file, "its version is '" + digits + "'");
    }
  }

  private static Identity parse(Path file, List<String> lines) {
    String cluster = "";
    String node = "";
    long nodeId = 0;
    String origin = "";
    SortedMap<String, Long> members = new TreeMap<>();
    try {
      for (String line : lines) {
        List<String> words = List.of(line.split(" ", 3));
        switch (words.getFirst()) {
          case "cluster" -> cluster = line.substring("cluster ".length());
          case "node" -> {
            nodeId = Long.parseLong(words.get(1));
            node = words.get(2);
          }
          case "member" -> members.put(words.get(2), Long.parseLong(words.get(1)));
          case "origin" -> origin = line.substring("origin ".length());
          default -> throw damaged(file, "it holds an unknown line '" + line + "'");
        }
      }
      return new Identity(cluster, node, nodeId, members, origin);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw damaged(file, String.valueOf(e.getMessage()));
    }
  }

  /** Writes the file so that a crash at any point leaves no file or the whole one. */
  void write(Path file) throws IOException {
    boolean reusedName = initialMembers.containsKey(node) && !isInitialMember();
    StringBuilder lines = new StringBuilder(MAGIC + (reusedName ? VERSION : 1) + "\n");
    lines.append("cluster ").append(cluster).append('\n');
    lines.append("node ").append(nodeId).append(' ').append(node).append('\n');
    initialMembers.forEach(
        (name, id) -> lines.append("member ").append(id).append(' ').append(name).append('\n'));
    if (!origin.isEmpty()) {
      lines.append("origin ").append(origin).append('\n');
    }
    ChecksummedText.write(file, lines.toString());
  }

  private static StorageException damaged(Path file, String what) {
    return new StorageException(
        StorageException.Kind.DAMAGED,
        "identity file "
            + file
            + " is damaged: "
            + what
            + "; restore the file from a backup if you have one. "
            + StorageException.REJOIN_ADVICE);
  }
}
