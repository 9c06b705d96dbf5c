/** The service that the manual shows. */
@NullMarked
package io.raftoral.spring.boot.test.service;

import org.jspecify.annotations.NullMarked;
