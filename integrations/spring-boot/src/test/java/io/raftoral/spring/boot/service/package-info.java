/** The service that the manual shows. */
@NullMarked
package io.raftoral.spring.boot.service;

import org.jspecify.annotations.NullMarked;
