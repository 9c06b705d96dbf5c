package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.internal.engine.replica.RunMemory;

/**
 * A point-in-time summary of an engine's state and counters.
 *
 * @param active whether this node is the active leader
 * @param term the highest term that the engine has seen
 * @param asleepRuns the number of open runs that are sleeping, and so need no thread on any node
 * @param awakeRuns the number of runs with a replica in this node's memory
 * @param blockedRuns the number of runs whose replica on this node is blocked; {@code describe}
 *     gives the reason
 * @param longestBlockedMs the longest time for which any of these runs has been blocked
 * @param stuckRuns the number of runs with a thread on this node that is stuck in workflow code
 * @param effectsInFlight the number of side effects running on this node
 * @param oldestEffectMs the running time of the oldest of these side effects
 * @param leftEffects the number of side effects that timed out or were cancelled, but still run
 *     because they ignore interrupts
 * @param maxOpenRuns the number of open runs at which this node rejects starts
 * @param overloaded whether starts are rejected because the leader recently refused commands of
 *     open runs for overload, or because disks are full
 * @param refusedStarts the number of starts rejected because of overload since the node started
 * @param divergences the number of mismatches between workflow code and a journal since the node
 *     started
 * @param toleratedDifferences the number of harmless differences between this node's workflow code
 *     and journal entries that other builds wrote, since the node started
 * @param share the fraction of all slots that this node owns, from 0 to 1
 * @param receivedSlots the number of slots received from other nodes since the node started
 * @param failingSchedules the number of schedules whose last two runs failed; 0 unless this node is
 *     the leader
 * @param skippingSchedules the number of schedules with warnings; 0 unless this node is the leader
 * @param skippedDueTimes the number of due times that schedules skipped while this node led
 * @param memory the usage of the memory budget for runs
 * @param quarantinedRuns the number of runs that this node does not execute because they crashed
 *     its process
 */
public record EngineStatus(
    boolean active,
    long term,
    long appliedIndex,
    long durableIndex,
    long openRuns,
    long endedRuns,
    long asleepRuns,
    int awakeRuns,
    long blockedRuns,
    long longestBlockedMs,
    long stuckRuns,
    int effectsInFlight,
    long oldestEffectMs,
    int leftEffects,
    int maxOpenRuns,
    boolean overloaded,
    long refusedStarts,
    long divergences,
    long toleratedDifferences,
    double share,
    long receivedSlots,
    int failingSchedules,
    int skippingSchedules,
    long skippedDueTimes,
    RunMemory.Usage memory,
    int quarantinedRuns) {}
