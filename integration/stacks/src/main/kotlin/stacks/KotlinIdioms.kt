package stacks

import io.pekkoraft.CborSerializable
import stacks.check.StateIdioms

sealed interface Outcome

object Rejected : Outcome

data object Pending : Outcome

data class Sold(val to: String) : Outcome

enum class Color { RED, GREEN }

data class Plain(val name: String?, val color: Color, val lines: List<Sold>, val counts: Map<Long, Int>) : CborSerializable

data class Sale(val outcome: Outcome) : CborSerializable

data class Waiting(val names: Set<String>) : CborSerializable

data class Cached(val name: String) : CborSerializable {
    val length by lazy { name.length }
}

/** The usual ways to write a state in Kotlin. */
fun main() {
    val module = "pekko.serialization.jackson.jackson-modules += com.fasterxml.jackson.module.kotlin.KotlinModule"
    StateIdioms("Kotlin", module).use { idioms ->
        idioms.survives(Plain(null, Color.GREEN, listOf(Sold("ann")), mapOf(7L to 1, 3L to 2)))
        idioms.survives(Waiting(emptySet()))
        idioms.survives(Waiting(setOf("zoe", "max") + "ann"))
        idioms.survives(Waiting(buildSet { add("zoe"); add("ann") }))
        idioms.survives(Sale(Sold("ann")))
        idioms.survives(Sale(Pending))
        idioms.survivesOrIsRejected(Sale(Rejected), "outcome")
        idioms.survivesOrIsRejected(Cached("ann"), "length")
    }
}
