package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that a view still receives events when the actor system uses Pekko's {@code ManualTime} and
 * the time does not advance. An application's tests may use {@code ManualTime} to control the
 * timers of their entities.
 */
@FullTier
class ViewWithManualTimeTest {
  private static final View<Long> VIEW = View.of("latest", Long.class);

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  include "pekko-raft-persistence"
                  include "pekko-raft-test"
                  pekko-raft.client.timeout = 1h
                  """)
              .withFallback(ManualTime.config())
              .withFallback(ConfigFactory.defaultReferenceUnresolved())
              .resolve());

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private CompletableFuture<?> write(long number) throws Exception {
    var store = PluginStore.get(kit.system());
    var payload = await(store.encode("event"));
    var event = new EventRecord(number, 0, "w", payload, "", Optional.empty(), Set.of("tag"));
    return store.ask(new Append("A|1", number - 1, List.of(event))).toCompletableFuture();
  }

  @Test
  @DisplayName("a view gets each event while the time stands still")
  void timeStandsStill() throws Exception {
    var system = kit.system();
    var firstWrite = write(1);
    while (!firstWrite.isDone()) {
      ManualTime.get(system).timePasses(Duration.ofMillis(100));
    }
    await(firstWrite);

    kit.spawn(
        ProjectionBehavior.create(
            RaftProjection.exactlyOnce(
                ProjectionId.of(VIEW.name(), "all"),
                EventSourcedProvider.eventsByTag(system, RaftReadJournal.Identifier(), "tag"),
                VIEW,
                (rows, envelope) -> rows.put("number", envelope.sequenceNr()))));

    var reader = ViewReader.of(system, VIEW);
    for (var number = 2L; number <= 4; number++) {
      await(write(number));
      awaitValue(() -> await(reader.get("number")), Optional.of(number)::equals);
    }
  }
}
