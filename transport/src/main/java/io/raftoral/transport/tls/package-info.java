/**
 * Identities, proven by certificates: the identity in a certificate, certificates and keys from PEM
 * files and key stores, and TLS 1.3 engines that are made from them and notice when they change.
 *
 * <p>Nothing here knows of connections or frames. The package above asks it for engines, and checks
 * the identity of the other side against what it says of itself.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.transport.tls;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
