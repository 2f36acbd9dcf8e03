package io.pekkoraft.testkit;

import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.testkit.Ledger.Ref;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;

/**
 * A projection by tag that stays stopped while an {@link EntityLoad} runs, and catches up
 * afterward. The store must therefore retain the events that the persistent actors delete until
 * this projection has read them. The retained events must not be visible to the actors or to
 * queries.
 */
final class LateProjection {
  private final EntityLoad load;
  private final Set<Ref> received = new HashSet<>();

  /** Runs the projection until it has the imported events, and stops it. */
  LateProjection(EntityLoad load) {
    this.load = load;
    catchUp().stop();
  }

  /** Requires that the projection gets each event that was ever stored. */
  ProjectionDaemon catchUp() {
    var hosts = load.hosts;
    var daemon = new ProjectionDaemon(hosts, hosts.anyOf(hosts.all()), this::projection);
    for (var entity : load.entities()) {
      if (ModelQuery.eventsByTag().has(entity)) {
        var events = entity.history.storedNumbers().map(it -> new Ref(entity.id, it)).toList();
        hosts.await("the projection has " + events, () -> received.containsAll(events));
      }
    }
    hosts.runFor(Duration.ofSeconds(1));
    return daemon;
  }

  private Projection<?> projection(Host host) {
    return RaftProjection.atLeastOnce(
        ProjectionId.of("late", "all"),
        EventSourcedProvider.<Written>eventsByTag(
            host.process().system(), RaftReadJournal.Identifier(), ModelEntity.TAG),
        () ->
            Handler.fromFunction(envelope -> {
              received.add(new Ref(envelope.persistenceId(), envelope.sequenceNr()));
              return CompletableFuture.completedStage(Done.done());
            }));
  }
}
