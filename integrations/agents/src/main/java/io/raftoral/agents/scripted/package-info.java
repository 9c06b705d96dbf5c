/** A model without a provider, for tests and examples: a server on this machine that says what a script wants. */
@NullMarked
package io.raftoral.agents.scripted;

import org.jspecify.annotations.NullMarked;
