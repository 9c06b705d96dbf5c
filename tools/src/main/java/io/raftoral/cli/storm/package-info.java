/**
 * Chaos tests that kill node processes under load. {@code Storm} compares the clients' results with
 * the journals and an external ledger. {@code Sale} tests queue limits, which {@code SaleAudit}
 * checks against a payment service's log.
 */
@NullMarked
package io.raftoral.cli.storm;

import org.jspecify.annotations.NullMarked;
