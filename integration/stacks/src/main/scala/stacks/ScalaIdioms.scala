package stacks

import io.pekkoraft.CborSerializable
import scala.collection.immutable.{ListSet, TreeMap, VectorMap}
import stacks.check.StateIdioms

/** The usual ways to write a state in Scala. It compiles as Scala 2.13 and as Scala 3. */
object ScalaIdioms {
  sealed trait Outcome
  case object Rejected extends Outcome
  final case class Sold(to: String) extends Outcome

  object Color extends Enumeration { val Red, Green = Value }

  final case class Plain(name: Option[String], cents: Long, lines: Seq[Sold], seats: Map[String, Sold], tags: Set[String])
      extends CborSerializable
  final case class Sale(outcome: Outcome) extends CborSerializable
  final case class Paint(color: Color.Value) extends CborSerializable
  final case class Waiting(names: Set[String]) extends CborSerializable
  final case class Bids(byName: Map[String, String]) extends CborSerializable
  final case class Stock(counts: Map[Long, Int]) extends CborSerializable
  final case class Limit(cents: Option[Long]) extends CborSerializable

  def main(arguments: Array[String]): Unit = {
    val idioms = new StateIdioms("Scala", "")
    try {
      idioms.survives(Plain(Some("a"), 1, Seq(Sold("b")), Map("c" -> Sold("d")), Set("a", "b", "c", "d", "e", "f")))
      idioms.survives(Plain(None, 0, Nil, Map.empty, Set.empty))
      idioms.survivesOrIsRejected(Sale(Rejected), "outcome")
      idioms.survivesOrIsRejected(Sale(Sold("ann")), "outcome")
      idioms.survivesOrIsRejected(Paint(Color.Green), "color")
      idioms.survivesOrIsRejected(Waiting(ListSet("zoe", "ann")), "names")
      idioms.survivesOrIsRejected(Bids(VectorMap("zoe" -> "1", "ann" -> "2")), "byName")
      idioms.survivesOrIsRejected(Bids(TreeMap.empty[String, String]), "byName")
      idioms.survivesOrIsRejected(Stock(Map(7L -> 1)), "counts")
      idioms.survivesOrIsRejected(Limit(Some(5L)), "cents")
    } finally idioms.close()
  }
}
