package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.cluster.placement.driver.InternalGroups;
import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteSnapshotFailure;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;

/**
 * Provides assertions that the event store rejects the requests of a node that keeps running after
 * its eviction (the decision that the node must leave the cluster).
 */
public final class EvictedNode {
  private EvictedNode() {}

  private record Step(Consumer<Entity> action, CompletableFuture<Object> result) {}

  /** Completes each step with the plugin's reply. */
  private static final class Entity extends AbstractPersistentActor {
    private final String id;
    private CompletableFuture<Object> result;

    Entity(String id) {
      this.id = id;
    }

    @Override
    public String persistenceId() {
      return id;
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().matchAny(event -> {}).build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(
              Step.class,
              step -> {
                result = step.result();
                step.action().accept(this);
              })
          .match(SaveSnapshotFailure.class, failed -> result.completeExceptionally(failed.cause()))
          .match(
              DeleteSnapshotFailure.class, failed -> result.completeExceptionally(failed.cause()))
          .match(
              DeleteMessagesFailure.class, failed -> result.completeExceptionally(failed.cause()))
          .matchAny(success -> result.complete(success))
          .build();
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
      result.completeExceptionally(cause);
    }

    void write(String event) {
      persist(event, result::complete);
    }
  }

  /** Commits the eviction, for a cluster with another downing provider. */
  public static void assertFenced(ActorSystem<?> evicted, ActorSystem<?> successor, String id)
      throws Exception {
    var entity = startEntity(evicted, id);
    evict(evicted, successor);
    assertFenced(entity, evicted, successor, id);
  }

  /** Call it before the eviction. */
  public static ActorRef startEntity(ActorSystem<?> evicted, String id) throws Exception {
    var entity =
        ((ExtendedActorSystem) evicted.classicSystem())
            .systemActorOf(Props.create(Entity.class, () -> new Entity(id)), "evicted");
    await(run(entity, it -> it.write("a")));
    await(run(entity, it -> it.saveSnapshot("state")));
    await(run(entity, it -> it.write("b")));
    await(states(evicted).upsertObject(id, 1, "old", ""));
    return entity;
  }

  public static void assertFenced(
      ActorRef entity, ActorSystem<?> evicted, ActorSystem<?> successor, String id)
      throws Exception {
    var recovered = recover(successor, id);

    assertRefused(run(entity, it -> it.saveSnapshot("late")));
    assertRefused(run(entity, it -> it.deleteSnapshot(1)));
    assertRefused(run(entity, it -> it.deleteMessages(2)));
    assertRefused(run(entity, it -> it.write("late")));
    assertRefused(states(evicted).upsertObject(id, 2, "late", ""));
    assertRefused(states(evicted).deleteObject(id, 2));
    assertThat(recover(successor, id)).isEqualTo(recovered).startsWith("1:state", "2:b");
    await(states(successor).upsertObject(id, 2, "new", ""));
  }

  private static void evict(ActorSystem<?> evicted, ActorSystem<?> successor) throws Exception {
    var incarnation = Node.get(evicted).placement().incarnation().orElseThrow();
    var group =
        InternalGroups.located(successor, PlacementTable.GROUP, RaftSettings.create(successor));
    var table =
        await(
            new PlacementGroup(group)
                .change(it -> it.withEviction(incarnation, Eviction.Reason.PROCESS_ENDED, 0)));
    awaitUntil(() -> Node.get(successor).placement().evictions().equals(table.evictions()));
  }

  private static List<String> recover(ActorSystem<?> node, String id) throws Exception {
    return ScriptedActor.run(node, id, Recovery.create(), ScriptedActor::finish);
  }

  private static CompletionStage<Object> run(ActorRef entity, Consumer<Entity> action) {
    var step = new Step(action, new CompletableFuture<>());
    entity.tell(step, ActorRef.noSender());
    return step.result();
  }

  @SuppressWarnings("unchecked")
  private static DurableStateUpdateStore<String> states(ActorSystem<?> node) {
    return DurableStateStoreRegistry.get(node)
        .getDurableStateStoreFor(DurableStateUpdateStore.class, "pekko-raft.persistence.state");
  }

  /** After a change of leader, the refusal may arrive as an unknown outcome, with the same text. */
  private static void assertRefused(CompletionStage<?> request) {
    assertThatThrownBy(() -> await(request)).hasMessageContaining("the cluster has evicted it");
  }
}
