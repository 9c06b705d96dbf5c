@NullMarked
package io.raftoral.transactions;

import org.jspecify.annotations.NullMarked;
