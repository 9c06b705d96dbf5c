/**
 * Tests of the engine without Raft. Several engines share a log whose entries the test commits,
 * delivers, delays or drops. Threads run one at a time on a virtual clock. Start at {@link
 * io.raftoral.workflow.internal.engine.TestCluster}.
 */
@NullMarked
package io.raftoral.workflow.internal.engine;

import org.jspecify.annotations.NullMarked;
