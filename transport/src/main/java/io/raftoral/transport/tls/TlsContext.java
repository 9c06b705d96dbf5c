package io.raftoral.transport.tls;

import io.raftoral.proto.log.QueuedLog;
import java.nio.file.Path;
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
 * Creates TLS engines from reloadable credentials. If a reload finds invalid content, such as a
 * half-finished renewal, the previous credentials stay in use and the problem is logged once.
 * Reloading does not affect established connections. Thread-safe.
 */
public final class TlsContext {
  private static final Logger LOG = QueuedLog.of(TlsContext.class);
  private static final String PROTOCOL = "TLSv1.3";

  /** The minimum interval between reloads by {@link #refresh}. */
  private static final long REFRESH_INTERVAL_MS = 1_000;

  private final Source source;
  private final @Nullable Path identitiesFile;
  private volatile @Nullable IdentityMap identities;
  private final ReentrantLock lock = new ReentrantLock();
  private final AtomicLong nextRefreshNs = new AtomicLong(System.nanoTime());
  private volatile TlsCredentials current;
  private String lastLoggedProblem = "";

  /** Whether this side has opened a connection or met a node, and so needs {@code clientAuth}. */
  private volatile boolean hasPeers;

  /** Where certificates come from. */
  @FunctionalInterface
  private interface Source {
    /** Returns the current credentials, or the {@code previous} instance if they are unchanged. */
    TlsCredentials read(@Nullable TlsCredentials previous, @Nullable IdentityMap map)
        throws CertificateProblemException;
  }

  private TlsContext(Source source, @Nullable Path identitiesFile)
      throws CertificateProblemException {
    this.source = source;
    this.identitiesFile = identitiesFile;
    IdentityMap map = identitiesFile == null ? null : IdentityMap.read(identitiesFile);
    if (map != null && !map.problems().isEmpty()) {
      throw new CertificateProblemException(map.problems().getFirst());
    }
    identities = map;
    this.current = source.read(null, map);
    warnOfUsage();
  }

  private void warnOfUsage() {
    if (current.usageProblem() != null) {
      LOG.warn("{}", current.usageProblem());
    }
  }

  /**
   * Reads the files.
   *
   * @throws CertificateProblemException if they cannot be used
   */
  public static TlsContext load(TlsFiles files) throws CertificateProblemException {
    return load(files, null);
  }

  /** Reads the files, and an identities file that overrides {@link TlsFiles#identities}. */
  public static TlsContext load(TlsFiles files, @Nullable Path identities)
      throws CertificateProblemException {
    return new TlsContext(
        (previous, map) -> TlsCredentials.of(files.read(), false, previous, map),
        identities == null ? files.identities() : identities);
  }

  /**
   * Loads an HTTPS server's files. Its certificate is an ordinary host certificate from any CA; the
   * CA file is used to verify clients.
   *
   * @throws CertificateProblemException if the files cannot be used
   */
  public static TlsContext ofHost(TlsFiles files) throws CertificateProblemException {
    return new TlsContext(
        (previous, map) -> TlsCredentials.of(files.read(), true, previous, map),
        files.identities());
  }

  /**
   * Reads key stores.
   *
   * @throws CertificateProblemException if they cannot be used
   */
  public static TlsContext load(TlsKeyStores stores) throws CertificateProblemException {
    return load(stores, null);
  }

  /** Reads key stores and an identities file. */
  public static TlsContext load(TlsKeyStores stores, @Nullable Path identities)
      throws CertificateProblemException {
    return new TlsContext(
        (previous, map) -> TlsCredentials.of(stores.read(), false, previous, map), identities);
  }

  /**
   * Uses externally managed contexts. Only the remote side can check their certificate's identity.
   *
   * @param contexts polled repeatedly; returns a new instance after a certificate renewal
   * @throws CertificateProblemException if no context is available
   */
  public static TlsContext of(Callable<SSLContext> contexts) throws CertificateProblemException {
    return of(contexts, null);
  }

  /** Uses externally managed contexts, and an identities file. */
  @SuppressWarnings("ReferenceEquality") // a new instance means renewed certificates
  public static TlsContext of(Callable<SSLContext> contexts, @Nullable Path identities)
      throws CertificateProblemException {
    return new TlsContext(
        (previous, map) -> {
          try {
            SSLContext context = contexts.call();
            return previous != null && previous.context() == context
                ? previous
                : new TlsCredentials(null, Set.of(), 0, Long.MAX_VALUE, context, "", null, false);
          } catch (Exception e) {
            throw new CertificateProblemException("there is no SSLContext: " + e, e);
          }
        },
        identities);
  }

  /** Returns this side's identity, which never changes, or null if it is unknown. */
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

  /**
   * Returns the start of validity of the chain's earliest-expiring certificate, in epoch
   * milliseconds.
   */
  public long beginsAtMs() {
    return current.beginsAtMs();
  }

  /** Returns the earliest expiry in the current certificate chain, in epoch milliseconds. */
  public long expiresAtMs() {
    return current.expiresAtMs();
  }

  /** Creates a server engine that requires a client certificate. */
  public SSLEngine serverEngine() {
    SSLEngine engine = engine();
    engine.setUseClientMode(false);
    engine.setNeedClientAuth(true);
    return engine;
  }

  /**
   * Creates an HTTPS server engine with optional client certificates. File changes take effect a
   * second later.
   */
  public SSLEngine httpsEngine() {
    refreshLater();
    SSLEngine engine = current.context().createSSLEngine();
    engine.setUseClientMode(false);
    engine.setWantClientAuth(true);
    return engine;
  }

  /**
   * Creates a client engine. Sessions are not resumed, so both sides always present certificates.
   */
  public SSLEngine clientEngine() {
    hasPeers = true;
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
   * Reloads the credentials. Blocks.
   *
   * @return whether they changed
   * @throws CertificateProblemException if the new credentials are invalid; the old ones stay in
   *     use
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged source returns the same instance
  public boolean reload() throws CertificateProblemException {
    lock.lock();
    try {
      reloadIdentities();
      TlsCredentials next = source.read(current, identities);
      if (next == current) {
        lastLoggedProblem = "";
        return false;
      }
      if (!Objects.equals(next.identity(), current.identity())) {
        throw new CertificateProblemException(
            "the new certificate belongs to "
                + next.identity()
                + " now, but this is "
                + current.identity());
      }
      String usageProblem = next.usageProblem();
      if (usageProblem != null
          && !usageProblem.equals(current.usageProblem())
          && (hasPeers || !next.servesClients())) {
        throw new CertificateProblemException(usageProblem);
      }
      current = next;
      warnOfUsage();
      lastLoggedProblem = "";
      LOG.info("{}: the reloaded certificates apply to new connections", logPrefix());
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** An invalid file is used too, so that a typo cannot keep a removed line in force. */
  private void reloadIdentities() {
    if (identitiesFile != null) {
      IdentityMap next = IdentityMap.read(identitiesFile);
      if (!next.equals(identities) && !next.problems().isEmpty()) {
        LOG.warn(
            "{}: the affected certificates are refused: {}",
            logPrefix(),
            next.problems().getFirst());
      }
      identities = next;
    }
  }

  /** Like {@link #refresh}, on a thread of its own, for callers that must not block. */
  public void refreshLater() {
    if (System.nanoTime() - nextRefreshNs.get() >= 0) {
      var ignored = Thread.ofVirtual().name("raftoral-certificates").start(this::refresh);
    }
  }

  /**
   * Like {@link #reload}, but runs at most once per second, and logs each new problem instead of
   * throwing.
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
        if (!lastLoggedProblem.equals(e.getMessage())) {
          lastLoggedProblem = Objects.toString(e.getMessage(), "");
          LOG.warn("{}: the changed certificates are not used: {}", logPrefix(), e.getMessage());
        }
      } finally {
        lock.unlock();
      }
    }
  }

  private String logPrefix() {
    CertificateIdentity identity = current.identity();
    return identity != null ? identity.toString() : current.hosts().isEmpty() ? "TLS" : "HTTPS";
  }

  /**
   * Returns the remote identity after a completed handshake.
   *
   * @throws CertificateProblemException if the certificate names no node or client, or has expired
   *     since it was presented
   */
  public CertificateIdentity peer(SSLEngine engine) throws CertificateProblemException {
    try {
      Certificate certificate = engine.getSession().getPeerCertificates()[0];
      if (!(certificate instanceof X509Certificate x509)) {
        throw new CertificateProblemException(
            "the certificate is of type " + certificate.getType());
      }
      x509.checkValidity();
      CertificateIdentity peer = identify(x509);
      if (peer.role() == CertificateIdentity.Role.NODE) {
        hasPeers = true;
      }
      return peer;
    } catch (SSLPeerUnverifiedException e) {
      throw new CertificateProblemException("no certificate was presented", e);
    } catch (CertificateException e) {
      throw new CertificateProblemException(
          "the certificate is not valid now: " + e.getMessage(), e);
    }
  }

  /** Returns the identity of a certificate whose signature has been checked. */
  public CertificateIdentity identify(X509Certificate certificate)
      throws CertificateProblemException {
    IdentityMap map = identities;
    return map == null ? CertificateIdentity.of(certificate) : map.identify(certificate);
  }
}
