package io.pekkoraft.model;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.model.Entity.Event;
import io.pekkoraft.model.Entity.Type;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;

/**
 * A row of the second view of the model test's application, which lists the events of one sensor
 * entity. The view's projection reads events by slices, while Pekko's retention continually deletes
 * those events.
 *
 * @param serials the serial numbers of the events, in the order in which the events were applied
 * @param versions the versions of the application releases that applied the events
 */
record Trail(List<Long> serials, List<Integer> versions) implements CborSerializable {
  static final String NAME = "trails";
  static final Trail EMPTY = new Trail(List.of(), List.of());

  private static final Duration BACKOFF = Duration.ofMillis(100);

  /** What a node runs of the projection: the instances whose numbers fall to it. */
  record Release(int version, int instances) {
    static final Release FIRST = new Release(1, 2);

    View<Trail> view() {
      return View.of(NAME, Trail.class).withVersion(version);
    }

    List<ActorRef<ProjectionBehavior.Command>> startOn(int number, ActorSystem<?> node) {
      var ranges = Persistence.get(node).getSliceRanges(instances);
      var started = new ArrayList<ActorRef<ProjectionBehavior.Command>>();
      for (var i = number; i < instances; i += Nodes.COUNT) {
        started.add(start(node, ranges.get(i).first(), ranges.get(i).second()));
      }
      return started;
    }

    private ActorRef<ProjectionBehavior.Command> start(ActorSystem<?> node, int first, int last) {
      var projection =
          RaftProjection.exactlyOnce(
                  ProjectionId.of(NAME, first + "-" + last),
                  EventSourcedProvider.<Event>eventsBySlices(
                      node, RaftReadJournal.Identifier(), Type.SENSOR.name(), first, last),
                  view(),
                  handler())
              .withRecoveryStrategy(HandlerRecoveryStrategy.skip())
              .withRestartBackoff(BACKOFF, BACKOFF.multipliedBy(5), 0.2);
      var name = "trail-" + UUID.randomUUID();
      return node.systemActorOf(ProjectionBehavior.create(projection), name, Props.empty());
    }

    private ViewHandler<EventEnvelope<Event>, Trail> handler() {
      return (rows, envelope) -> {
        if (isSkipped(envelope.event())) {
          throw new IllegalStateException("The handler fails on purpose.");
        }
        rows.update(envelope.persistenceId(), EMPTY, row -> row.with(envelope.event(), version));
      };
    }
  }

  static boolean isSkipped(Event event) {
    return event.serial() % 64 == 0;
  }

  private Trail with(Event event, int version) {
    return new Trail(
        Stream.concat(serials.stream(), Stream.of(event.serial())).toList(),
        Stream.concat(versions.stream(), Stream.of(version)).toList());
  }
}
