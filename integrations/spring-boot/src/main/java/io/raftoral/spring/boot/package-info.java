/**
 * Raftoral in Spring Boot: settings, beans and a life cycle for one node or client a process. Knows the public API alone.
 */
@NullMarked
package io.raftoral.spring.boot;

import org.jspecify.annotations.NullMarked;
