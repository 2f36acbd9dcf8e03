package stacks

import io.pekkoraft.CborSerializable
import stacks.check.StateIdioms

enum Verdict:
  case Accepted, Denied

enum Payment:
  case Open
  case Paid(cents: Long)

final case class Review(verdict: Verdict) extends CborSerializable
final case class Invoice(payment: Payment) extends CborSerializable
final case class Choice(either: OrderPlaced | Customer) extends CborSerializable

/** The ways to write a state that only Scala 3 has. */
@main def scala3Idioms(): Unit =
  val idioms = StateIdioms("Scala", "")
  try
    idioms.survivesOrIsRejected(Review(Verdict.Denied), "verdict")
    idioms.survivesOrIsRejected(Invoice(Payment.Open), "payment")
    idioms.survivesOrIsRejected(Invoice(Payment.Paid(5)), "payment")
    idioms.survivesOrIsRejected(Choice(Customer("Bern", 5)), "either")
  finally idioms.close()
