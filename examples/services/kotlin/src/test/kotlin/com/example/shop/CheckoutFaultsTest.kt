package com.example.shop

import io.raftoral.simulation.junit.FaultPlan
import io.raftoral.simulation.junit.VirtualCluster
import io.raftoral.workflow.RefusedException
import io.raftoral.workflow.RunStatus
import io.raftoral.workflow.WorkflowFailedException
import java.time.Duration
import net.jqwik.api.ForAll
import net.jqwik.api.Property
import net.jqwik.api.ShrinkingMode
import net.jqwik.api.constraints.LongRange
import org.junit.jupiter.api.Assertions.assertEquals

/** Checks the business result under crashes, lost replies, late calls and cancellations. */
class CheckoutFaultsTest {
  @Property(tries = 40, seed = "1", shrinking = ShrinkingMode.FULL)
  fun `an order is paid once or refunded`(
    @ForAll faults: FaultPlan,
    @ForAll declinedFirst: Boolean,
    @ForAll @LongRange(max = 60) cancelAfterSeconds: Long,
  ) {
    val bank = FakeBank()
    VirtualCluster.of(3).register(Checkout::class.java, bank).faults(faults).run { cluster ->
      val run = cluster.start(Checkout::run, "o-1", Order("o-1", listOf(Item("tea", 450)), card = if (declinedFirst) "expired" else "visa"))
      run.signal(Checkout::useCard, "visa")
      cluster.advance(Duration.ofSeconds(cancelAfterSeconds))
      try {
        run.cancel("the customer has changed their mind")
      } catch (tooLate: RefusedException) {
        assertEquals(RefusedException.Code.RUN_ENDED, tooLate.code())
      }
      try {
        assertEquals(Outcome.Paid("receipt of visa", 450), run.result())
        assertEquals(listOf("o-1" to 450L), bank.payments)
      } catch (ended: WorkflowFailedException) {
        assertEquals(RunStatus.CANCELLED, ended.status())
        assertEquals(emptyList<Any>(), bank.payments)
      }
    }
  }
}
