package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.view.LocalInstances;
import io.pekkoraft.internal.projection.view.LocalInstances.Report;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.journal.EventSeq;
import org.apache.pekko.persistence.journal.ReadEventAdapter;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;

/**
 * The base class of projection tests, which starts one event store that all tests of a class share.
 * Each test uses a projection that is named after the test method, so that the tests do not
 * interfere with each other.
 */
abstract class ProjectionFixture {
  static final Duration LONG = Duration.ofHours(1);
  static final Duration SHORT = Duration.ofMillis(1);

  static ActorTestKit kit;
  static ActorSystem<Void> system;

  String name;
  ProjectionId id;
  StoredProjection stored;
  private final List<ActorRef<ProjectionBehavior.Command>> spawned = new ArrayList<>();

  /** Splits the text "a b" into the events "a" and "b". */
  public static final class Words implements ReadEventAdapter {
    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      return EventSeq.create((Object[]) ((String) event).split(" "));
    }
  }

  @BeforeAll
  static void startStore() {
    var config =
        ConfigFactory.parseString(
            """
            include "pekko-raft-persistence"
            include "pekko-raft-test"
            pekko.projection.restart-backoff { min-backoff = 1ms, max-backoff = 1ms, max-restarts = 2 }
            pekko.projection.at-least-once.save-offset-after-duration = 20ms
            pekko.projection.management { ask-timeout = 60s, operation-timeout = 60s }
            pekko-raft.persistence.query.skip-unreadable = ["listedInSetting|broken#1"]
            pekko-raft.persistence.journal {
              event-adapters.words = "%s"
              event-adapter-bindings."java.lang.String" = words
            }
            """
                .formatted(Words.class.getName()));
    kit =
        ActorTestKit.create(
            config
                .withFallback(ConfigFactory.systemProperties())
                .withFallback(ConfigFactory.defaultReferenceUnresolved())
                .resolve());
    system = kit.system();
  }

  @AfterAll
  static void stopStore() {
    kit.shutdownTestKit();
  }

  @BeforeEach
  void name(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
    id = ProjectionId.of(name, "1");
    stored = StoredProjection.of(PluginStore.get(system), name);
  }

  void spawn(Projection<?> projection) {
    spawned.add(kit.spawn(ProjectionBehavior.create(projection)));
  }

  @AfterEach
  void stopAll() {
    for (var actor : spawned) {
      actor.tell(ProjectionBehavior.stopMessage());
      kit.createTestProbe().expectTerminated(actor, Duration.ofMinutes(1));
    }
    spawned.clear();
  }

  /** The stored offsets, by the keys of their instances or partitions. */
  Map<String, Object> offsets() throws Exception {
    var offsets = new TreeMap<String, Object>();
    await(stored.state(Optional.empty()))
        .offsets()
        .forEach(offset ->
            offset
                .value()
                .ifPresent(value ->
                    offsets.put(
                        offset.key(),
                        CompletionStages.await(PluginStore.get(system).decode(value)))));
    return offsets;
  }

  void awaitOffset(Object offset) throws Exception {
    awaitValue(this::offsets, Map.of(id.key(), offset)::equals);
  }

  Report awaitReport(Predicate<Report> condition) throws Exception {
    return awaitValue(
            () ->
                LocalInstances.get(system).reports().stream()
                    .filter(it -> it.name().equals(name))
                    .filter(condition)
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** Waits until an instance has used up its restarts, and returns the reason. */
  String awaitFailure() throws Exception {
    return awaitReport(Report::hasEnded).lastFailure().orElseThrow().text();
  }

  void clear(boolean drops) throws Exception {
    await(
        stored.write(
            new Clear(name, await(stored.state(Optional.empty())).header().buildNumber(), drops)));
  }
}
