/**
 * The replicated state of queues: admission of runs, permits for side effects, and fairness between keys.
 */
@NullMarked
package io.raftoral.workflow.engine.state.queue;

import org.jspecify.annotations.NullMarked;
