package io.pekkoraft.sharding;

import static io.pekkoraft.sharding.EntityNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.WithoutLogging;
import io.pekkoraft.internal.eventstore.EventRequest.Load;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.sharding.Ledger.Kind;
import io.pekkoraft.sharding.Ledger.Options;
import io.pekkoraft.sharding.Ledger.Order;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.PersistenceTestKitSnapshotPlugin;
import org.apache.pekko.persistence.testkit.internal.InMemStorageExtension;
import org.apache.pekko.persistence.testkit.javadsl.SnapshotTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import scala.jdk.javaapi.CollectionConverters;

/** Compares a {@link RaftEntity} with Pekko's {@code EventSourcedBehavior}, its specification. */
@ExtendWith(WithoutLogging.class)
class EntityDifferentialTest {
  private static final int VARIANTS = 16;
  private static final int ROUNDS = 3;
  private static final int COMMANDS_PER_ROUND = 40;
  private static final Entity<Order> TYPE =
      Entity.of(
          EntityTypeKey.create(Order.class, "Ledger"),
          context ->
              new Ledger(
                  new Options(Integer.parseInt(context.getEntityId())),
                  context::lastSequenceNumber));

  private final SplittableRandom random = new SplittableRandom(Long.getLong("sim.seed", 1));

  @AutoClose("shutdownTestKit")
  private final ActorTestKit pekko =
      ActorTestKit.create(
          PersistenceTestKitPlugin.config()
              .withFallback(PersistenceTestKitSnapshotPlugin.config()));

  @TempDir Path directory;

  private record Step(Kind kind, int value) {}

  private record Stored(long sequenceNr, Object event, String manifest, Set<String> tags) {}

  private static String id(int variant) {
    return "Ledger|" + variant;
  }

  /** Random commands. The last one shows the state, and stops the entity. */
  private List<Step> randomSteps() {
    var steps = new ArrayList<Step>();
    for (var i = 0; i < COMMANDS_PER_ROUND; i++) {
      var kinds = random.nextBoolean() ? Kind.STOP.ordinal() : Kind.values().length;
      steps.add(new Step(Kind.values()[random.nextInt(kinds)], random.nextInt(1, 100)));
    }
    steps.add(new Step(Kind.STOP, 0));
    return steps;
  }

  /** Waits only where the actor restarts, because Pekko would drop the commands in its stash. */
  private List<String> repliesOfPekko(int variant, List<Step> steps) {
    var replies = TestInbox.<String>create();
    var watcher = pekko.createTestProbe();
    ActorRef<Order> actor = null;
    for (var step : steps) {
      if (actor == null) {
        actor =
            pekko.spawn(
                Behaviors.<Order>setup(
                    context -> new Ledger.Plain(id(variant), new Options(variant), context)));
        // Awaits the recovery: see findings/pekko-last-sequence-number-after-recovery.sh.
        actor.tell(new Order(Kind.READ, 0, watcher.getRef().narrow()));
        watcher.receiveSeveralMessages(2, TIMEOUT);
      }
      actor.tell(new Order(step.kind(), step.value(), replies.getRef()));
      if (step.kind().stopsActor()) {
        watcher.expectTerminated(actor, TIMEOUT);
        actor = null;
      }
    }
    return replies.getAllReceived();
  }

  private List<Stored> eventsOfPekko(int variant) {
    var storage = InMemStorageExtension.get(pekko.system().classicSystem()).defaultStorage();
    return CollectionConverters.<PersistentRepr>asJava(
            storage.tryRead(id(variant), 1, Long.MAX_VALUE, Long.MAX_VALUE))
        .stream()
        .map(
            each ->
                each.payload() instanceof Tagged tagged
                    ? new Stored(
                        each.sequenceNr(),
                        tagged.payload(),
                        each.manifest(),
                        CollectionConverters.asJava(tagged.tags()))
                    : new Stored(each.sequenceNr(), each.payload(), each.manifest(), Set.of()))
        .toList();
  }

  private void compareStores(EntityNode node, int variant) throws Exception {
    var codec = new PayloadCodec(node.system());
    var events =
        node.events(id(variant)).stream()
            .map(
                each ->
                    new Stored(
                        each.sequenceNr(),
                        codec.decode(each.payload()),
                        each.adapterManifest(),
                        each.tags()))
            .toList();
    // Pekko deletes events in the background.
    pekko
        .createTestProbe()
        .awaitAssert(() -> assertThat(events).isNotEmpty().isEqualTo(eventsOfPekko(variant)));

    var snapshots = SnapshotTestKit.create(pekko.system()).persistedInStorage(id(variant));
    assertThat(
            node.stored(new Load(id(variant)))
                .snapshot()
                .map(latest -> codec.decode(latest.payload())))
        .isEqualTo(
            snapshots.stream().reduce((earlier, later) -> later).map(latest -> latest.second()));
  }

  @Test
  @DisplayName(
      "with pipelined and failing commands, passivation and restarts, replies, states, events and"
          + " snapshots equal those of Pekko")
  void sameBehavior() throws Exception {
    try (var node = new EntityNode(directory, "pekko-raft.sharding.passivate-idle-after = 1ms")) {
      for (var round = 0; round < ROUNDS; round++) {
        if (round > 0) {
          node.restart();
        }
        var replies = new ArrayList<TestProbe<String>>();
        var expected = new ArrayList<List<String>>();
        for (var variant = 0; variant < VARIANTS; variant++) {
          var steps = randomSteps();
          var entity = node.entity(TYPE, "" + variant);
          var probe = pekko.<String>createTestProbe();
          Consumer<Step> send =
              step -> entity.tell(new Order(step.kind(), step.value(), probe.getRef()));
          steps.subList(0, COMMANDS_PER_ROUND / 2).forEach(send);
          expected.add(repliesOfPekko(variant, steps)); // Meanwhile, the entity can be passivated.
          steps.subList(COMMANDS_PER_ROUND / 2, steps.size()).forEach(send);
          replies.add(probe);
        }
        for (var variant = 0; variant < VARIANTS; variant++) {
          assertThat(
                  replies
                      .get(variant)
                      .receiveSeveralMessages(expected.get(variant).size(), TIMEOUT))
              .as(id(variant))
              .containsExactlyElementsOf(expected.get(variant));
          compareStores(node, variant);
        }
      }
    }
  }
}
