package io.raftoral.workflow.internal.base;

import java.nio.file.Path;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;

/**
 * Carries a {@code TlsSource} and its identities file inside {@code TlsSource.Contexts}, because
 * that sealed type and the option records cannot grow.
 */
public record MappedTlsSource<S>(S source, Path identities) implements Callable<SSLContext> {
  @Override
  public SSLContext call() {
    throw new UnsupportedOperationException(
        "pass the result of withIdentities directly to a node or client");
  }
}
