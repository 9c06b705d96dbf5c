package shop;

import java.lang.module.ModuleDescriptor.Version;

/**
 * The release that left the runs open. It determines which runs exist, and which details its {@code
 * picture.txt} and {@code ends.txt} have.
 */
public record Origin(String release) {
  /** The origin of runs that this program starts. */
  public static final Origin CURRENT = new Origin("999");

  /** Whether the origin has what release {@code added} added. */
  boolean has(String added) {
    return Version.parse(release).compareTo(Version.parse(added)) >= 0;
  }
}
