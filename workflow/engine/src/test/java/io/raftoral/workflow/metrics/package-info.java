@NullMarked
package io.raftoral.workflow.metrics;

import org.jspecify.annotations.NullMarked;
