package stacks

import io.pekkoraft.persistence.scaladsl.RaftReadJournal
import io.pekkoraft.projection.scaladsl.{InMemoryTables, RaftProjection, ShardedProjection, ViewHandler, ViewReader}
import io.pekkoraft.projection.{View, ViewIndex, ViewKey, ViewTable}
import java.util.concurrent.LinkedBlockingQueue
import org.apache.pekko.Done
import org.apache.pekko.actor.typed.ActorSystem
import org.apache.pekko.pattern.retry
import org.apache.pekko.persistence.query.Offset
import org.apache.pekko.persistence.typed.PersistenceId
import org.apache.pekko.persistence.typed.scaladsl.{Effect, EventSourcedBehavior}
import org.apache.pekko.projection.eventsourced.EventEnvelope
import org.apache.pekko.projection.eventsourced.scaladsl.EventSourcedProvider
import org.apache.pekko.projection.scaladsl.{Handler, ProjectionManagement}
import org.apache.pekko.projection.{HandlerRecoveryStrategy, Projection, ProjectionBehavior, ProjectionContext, ProjectionId}
import org.apache.pekko.stream.scaladsl.{FlowWithContext, Sink}
import scala.concurrent.duration._
import scala.concurrent.{Await, Future}
import scala.jdk.CollectionConverters._

/** Runs each factory of the Scala API on an empty store. It compiles as Scala 2.13 and as Scala 3. */
object ProjectionCheck {
  def main(arguments: Array[String]): Unit = {
    val shop = EventSourcedBehavior[OrderPlaced, OrderPlaced, Done](
      PersistenceId("Shop", "1"),
      emptyState = Done,
      commandHandler = (_, order) => Effect.persist(order),
      eventHandler = (state, _) => state
    ).withTagger(_ => Set("orders"))
    implicit val system: ActorSystem[OrderPlaced] = ActorSystem(shop, "shop")
    try new ProjectionCheck().run()
    finally system.terminate()
  }
}

private class ProjectionCheck(implicit system: ActorSystem[OrderPlaced]) {
  import system.executionContext

  private type Envelope = EventEnvelope[OrderPlaced]

  private val orders = List(OrderPlaced("ann", "Oslo", 700), OrderPlaced("bob", "Rome", 900), OrderPlaced("ann", "Oslo", 800))
  private val source = EventSourcedProvider.eventsByTag[OrderPlaced](system, RaftReadJournal.Identifier, "orders")
  private val handled = new LinkedBlockingQueue[Envelope]

  private class SingleHandler extends Handler[Envelope] {
    override def process(envelope: Envelope): Future[Done] = Future(record(List(envelope)))
  }

  def run(): Unit = {
    orders.foreach(system ! _)
    checkView()
    checkScalaNumbers()
    checkTables()
    checkWaits()
    checkHandlers()
    println("The Scala projections are correct")
  }

  private def checkView(): Unit = {
    import Customers.{city, view}
    val reader = ViewReader.of(system, view)
    start(Customers.projection(system))
    expect(Some(Customer("Oslo", 1500)))(reader.get("ann"))
    expect(None)(reader.get("eve"))
    expect((List("ann"), None))(Customers.best(system).map(page => (page.rows.map(_.key), page.nextPageToken)))
    expect(List(900L))(reader.stream(view.by(city).equalTo("Rome")).map(_.value.cents).runWith(Sink.seq))
  }

  /** Java sees a primitive class in `classOf[Long]`, and an unknown `Number` in `BigDecimal`. */
  private def checkScalaNumbers(): Unit = {
    val euros = ViewIndex.number[Long]("euros", cents => BigDecimal(cents) / 100)
    val view = View.of("cities", classOf[Long]).withIndex(euros)
    start(RaftProjection.exactlyOnce(id("cities"), source, view) { (rows, envelope) =>
      val order = envelope.event
      rows.put(order.city, rows.get(order.city).getOrElse(0L) + order.cents)
    }.withRecoveryStrategy(HandlerRecoveryStrategy.retryAndFail(1, 1.second)))
    expect(List(1500L))(ViewReader.of(system, view).page(view.by(euros).above(9.5), 10).map(_.rows.map(_.value)))
  }

  /** The same handler fills a view and tables in memory. It uses each operation of a transaction. */
  private def checkTables(): Unit = {
    val letters = ViewIndex.texts[OrderPlaced]("letters", _.city.map(_.toString).asJava)
    val byCity = ViewIndex.compound[OrderPlaced](
      "by-city", ViewIndex.text[OrderPlaced]("city", _.city), ViewIndex.number[OrderPlaced]("cents", _.cents))
    val placed = ViewTable.of("placed", classOf[OrderPlaced]).withKey(classOf[String], classOf[Int]).withIndex(letters).withIndex(byCity)
    val totals = ViewTable.of("totals", classOf[Long])
    val view = View.of("tables").withTable(placed).withTable(totals)
    val handler: ViewHandler[OrderPlaced, Void] = (rows, order) => {
      val own = placed.byKey.within(order.customer)
      val number = rows.query(own.descending, 1).headOption.fold(1)(_.compoundKey.number(1).intValue + 1)
      rows.updateAll(own, (earlier: OrderPlaced) => earlier.copy(cents = earlier.cents + 1))
      rows.table(placed).put(ViewKey.of(order.customer, number), order)
      rows.deleteAll(placed.by(byCity).within("Rome").above(800))
      rows.table(totals).put(order.customer, rows.query(own).map(_.value.cents).sum)
      rows.table(totals).put("all", rows.table(totals).getAll(List("ann", "bob")).values.sum + rows.count(placed.byKey))
    }

    start(RaftProjection.exactlyOnce(id("tables"), source, view) { (rows, envelope) =>
      handler.process(rows, envelope.event)
    })
    val inMemory = InMemoryTables.of(system, view)
    orders.foreach(inMemory.process(handler, _))

    for (reader <- List(ViewReader.of(system, view), inMemory.reader)) {
      expect(Map("all" -> 1503L, "bob" -> 0L))(reader.table(totals).getAll(List("all", "eve", "bob")))
      expect(Some(701L))(reader.table(placed).get(ViewKey.of("ann", 1)).map(_.map(_.cents)))
      expect(2L)(reader.count(placed.by(letters).atLeast("l")))
      expect(List(800L))(reader.page(placed.by(byCity).within("Oslo").above(701), 10).map(_.rows.map(_.value.cents)))
    }
  }

  private def checkWaits(): Unit = {
    val view = View.of("counts", classOf[Long]).withVersion(2)
    val reader = ViewReader.of(system, view, "pekko-raft.persistence.journal")
    start(RaftProjection.exactlyOnce(id("counts"), RaftProjection.acceptingGap(source), view) { (rows, _) =>
      rows.update("orders", 0L, _ + 1)
    })
    Await.result(reader.awaitEvent("Shop|1", orders.size, 1.minute), 2.minutes)
    assert(Await.result(reader.get("orders"), 1.minute).contains(3L))
    Await.result(reader.awaitCurrent(List("orders"), 1.minute), 2.minutes)
  }

  /** It would need a cluster, so it is only compiled. */
  def startSharded(): Unit =
    ShardedProjection.init(system, "sharded", 4, (id, minSlice, maxSlice) => {
      val slices = EventSourcedProvider.eventsBySlices[OrderPlaced](system, RaftReadJournal.Identifier, "Shop", minSlice, maxSlice)
      RaftProjection.exactlyOnce(id, slices, View.of("sharded", classOf[Long]))((rows, _) => rows.update("orders", 0L, _ + 1))
    })

  private def checkHandlers(): Unit = {
    val envelopes = handles(orders)(
      RaftProjection.atLeastOnce(id("single"), source, () => new SingleHandler).withSaveOffset(2, 50.millis))
    handles(orders)(RaftProjection.atMostOnce(id("at-most-once"), source, () => new SingleHandler))

    val ofGroups = Handler[Seq[Envelope]](group => Future(record(group)))
    handles(orders)(RaftProjection.groupedWithin(id("grouped"), source, () => ofGroups).withGroup(2, 50.millis))

    val flow = FlowWithContext[Envelope, ProjectionContext].map(envelope => record(List(envelope)))
    handles(orders)(RaftProjection.atLeastOnceFlow(id("flow"), source, flow))

    val rest = RaftProjection.withInitialOffset(source, () => Future.successful(Some(envelopes.head.offset)))
    handles(orders.tail)(RaftProjection.atLeastOnce(id("moved"), rest, () => new SingleHandler))
  }

  /** Checks that the handler gets these events, and that the last offset is stored. */
  private def handles(events: List[OrderPlaced])(projection: Projection[Envelope]): List[Envelope] = {
    start(projection)
    val envelopes = events.map(_ => handled.poll(1, MINUTES))
    assert(envelopes.map(_.event) == events, s"${projection.projectionId} has got $envelopes")
    expect(Some(envelopes.last.offset))(ProjectionManagement(system).getOffset[Offset](projection.projectionId))
    envelopes
  }

  private def id(name: String) = ProjectionId(name, "orders")

  private def start(projection: Projection[Envelope]): Unit =
    system.systemActorOf(ProjectionBehavior(projection), projection.projectionId.name)

  private def record(envelopes: Seq[Envelope]): Done = {
    envelopes.foreach(handled.add)
    Done
  }

  /** Repeats a read until it has the expected result. */
  private def expect(expected: Any)(read: => Future[Any]): Unit = {
    val attempt = () => read.map(actual => assert(actual == expected, s"expected $expected, but was $actual"))
    Await.result(retry(attempt, 600, 100.millis)(executionContext, system.classicSystem.scheduler), 2.minutes)
  }
}
