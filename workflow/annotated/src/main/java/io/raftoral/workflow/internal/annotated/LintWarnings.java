package io.raftoral.workflow.internal.annotated;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/**
 * Logs the warnings of a registration. If SLF4J has no provider, they go to the JDK's logger, which
 * writes to standard error by default.
 */
final class LintWarnings {
  private static final String PROVIDERS = "META-INF/services/org.slf4j.spi.SLF4JServiceProvider";

  private LintWarnings() {}

  static void warn(Logger log, String message) {
    if (log instanceof NOPLogger && !hasProvider()) {
      System.getLogger(LintWarnings.class.getName()).log(System.Logger.Level.WARNING, message);
    } else {
      log.warn("{}", message);
    }
  }

  /** An application that chooses {@code slf4j-nop} wants no output. */
  private static boolean hasProvider() {
    ClassLoader loader = LoggerFactory.class.getClassLoader();
    return System.getProperty("slf4j.provider") != null
        || (loader != null && loader.getResource(PROVIDERS) != null);
  }
}
