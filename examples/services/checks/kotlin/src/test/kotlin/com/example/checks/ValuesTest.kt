package com.example.checks

import io.raftoral.simulation.junit.SimulatedCluster
import io.raftoral.workflow.ConfigurationException
import io.raftoral.workflow.Raftoral
import io.raftoral.workflow.Workflow
import io.raftoral.workflow.annotation.DistributedWorkflow
import io.raftoral.workflow.annotation.Query
import io.raftoral.workflow.annotation.Replicated
import io.raftoral.workflow.annotation.Signal
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertThrows
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Test

@JvmInline value class Sku(val code: String)

data class Line(val sku: Sku, val isGift: Boolean, val size: Pair<Int, Int>, val tags: Set<String> = emptySet())

sealed interface Outcome {
  data class Paid(val receipt: String) : Outcome

  data object Expired : Outcome
}

class Basket(val line: Line, val outcome: Outcome) {
  val prices = mutableListOf(1)
  private val _notes = mutableListOf<String>()
  val notes: List<String> get() = _notes.toList()
  var edits = 0
    private set
  val total by lazy { prices.sum() }

  fun note(text: String) {
    _notes += text
    edits++
  }

  override fun toString() = "$line $outcome $prices $notes $edits $total"
}

data class Login(val user: String, private val attempts: Int = 0)

@DistributedWorkflow
class EchoBasket {
  fun run(basket: Basket): Basket = basket
}

@DistributedWorkflow
class EchoLogin {
  fun run(login: Login): Login = login
}

@JvmInline value class Cents(val amount: Long)

@DistributedWorkflow
class Reprice {
  @Replicated private var price = 0L

  fun run(sku: Sku): Sku {
    Workflow.await { price > 0 }
    return Sku("${sku.code} at $price")
  }

  @Signal fun offer(cents: Cents) {
    price = cents.amount
  }

  @Query fun price(): Cents = Cents(price)
}

class ValuesTest {
  @Test
  fun `value classes are arguments and results`() {
    SimulatedCluster.of(1).register(Reprice::class.java).build().open().use {
      val run = it.client().start(Reprice::run, "a", Sku("tea"))
      run.signal(Reprice::offer, Cents(70))
      assertEquals(Sku("tea at 70"), run.result())
      assertEquals(Cents(70), run.query(Reprice::price))
    }
  }

  @Test
  fun `properties outside the constructor round-trip`() {
    val basket = Basket(Line(Sku("tea"), true, 2 to 3), Outcome.Expired)
    basket.prices += 70
    basket.note("fragile")
    SimulatedCluster.of(1).register(EchoBasket::class.java).build().open().use {
      assertEquals(basket.toString(), it.client().start(EchoBasket::run, "a", basket).result().toString())
    }
  }

  @Test
  fun `a private property is rejected by name`() {
    val refused = assertThrows(ConfigurationException::class.java) { Raftoral.node("n1").register(EchoLogin::class.java) }
    assertTrue(refused.message!!.contains("\"attempts\""), refused.message)
  }
}
