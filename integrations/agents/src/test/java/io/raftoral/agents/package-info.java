/** Tests of model and tool calls, independent of any AI library. */
@NullMarked
package io.raftoral.agents;

import org.jspecify.annotations.NullMarked;
