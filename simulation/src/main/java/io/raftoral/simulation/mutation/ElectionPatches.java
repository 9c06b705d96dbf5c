package io.raftoral.simulation.mutation;

import java.lang.constant.ClassDesc;

/** Patches that let an election proceed before the candidate's write is durable. */
final class ElectionPatches {
  private ElectionPatches() {}

  /** The outbox treats a vote request as no promise. */
  static Patch requestsVotesAtOnce() {
    return new Patch.Rewrites(
        "io.raftoral.raft.Outbox",
        "send",
        "promises",
        (code, promises) ->
            code.with(promises)
                .aload(1)
                .instanceOf(ClassDesc.of("io.raftoral.raft.message.Message$VoteRequest"))
                .ixor());
  }

  /**
   * Disables the check that would report the first early request, so that the generated faults must
   * lead to a wrong election.
   */
  static Patch requestsAreNotChecked() {
    return new Patch.Skips("io.raftoral.simulation.check.GroupChecks", "checkCampaignIsDurable");
  }
}
