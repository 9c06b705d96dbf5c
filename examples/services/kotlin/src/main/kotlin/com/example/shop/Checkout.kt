package com.example.shop

import io.raftoral.workflow.ReplicatedList
import io.raftoral.workflow.Workflow
import io.raftoral.workflow.annotation.DistributedWorkflow
import io.raftoral.workflow.annotation.Query
import io.raftoral.workflow.annotation.Replicated
import io.raftoral.workflow.annotation.SideEffect
import io.raftoral.workflow.annotation.SideEffectDefaults
import io.raftoral.workflow.annotation.Signal
import java.time.Duration

data class Item(val sku: String, val cents: Long, val count: Int = 1)

data class Order(val id: String, val items: List<Item>, val card: String, val note: String? = null)

/** How an order ended. */
sealed interface Outcome {
  data class Paid(val receipt: String, val cents: Long) : Outcome

  data object Expired : Outcome
}

class Declined(val code: Int) : Exception("declined with code $code")

interface Bank {
  /** Charges once for each key. */
  @Throws(Declined::class)
  fun charge(orderId: String, cents: Long, card: String, key: String): String

  /** Also rejects a charge for the order that arrives later. */
  fun refundIfCharged(orderId: String, key: String)
}

/** Charges an order, and waits for another card if one is declined. A cancellation refunds it. */
@DistributedWorkflow
@SideEffectDefaults(timeout = "10s", notOn = [Declined::class])
class Checkout(private val bank: Bank) {
  @Replicated private var card = ""
  private val declined = ReplicatedList<Int>("declined")

  fun run(order: Order): Outcome {
    card = order.card
    return Workflow.saga<Outcome, Exception> { saga ->
      saga.compensateWith { refund(order.id) }
      pay(order)
    }
  }

  private fun pay(order: Order): Outcome {
    val cents = order.items.sumOf { it.cents * it.count }
    while (true) {
      val tried = card
      try {
        return Outcome.Paid(charge(order.id, cents, tried), cents) // runs on one node only; the outcome is checkpointed
      } catch (e: Declined) {
        declined += e.code
        if (!Workflow.await({ card != tried }, Duration.ofDays(1))) return Outcome.Expired
      }
    }
  }

  @SideEffect
  private fun charge(orderId: String, cents: Long, from: String): String = bank.charge(orderId, cents, from, Workflow.idempotencyKey())

  @SideEffect private fun refund(orderId: String) = bank.refundIfCharged(orderId, Workflow.idempotencyKey())

  @Signal fun useCard(other: String) {
    card = other
  }

  @Query fun declinedWith(): List<Int> = declined.toList()
}
