package com.example.checks

import io.raftoral.simulation.junit.SimulatedCluster
import io.raftoral.workflow.ConfigurationException
import io.raftoral.workflow.QueueLimits
import io.raftoral.workflow.Raftoral
import io.raftoral.workflow.WorkflowType
import io.raftoral.workflow.annotation.DistributedWorkflow
import io.raftoral.workflow.annotation.SideEffect
import io.raftoral.workflow.lint.LintPolicy
import java.time.Duration
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertThrows
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.extension.RegisterExtension
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.CsvSource

data class Item(val sku: String, val cents: Long, val count: Int = 1)

data class Order(val id: String, val items: List<Item>, val note: String? = null)

@DistributedWorkflow
class Refund {
  fun run(order: Order): String = pay(order.id)

  @SideEffect(timeout = "1m", limit = "bank", limitKey = "accountOf", limitPriority = 2)
  private fun pay(id: String): String = "$id is paid back"

  fun accountOf(id: String): String = "account of $id"
}

class ApiTest {
  private val sum =
    WorkflowType.of("sum", 1, Order::class.java, Long::class.javaObjectType) { context, order ->
      val sum = context.replicated("sum", Long::class.javaObjectType, 0L)
      order.items.forEach { item -> sum.update { it + item.cents } }
      sum.get()
    }

  @JvmField
  @RegisterExtension
  val cluster: SimulatedCluster = SimulatedCluster.of(3).register(Refund::class.java).register(sum).build()

  private val order = Order("o-1", listOf(Item("tea", 450), Item("cup", 900, count = 2)))

  @Test
  fun `a limited side effect waits for a permit`() {
    cluster.client().queues().put("bank", QueueLimits.atMost(1))
    cluster.client().queues().pause("bank")
    val run = cluster.client().start(Refund::run, "r-1", order)
    cluster.advance(Duration.ofMinutes(1))
    assertEquals(listOf("account of o-1" to 2), cluster.client().queues().describe("bank").waits().map { it.key() to it.priority() })

    cluster.client().queues().resume("bank")
    assertEquals("o-1 is paid back", run.result())
  }

  @Test
  fun `workflows of the plain API take functions`() {
    assertEquals(1350, cluster.start(sum, "s", order).result())
  }

  @DistributedWorkflow
  class Suspended {
    suspend fun run(): String = "never"
  }

  @DistributedWorkflow
  class Lottery {
    fun run(names: List<String>): String = names.random()
  }

  @DistributedWorkflow
  class Unordered {
    fun run(prices: List<Int>): List<Int> {
      val byName = hashMapOf<String, Int>()
      prices.forEach { byName["price $it"] = it }
      return byName.values.map { it + 1 }
    }
  }

  @ParameterizedTest
  @CsvSource("Suspended, is a suspend function", "Lottery, [random]", "Unordered, [unordered]")
  fun `the lint rejects unsafe workflow code`(workflow: String, reason: String) {
    val type = Class.forName("${javaClass.name}$$workflow")
    val refused =
      assertThrows(ConfigurationException::class.java) {
        Raftoral.node("n1").lint(LintPolicy.parse("error")).register(type)
      }
    assertTrue(refused.message!!.contains(reason), refused.message)
  }
}
