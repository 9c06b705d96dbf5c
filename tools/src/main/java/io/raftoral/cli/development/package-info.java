/**
 * The service that adds the commands of the full distribution, and two of those commands: {@code
 * node} and {@code raw-node}. Nothing may depend on this package.
 */
@NullMarked
package io.raftoral.cli.development;

import org.jspecify.annotations.NullMarked;
