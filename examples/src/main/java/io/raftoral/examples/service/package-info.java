/**
 * Fake external services for the sample workflows. They record each call in a ledger: in memory, in
 * a file or on an HTTP server.
 */
@NullMarked
package io.raftoral.examples.service;

import org.jspecify.annotations.NullMarked;
