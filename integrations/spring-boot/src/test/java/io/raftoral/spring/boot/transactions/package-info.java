/** Spring's transactions on real database servers. */
@NullMarked
package io.raftoral.spring.boot.transactions;

import org.jspecify.annotations.NullMarked;
