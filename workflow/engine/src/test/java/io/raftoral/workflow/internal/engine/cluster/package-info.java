@NullMarked
package io.raftoral.workflow.internal.engine.cluster;

import org.jspecify.annotations.NullMarked;
