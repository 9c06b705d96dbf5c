package io.raftoral.workflow.internal.engine.replica;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a field that may be accessed only under the run's lock. Error Prone's {@code @GuardedBy}
 * cannot express a lock that several objects share, so {@code RunLockTest} checks every call path
 * to these fields instead.
 */
@Retention(RetentionPolicy.CLASS)
@Target(ElementType.FIELD)
@interface GuardedByRun {}
