package io.raftoral.transport;

import io.raftoral.transport.tls.TlsContext;

/** How connections are protected. A node uses TLS on either all of its connections or none. */
public sealed interface Security {

  /**
   * No protection: any program that reaches the port can claim to be any member, and read
   * everything.
   *
   * @param beyondLoopback whether non-loopback addresses are allowed
   */
  record Plaintext(boolean beyondLoopback) implements Security {}

  /**
   * TLS 1.3, with certificates on both sides.
   *
   * @param context this side's certificate, and the authorities that it trusts
   */
  record Tls(TlsContext context) implements Security {}

  /** Returns the setting that allows plaintext on loopback addresses only. */
  static Security loopbackOnly() {
    return new Plaintext(false);
  }

  /** Returns the setting that allows plaintext on any address. */
  static Security insecure() {
    return new Plaintext(true);
  }
}
