/**
 * An HTTP/1.1 server for browsers and other HTTP clients. Requests, responses and streams are plain
 * values, so that callers do not depend on Netty. Uses only the exceptions of the parent package.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.transport.http;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
