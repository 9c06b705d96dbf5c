/** For tests of Spring Boot services: a node of their own, a slice of the application, a simulated cluster. */
@NullMarked
package io.raftoral.spring.boot.test;

import org.jspecify.annotations.NullMarked;
