package stacks.projection;

import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import stacks.check.Counter.Raised;
import stacks.check.Counts;

/** Fills {@link Counts}. Only the rows that have Pekko Projection compile this class. */
public final class CountsProjection {
  public static void start(ActorSystem<?> node, String tag) {
    var projection =
        RaftProjection.exactlyOnce(
            ProjectionId.of(Counts.VIEW.name(), tag),
            EventSourcedProvider.<Raised>eventsByTag(node, RaftReadJournal.Identifier(), tag),
            Counts.VIEW,
            (rows, envelope) ->
                rows.update(
                    envelope.persistenceId(),
                    new Counts.Row(0),
                    row -> new Counts.Row(row.events() + 1)));
    node.systemActorOf(ProjectionBehavior.create(projection), "counts", Props.empty());
  }
}
