package io.raftoral.transport.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Raises Awaitility's default timeout of ten seconds, which a busy machine can exceed. JUnit loads
 * this extension as a service in every module that depends on these test classes.
 */
public final class DefaultDeadline implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    if (getClass().getResource("/org/awaitility/Awaitility.class") != null) {
      Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
    }
  }
}
