package stacks.projection;

import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ShardedProjection;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;

/** Checks that the ways to start a projection on Pekko 2 fail with an error that names the cause. */
public final class Refusal {
  public static void main(String[] arguments) {
    var node = ActorSystem.create(Behaviors.empty(), "refusal");
    var journal = RaftReadJournal.Identifier();
    try {
      expectRefusal(() -> CountsProjection.start(node, "tag"));
      expectRefusal(
          () ->
              RaftProjection.atLeastOnce(
                  ProjectionId.of("name", "tag"),
                  EventSourcedProvider.eventsByTag(node, journal, "tag"),
                  () -> Handler.fromFunction(_ -> null)));
      expectRefusal(() -> RaftProjection.eventsBySlices(node, journal, List.of("Type"), 0, 1023));
      expectRefusal(() -> ShardedProjection.init(node, "name", 1, (_, _, _) -> null));
    } finally {
      node.terminate();
    }
  }

  private static void expectRefusal(Runnable start) {
    try {
      start.run();
    } catch (IllegalStateException e) {
      if (e.getMessage().contains("they need Pekko Projection 1.x")) {
        return;
      }
      throw e;
    }
    throw new AssertionError("A projection was accepted on Pekko 2.");
  }
}
