package io.raftoral.cli.command;

import java.nio.file.Path;

/**
 * Configures logging. It must be called before anything logs, because SLF4J's simple provider reads
 * its settings once. The defaults are in {@code simplelogger.properties}.
 */
public final class Logging {
  private static final String PREFIX = "org.slf4j.simpleLogger.";

  private Logging() {}

  /** Logs only errors. */
  public static void quiet() {
    setUnlessSet("defaultLogLevel", "error");
  }

  /** Keeps a console's audit log and access warnings visible despite {@link #quiet}. */
  static void showAudit() {
    setUnlessSet("log.io.raftoral.console", "warn");
    setUnlessSet("log.io.raftoral.console.audit", "info");
    setUnlessSet("log.io.raftoral.workflow.internal.access", "info");
  }

  /** Redirects the log to a file, so that it does not disturb the demo's output. */
  public static void toFile(Path file) {
    setUnlessSet("logFile", file.toString());
  }

  private static void setUnlessSet(String key, String value) {
    if (System.getProperty(PREFIX + key) == null) {
      System.setProperty(PREFIX + key, value);
    }
  }
}
