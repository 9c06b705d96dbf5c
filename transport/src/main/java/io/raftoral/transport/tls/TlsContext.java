package io.raftoral.transport.tls;

import io.raftoral.proto.log.QueuedLog;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Makes the engines of new connections from what there is now, in files or elsewhere. Content that
 * cannot be used, such as half of a renewal, changes nothing: what was read before stays in force,
 * and the log says so once. Connections that stand are not touched by a change. Safe for use by
 * several threads.
 */
public final class TlsContext {
  private static final Logger LOG = QueuedLog.of(TlsContext.class);
  private static final String PROTOCOL = "TLSv1.3";

  /** How often {@link #refresh} looks at the files at most. */
  private static final long REFRESH_INTERVAL_MS = 1_000;

  private final Source source;
  private final ReentrantLock lock = new ReentrantLock();
  private final AtomicLong nextRefreshNs = new AtomicLong(System.nanoTime());
  private volatile TlsCredentials current;
  private String unusable = "";

  /** Where certificates come from. */
  @FunctionalInterface
  private interface Source {
    /** What there is now; {@code before} itself if nothing has changed. */
    TlsCredentials read(@Nullable TlsCredentials before) throws CertificateProblemException;
  }

  private TlsContext(Source source) throws CertificateProblemException {
    this.source = source;
    this.current = source.read(null);
  }

  /**
   * Reads the files.
   *
   * @throws CertificateProblemException if they cannot be used
   */
  public static TlsContext load(TlsFiles files) throws CertificateProblemException {
    return new TlsContext(before -> TlsCredentials.of(files.read(), false, before));
  }

  /**
   * Reads the files of a server for browsers and other clients of HTTP, whose certificate names its
   * host, as any authority issues it; the authority in the files is that of clients.
   *
   * @throws CertificateProblemException if they cannot be used
   */
  public static TlsContext ofHost(TlsFiles files) throws CertificateProblemException {
    return new TlsContext(before -> TlsCredentials.of(files.read(), true, before));
  }

  /**
   * Reads key stores.
   *
   * @throws CertificateProblemException if they cannot be used
   */
  public static TlsContext load(TlsKeyStores stores) throws CertificateProblemException {
    return new TlsContext(before -> TlsCredentials.of(stores.read(), false, before));
  }

  /**
   * Takes contexts as they are. Whose certificate they show is seen by the other side alone.
   *
   * @param contexts asked again and again; gives another one when certificates were renewed
   * @throws CertificateProblemException if there is none
   */
  @SuppressWarnings("ReferenceEquality") // another context stands for other certificates
  public static TlsContext of(Callable<SSLContext> contexts) throws CertificateProblemException {
    return new TlsContext(
        before -> {
          try {
            SSLContext context = contexts.call();
            return before != null && before.context() == context
                ? before
                : new TlsCredentials(null, Set.of(), 0, Long.MAX_VALUE, context, "");
          } catch (Exception e) {
            throw new CertificateProblemException("there is no SSLContext: " + e, e);
          }
        });
  }

  /** Who this is; does not change. Null if the certificate is not known here. */
  public @Nullable CertificateIdentity identity() {
    return current.identity();
  }

  /**
   * The names and addresses for which browsers accept the certificate, in lower case; empty if it
   * is a node's or client's.
   */
  public Set<String> hosts() {
    return current.hosts();
  }

  /** Since when the certificate in force that ends first is valid, in milliseconds since 1970. */
  public long beginsAtMs() {
    return current.beginsAtMs();
  }

  /** When the certificate in force ends, or one that vouches for it, in milliseconds since 1970. */
  public long expiresAtMs() {
    return current.expiresAtMs();
  }

  /** For the accepting side: wants a certificate of the other. */
  public SSLEngine serverEngine() {
    SSLEngine engine = engine();
    engine.setUseClientMode(false);
    engine.setNeedClientAuth(true);
    return engine;
  }

  /**
   * For a server of HTTP: a client's certificate is welcome but not needed. Changed files are in
   * force a second later.
   */
  public SSLEngine httpsEngine() {
    refreshLater();
    SSLEngine engine = current.context().createSSLEngine();
    engine.setUseClientMode(false);
    engine.setWantClientAuth(true);
    return engine;
  }

  /**
   * For the connecting side. Sessions are not resumed, so that both show their certificates each
   * time.
   */
  public SSLEngine clientEngine() {
    SSLEngine engine = engine();
    engine.setUseClientMode(true);
    return engine;
  }

  private SSLEngine engine() {
    SSLEngine engine = current.context().createSSLEngine();
    engine.setEnabledProtocols(new String[] {PROTOCOL});
    return engine;
  }

  /**
   * Reads everything again. Blocks for as long as that takes.
   *
   * @return whether something else is in force now
   * @throws CertificateProblemException if what they hold cannot be used; nothing has changed then
   */
  @SuppressWarnings("ReferenceEquality") // a source gives the same ones back if nothing has changed
  public boolean reload() throws CertificateProblemException {
    lock.lock();
    try {
      TlsCredentials next = source.read(current);
      if (next == current) {
        unusable = "";
        return false;
      }
      if (!Objects.equals(next.identity(), current.identity())) {
        throw new CertificateProblemException(
            "the new certificate belongs to "
                + next.identity()
                + " now, but this is "
                + current.identity());
      }
      current = next;
      unusable = "";
      LOG.info("{}: the reloaded certificates apply to new connections", shown());
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Like {@link #refresh}, on a thread of its own, for callers that must not block. */
  public void refreshLater() {
    if (System.nanoTime() - nextRefreshNs.get() >= 0) {
      var ignored = Thread.ofVirtual().name("raftoral-certificates").start(this::refresh);
    }
  }

  /**
   * Like {@link #reload}, but once a second at most, and a problem goes to the log, when it is a
   * new one.
   */
  public void refresh() {
    long nowNs = System.nanoTime();
    long dueNs = nextRefreshNs.get();
    if (nowNs - dueNs < 0
        || !nextRefreshNs.compareAndSet(
            dueNs, nowNs + TimeUnit.MILLISECONDS.toNanos(REFRESH_INTERVAL_MS))) {
      return;
    }
    try {
      var ignored = reload();
    } catch (CertificateProblemException e) {
      lock.lock();
      try {
        if (!unusable.equals(e.getMessage())) {
          unusable = Objects.toString(e.getMessage(), "");
          LOG.warn("{}: the changed certificates are not used: {}", shown(), e.getMessage());
        }
      } finally {
        lock.unlock();
      }
    }
  }

  private String shown() {
    CertificateIdentity known = current.identity();
    return known != null ? known.toString() : current.hosts().isEmpty() ? "TLS" : "HTTPS";
  }

  /**
   * Who is at the other end of an engine whose handshake is done.
   *
   * @throws CertificateProblemException if its certificate names no node or client, or has ended
   *     since it was shown
   */
  public static CertificateIdentity peer(SSLEngine engine) throws CertificateProblemException {
    try {
      Certificate certificate = engine.getSession().getPeerCertificates()[0];
      if (!(certificate instanceof X509Certificate x509)) {
        throw new CertificateProblemException(
            "the certificate is of type " + certificate.getType());
      }
      x509.checkValidity();
      return CertificateIdentity.of(x509);
    } catch (SSLPeerUnverifiedException e) {
      throw new CertificateProblemException("no certificate was presented", e);
    } catch (CertificateException e) {
      throw new CertificateProblemException(
          "the certificate is not valid now: " + e.getMessage(), e);
    }
  }
}
