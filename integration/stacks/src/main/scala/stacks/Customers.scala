package stacks

import io.pekkoraft.CborSerializable
import io.pekkoraft.persistence.scaladsl.RaftReadJournal
import io.pekkoraft.projection.scaladsl.{RaftProjection, ViewPage, ViewReader}
import io.pekkoraft.projection.{View, ViewIndex}
import org.apache.pekko.actor.typed.ActorSystem
import org.apache.pekko.projection.eventsourced.EventEnvelope
import org.apache.pekko.projection.eventsourced.scaladsl.EventSourcedProvider
import org.apache.pekko.projection.{Projection, ProjectionId}
import scala.concurrent.Future

final case class OrderPlaced(customer: String, city: String, cents: Long) extends CborSerializable
final case class Customer(city: String, cents: Long) extends CborSerializable

object Customers {
  val city = ViewIndex.text[Customer]("city", _.city)
  val cents = ViewIndex.number[Customer]("cents", _.cents)
  val view = View.of("customers", classOf[Customer]).withIndex(city).withIndex(cents)

  def projection(system: ActorSystem[_]): Projection[EventEnvelope[OrderPlaced]] = {
    val source = EventSourcedProvider.eventsByTag[OrderPlaced](system, RaftReadJournal.Identifier, "orders")
    RaftProjection.exactlyOnce(ProjectionId("customers", "orders"), source, view) { (rows, envelope) =>
      val order = envelope.event
      rows.update(order.customer, Customer(order.city, 0), row => row.copy(cents = row.cents + order.cents))
    }
  }

  def best(system: ActorSystem[_]): Future[ViewPage[Customer]] =
    ViewReader.of(system, view).page(view.by(cents).atLeast(1000).descending, 10)
}
