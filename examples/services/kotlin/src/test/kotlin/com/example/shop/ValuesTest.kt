package com.example.shop

import io.raftoral.simulation.junit.SimulatedCluster
import io.raftoral.workflow.ConfigurationException
import io.raftoral.workflow.Raftoral
import io.raftoral.workflow.annotation.DistributedWorkflow
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertThrows
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Test

@JvmInline value class Sku(val code: String)

data class Line(val sku: Sku, val isGift: Boolean, val size: Pair<Int, Int>, val tags: Set<String> = emptySet())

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

@DistributedWorkflow(edition = 2)
class EchoBasket {
  fun run(basket: Basket): Basket = basket
}

@DistributedWorkflow(edition = 2)
class EchoLogin {
  fun run(login: Login): Login = login
}

class ValuesTest {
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
