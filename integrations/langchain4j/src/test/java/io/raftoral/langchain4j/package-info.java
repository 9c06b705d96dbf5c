/** Tests of AI services in workflows, against a scripted provider. */
@NullMarked
package io.raftoral.langchain4j;

import org.jspecify.annotations.NullMarked;
