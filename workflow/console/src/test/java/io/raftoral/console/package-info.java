/** Tests of the HTTP API on real nodes, validated against the OpenAPI document. */
@NullMarked
package io.raftoral.console;

import org.jspecify.annotations.NullMarked;
