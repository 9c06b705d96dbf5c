/**
 * HTTP/1.1 for people and programs that speak no protocol of ours: requests, answers and streams as
 * plain values, so that no other package needs to know Netty. Depends on nothing else of the
 * transport but its exceptions.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.transport.http;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
