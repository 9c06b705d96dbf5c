package com.example.shop

import io.raftoral.workflow.ReplicatedList
import io.raftoral.workflow.Workflow
import io.raftoral.workflow.annotation.DistributedWorkflow
import io.raftoral.workflow.annotation.Query
import io.raftoral.workflow.annotation.Replicated
import io.raftoral.workflow.annotation.Retry
import io.raftoral.workflow.annotation.SideEffect
import io.raftoral.workflow.annotation.Signal
import java.time.Duration

data class Item(val sku: String, val cents: Long, val count: Int = 1)

data class Order(val id: String, val items: List<Item>, val note: String? = null)

/** How an order ended. */
sealed interface Outcome {
  data class Paid(val receipt: String, val cents: Long) : Outcome

  data object Expired : Outcome
}

class Declined(val code: Int) : Exception("declined with code $code")

fun interface Bank {
  @Throws(Declined::class)
  fun charge(cents: Long, card: String, key: String): String
}

/** Charges an order, and waits for another card if one is declined. */
@DistributedWorkflow(edition = 2)
class Checkout(private val bank: Bank) {
  @Replicated var card = "the first one"
  private val declined = ReplicatedList<Int>("declined")

  fun run(order: Order): Outcome {
    val cents = order.items.sumOf { it.cents * it.count }
    while (true) {
      val tried = card
      try {
        return Outcome.Paid(charge(cents, tried), cents) // runs on one node only; the outcome is checkpointed
      } catch (e: Declined) {
        declined += e.code
        if (!Workflow.await({ card != tried }, Duration.ofDays(1))) return Outcome.Expired
      }
    }
  }

  @SideEffect(retry = Retry(attempts = 3, backoff = "1s", notOn = [Declined::class]))
  private fun charge(cents: Long, from: String): String = bank.charge(cents, from, Workflow.operationKey())

  @Signal fun useCard(other: String) {
    card = other
  }

  @Query fun declinedWith(): List<Int> = declined.toList()
}
