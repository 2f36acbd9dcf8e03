package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;

import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;

/**
 * A projection without a view, whose offset was written by release 0.3.0 and is kept in {@code
 * journal/src/test/resources/logs/0.3.0-projection.zip} for {@link KeptLogTest}. This file uses
 * only the API of 0.3.0. The data was written by running {@link #main} with the main and test
 * classes of that release on the class path.
 */
public final class KeptProjection implements AutoCloseable {
  static final String ID = "Note|1";
  private static final String NAME = "mails";

  final ActorSystem<Void> system;

  /** The events that the handler has got since this system has started. */
  final List<String> handled = new CopyOnWriteArrayList<>();

  private final PersistenceSystems systems;

  KeptProjection(Path data) {
    systems = new PersistenceSystems(data.getParent(), 1);
    system =
        systems.start(
            data.getFileName().toString(),
            "pekko-raft { client.timeout = 60s, limits-for-tests.wal.segment-size = 64 KiB }");
  }

  void start() {
    var projection =
        RaftProjection.atLeastOnce(
                ProjectionId.of(NAME, "all"),
                EventSourcedProvider.<String>eventsBySlices(
                    system, RaftReadJournal.Identifier(), "Note", 0, 1023),
                () ->
                    Handler.fromFunction(envelope -> {
                      handled.add(envelope.event());
                      return CompletableFuture.completedStage(Done.done());
                    }))
            .withSaveOffset(1, Duration.ofMillis(10));
    system.systemActorOf(ProjectionBehavior.create(projection), NAME, Props.empty());
  }

  /** Waits until the handler has got an event, and the stored offset has passed all events. */
  ProjectionStatus awaitProcessed(String event) throws Exception {
    awaitValue(() -> handled.contains(event), Boolean::booleanValue);
    return awaitValue(
        () -> await(RaftStore.get(system).projections().status(NAME)),
        status -> status.instances().get(0).lagMillis().equals(Optional.of(0L)));
  }

  @Override
  public void close() {
    systems.close();
  }

  /** Leaves the offset at the second of three events. */
  public static void main(String[] arguments) throws Exception {
    var data = Path.of(arguments[0]);
    try (var first = new KeptProjection(data)) {
      await(Notebook.write(first.system, ID, "a", "b"));
      first.start();
      first.awaitProcessed("B");
    }
    try (var second = new KeptProjection(data)) {
      await(Notebook.write(second.system, ID, "c"));
    }
  }
}
