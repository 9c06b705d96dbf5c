package io.raftoral.workflow.engine;

import io.raftoral.workflow.engine.run.RunMemory;

/**
 * An engine at one moment.
 *
 * @param active whether workflows run actively here
 * @param term the newest term that the engine was told of
 * @param asleepRuns how many of the open runs sleep: no node needs a thread for them
 * @param awakeRuns how many runs have a replica in this node's memory
 * @param blockedRuns runs whose replica here cannot go on; {@code describe} says why
 * @param longestBlockedMs for how long the first of them has not gone on
 * @param stuckRuns runs with a thread here that does not come out of the workflow's code
 * @param effectsInFlight side effects that run here at this moment
 * @param oldestEffectMs for how long the oldest of them runs
 * @param leftEffects bodies of effects that still run here although their time was over or they were cancelled: they do not
 *     listen to interrupts
 * @param maxOpenRuns how many runs may be open before starts are refused here
 * @param overloaded whether running work was refused lately for want of capacity, or disks are full; starts are refused then
 * @param refusedStarts how many starts were refused here since the node began, since there was too much to do
 * @param divergences how often the code of a run did something else here than was recorded, since the node began
 * @param share for which part of the workflows this node acts, from 0 to 1
 * @param receivedSlots how many slots of workflow ids it has got from other nodes since it began
 * @param failingSchedules of how many schedules the last two runs have failed; 0 where this node does not lead
 * @param memory the use of the memory budget for runs
 * @param quarantinedRuns how many runs this node does not execute because they killed its process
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
    double share,
    long receivedSlots,
    int failingSchedules,
    RunMemory.Usage memory,
    int quarantinedRuns) {}
