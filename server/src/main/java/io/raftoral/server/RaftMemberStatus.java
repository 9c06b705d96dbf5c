package io.raftoral.server;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * One member's health as another server sees it. It is refreshed once per election timeout.
 *
 * @param name the member's name
 * @param responsive whether the member responded to the latest status request
 * @param sinceLastContact the time since its last response, or since this server first knew of it
 *     if it has never responded
 * @param lag the number of committed log entries that it is not known to have applied; never empty
 * @param stalled whether its state machine has stopped making progress
 */
public record RaftMemberStatus(
    String name,
    boolean responsive,
    Duration sinceLastContact,
    OptionalLong lag,
    boolean stalled) {}
