/**
 * Certificate identities, credentials from PEM files and key stores, and TLS 1.3 engines with
 * certificate reloading.
 *
 * <p>This package is independent of connections and frames. The parent package obtains engines from
 * it, and checks the remote certificate against the identity claimed in the handshake.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.transport.tls;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
