@NullMarked
package io.raftoral.workflow.engine.cluster;

import org.jspecify.annotations.NullMarked;
