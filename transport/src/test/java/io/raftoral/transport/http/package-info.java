/** Tests of the HTTP server with well-behaved and misbehaving clients. */
@NullMarked
package io.raftoral.transport.http;

import org.jspecify.annotations.NullMarked;
