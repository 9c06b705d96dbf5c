package com.example.checks

import io.raftoral.simulation.junit.VirtualCluster
import io.raftoral.workflow.ConfigurationException
import io.raftoral.workflow.Workflow
import io.raftoral.workflow.WorkflowType
import io.raftoral.workflow.annotation.DistributedWorkflow
import io.raftoral.workflow.annotation.Replicated
import io.raftoral.workflow.annotation.SideEffect
import java.time.Duration
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.assertThrows
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource

/** Each workflow charges "1 EUR" in another way. On three nodes, that must happen exactly once. */
class IdiomsTest {
  interface Payments {
    @SideEffect(timeout = "1m") fun charge(cents: Long, currency: String = "EUR"): String
  }

  class Till : Payments {
    val calls = mutableListOf<String>()
    private val home = "EUR"

    override fun charge(cents: Long, currency: String) = "$cents $currency".also { calls += it }

    @SideEffect(timeout = "1m") fun take(cents: Long = 1, currency: String = home, format: (String) -> String = { it }) = format(charge(cents, currency))

    @SideEffect(timeout = "1m") fun pay(cents: Long) = charge(cents)
  }

  @DistributedWorkflow
  class InterfaceDefault(private val payments: Payments) {
    fun run(cents: Long) = payments.charge(cents)
  }

  @DistributedWorkflow
  class PrivateDefault(private val till: Till) {
    fun run(cents: Long) = Workflow.all(listOf(cents)) { till.take(cents = it) }.single()
  }

  @DistributedWorkflow
  class OwnDefault(private val till: Till) {
    fun run(cents: Long) = pay(cents)

    @SideEffect(timeout = "1m") private fun pay(cents: Long, currency: String = "EUR") = till.charge(cents, currency)
  }

  @DistributedWorkflow
  class OwnReference(private val till: Till) {
    fun run(cents: Long) = sequenceOf(cents).map(::pay).single()

    @SideEffect(timeout = "1m") private fun pay(cents: Long) = till.charge(cents)
  }

  @DistributedWorkflow
  class ServiceReference(private val till: Till) {
    fun run(cents: Long) = sequenceOf(cents).map(till::pay).single()
  }

  @DistributedWorkflow
  class ScopeFunctions(private val till: Till) {
    @Replicated private lateinit var receipt: String

    fun run(cents: Long?): String {
      cents?.takeIf { it > 0 }?.let { with(till) { receipt = runCatching { pay(it) }.getOrThrow() } }
      return buildString { repeat(1) { append(receipt) } }
    }
  }

  @DistributedWorkflow
  class LazyAndCompanion(private val till: Till) {
    private val receipt by lazy { till.pay(PRICES.getValue(Size.SMALL)) }

    fun run(cents: Long) =
      when (sizeOf(cents)) {
        Size.SMALL -> receipt
        Size.LARGE -> error("too large")
      }

    enum class Size { SMALL, LARGE }

    companion object {
      private val PRICES = mapOf(Size.SMALL to 1L, Size.LARGE to 2L)

      private fun sizeOf(cents: Long) = Size.entries.first { PRICES[it] == cents }
    }
  }

  @DistributedWorkflow
  class CollectionOperators(private val till: Till) {
    fun run(cents: Long): String {
      var receipt = ""
      for ((_, amounts) in setOf(cents).distinctBy { it }.sortedBy { -it }.groupBy { it % 2 }) {
        Workflow.all(amounts) { receipt = it.paid() }
      }
      return receipt
    }

    private fun Long.paid() = till.pay(this)
  }

  @DistributedWorkflow
  class SealedResult(private val till: Till) {
    sealed interface Outcome {
      data object Pending : Outcome

      data class Paid(val receipt: String) : Outcome
    }

    @Replicated private var last: Outcome = Outcome.Pending

    fun run(cents: Long): String {
      last = pay(cents)
      return when (val outcome = last) {
        is Outcome.Paid -> outcome.copy().receipt
        Outcome.Pending -> ""
      }
    }

    @SideEffect(timeout = "1m") private fun pay(cents: Long): Outcome = Outcome.Paid(till.charge(cents))
  }

  @ParameterizedTest
  @ValueSource(
    classes = [
      InterfaceDefault::class, PrivateDefault::class, OwnDefault::class, OwnReference::class, ServiceReference::class,
      ScopeFunctions::class, LazyAndCompanion::class, CollectionOperators::class, SealedResult::class,
    ]
  )
  fun `the call is one durable step`(workflow: Class<*>) {
    val till = Till()
    VirtualCluster.of(3).register(workflow, till).open().use { cluster ->
      assertEquals("\"1 EUR\"", cluster.client().start(workflow.simpleName, "id", "1").result())
      cluster.advance(Duration.ofSeconds(1))
    }
    assertEquals(listOf("1 EUR"), till.calls)
  }

  object Helper {
    fun charge(payments: Payments) = payments.charge(1)
  }

  @DistributedWorkflow
  class ThroughAHelper(private val payments: Payments) {
    fun run() = Helper.charge(payments)
  }

  @Test
  fun `a call that would not be durable is refused`() {
    val refusal = assertThrows<ConfigurationException> { WorkflowType.of(ThroughAHelper::class.java, Till()) }
    assertTrue("Payments.charge(), called from outside the workflow class" in refusal.message!!, refusal.message)
  }
}
