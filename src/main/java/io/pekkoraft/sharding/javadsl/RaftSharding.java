package io.pekkoraft.sharding.javadsl;

import io.pekkoraft.internal.common.util.OptionalDependency;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.entity.region.EntityRuntime;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Runs {@link io.pekkoraft.sharding.RaftEntity}s, each on the node that leads its event group.
 * {@code RaftStore} administers the groups and the stored data. Thread-safe.
 *
 * <pre>{@code
 * var sharding = RaftSharding.get(system);
 * sharding.init(Entity.of(Account.KEY, context -> new Account()));
 * CompletionStage<Balance> balance =
 *     sharding.entityRefFor(Account.KEY, "a-1").ask(replyTo -> new Deposit(10, replyTo), timeout);
 * }</pre>
 *
 * <p>A test can replace this extension by a subclass, with an {@code ExtensionSetup} for {@link
 * #ID}.
 */
public class RaftSharding implements Extension {
  /** The id of this extension, with which a test can replace it. */
  public static final ExtensionId<RaftSharding> ID = new Id();

  /**
   * The maximum length of an entity id. It is limited because each write to an entity stores the
   * id.
   */
  private static final int MAX_ID_LENGTH = 1000;

  private final ActorSystem<?> system;

  private static final class Id extends ExtensionId<RaftSharding> {
    @Override
    public RaftSharding createExtension(ActorSystem<?> system) {
      return new RaftSharding(system);
    }
  }

  /** For a subclass that a test installs; starts nothing. */
  protected RaftSharding(ActorSystem<?> system) {
    OptionalDependency.PERSISTENCE_TYPED.requireFor("Replicated entities");
    this.system = system;
  }

  /**
   * Returns this extension for an actor system.
   *
   * @throws IllegalStateException if a dependency that entities need is missing
   */
  public static RaftSharding get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Starts a type of entities. Further calls for the same type have no effect. The first call for
   * any type starts the event store, unless the replicated journal has done so.
   *
   * <p>On a Pekko Cluster (with {@code include "pekko-raft-cluster"}), the peers are distributed
   * over the nodes, and move when nodes are added or removed. Call this method on all nodes.
   * Without a cluster, this actor system runs one replica of each group.
   *
   * @return completes when commands work: the leader of each group has answered this node. If
   *     groups lack a quorum, it completes when no further group has answered for 10 s, so that the
   *     application can serve the others. Commands may be sent earlier: they wait until this node
   *     knows where the entities are. If the groups cannot start, the future fails with an {@link
   *     IllegalStateException}, and all waiting and later commands fail as well
   * @throws IllegalArgumentException if the type was started with another class of commands, a
   *     setting is invalid, or {@code pekko.cluster.seed-nodes} names only this node although the
   *     groups have several replicas
   * @throws IllegalStateException if the data directory is damaged or has an earlier format
   */
  public <Command> CompletionStage<Done> init(Entity<Command> entity) {

    requireSameCommandClass(entity.typeKey(), EntityRuntime.get(system).register(entity));
    return Node.get(system).ready();
  }

  private Entity<?> typeOf(EntityTypeKey<?> typeKey) {
    var type = EntityRuntime.find(system).flatMap(runtime -> runtime.entityType(typeKey.name()));
    if (type.isEmpty()) {
      throw new IllegalStateException(
          "The entity type "
              + typeKey.name()
              + " has not been started in this actor system. Call RaftSharding.init first.");
    }
    return type.get();
  }

  private static void requireSameCommandClass(EntityTypeKey<?> key, Entity<?> type) {
    if (!type.typeKey().equals(key)) {
      throw new IllegalArgumentException(
          "The entity type "
              + key.name()
              + " was already started with commands of "
              + type.typeKey().commands()
              + ", not of "
              + key.commands()
              + ". Use the same EntityTypeKey everywhere.");
    }
  }

  /**
   * A reference to an entity. The entity need not exist yet.
   *
   * @param entityId any text of at most 1000 characters, without line ends, control characters,
   *     characters that change the direction of text, or unpaired surrogates
   * @throws IllegalArgumentException if the id is invalid, or the type was started with another
   *     class of commands
   * @throws IllegalStateException if the type was not started in this actor system
   */
  public <Command> EntityRef<Command> entityRefFor(
      EntityTypeKey<Command> typeKey, String entityId) {
    Objects.requireNonNull(entityId, "entityId must not be null");
    if (entityId.length() > MAX_ID_LENGTH) {
      throw new IllegalArgumentException(
          "entityId must have at most "
              + MAX_ID_LENGTH
              + " characters, but had "
              + entityId.length()
              + ".");
    }
    if (!PrintableText.isPrintable(entityId)) {
      throw new IllegalArgumentException(
          "entityId must not contain line ends, control characters, characters that change the"
              + " direction of text, or unpaired surrogates, but was \""
              + PrintableText.line(entityId)
              + "\".");
    }
    var type = typeOf(typeKey);
    requireSameCommandClass(typeKey, type);
    return new RegionEntityRef<>(
        system,
        EntityRuntime.get(system),
        typeKey,
        entityId,
        PersistenceIds.of(typeKey.name(), entityId),
        false);
  }
}
