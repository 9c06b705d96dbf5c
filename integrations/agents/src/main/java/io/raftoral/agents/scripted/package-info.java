/**
 * A fake model provider for tests and examples: a local HTTP server that returns scripted
 * responses.
 */
@NullMarked
package io.raftoral.agents.scripted;

import org.jspecify.annotations.NullMarked;
