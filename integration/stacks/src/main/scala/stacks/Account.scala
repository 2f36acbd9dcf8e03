package stacks

import io.pekkoraft.persistence.scaladsl.RaftReadJournal
import org.apache.pekko.actor.typed.scaladsl.AskPattern.*
import org.apache.pekko.actor.typed.{ActorRef, ActorSystem, Behavior}
import org.apache.pekko.persistence.query.{NoOffset, PersistenceQuery}
import org.apache.pekko.persistence.typed.PersistenceId
import org.apache.pekko.persistence.typed.scaladsl.{Effect, EventSourcedBehavior}
import org.apache.pekko.util.Timeout
import scala.concurrent.Await
import scala.concurrent.duration.*

trait Event

object Account:
  final case class Deposit(amount: Long, replyTo: ActorRef[Long])
  final case class Deposited(amount: Long) extends Event

  def apply(id: String): Behavior[Deposit] =
    EventSourcedBehavior[Deposit, Deposited, Long](
      PersistenceId("Account", id),
      emptyState = 0,
      commandHandler = (_, deposit) =>
        Effect.persist(Deposited(deposit.amount)).thenReply(deposit.replyTo)(balance => balance),
      eventHandler = (balance, event) => balance + event.amount
    ).withTagger(_ => Set("accounts"))

@main def deposit(): Unit =
  given system: ActorSystem[Account.Deposit] = ActorSystem(Account("alice"), "bank")
  given Timeout = 1.minute
  try
    val balance = Await.result(system.ask[Long](Account.Deposit(42, _)), 1.minute)
    val journal =
      PersistenceQuery(system).readJournalFor[RaftReadJournal](RaftReadJournal.Identifier)
    val printed = journal
      .currentEventsByTag("accounts", NoOffset)
      .runForeach(envelope => println(s"${envelope.persistenceId}: ${envelope.event}"))
    Await.result(printed, 1.minute)
    println(s"The balance is $balance")
  finally system.terminate()
