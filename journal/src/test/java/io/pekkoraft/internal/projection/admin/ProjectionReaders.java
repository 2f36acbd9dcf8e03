package io.pekkoraft.internal.projection.admin;

import io.pekkoraft.internal.node.JournalNode;
import org.apache.pekko.actor.typed.ActorSystem;

/** Creates the {@link ProjectionReader} of a node, as the admin routes do. */
public final class ProjectionReaders {
  private ProjectionReaders() {}

  public static ProjectionReader of(ActorSystem<?> system) {
    return new ProjectionReader(
        system,
        JournalNode.get(system).client(),
        JournalNode.get(system).maintenance().projections());
  }
}
