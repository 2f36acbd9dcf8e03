package io.pekkoraft.internal.sharding;

import io.pekkoraft.Command;
import io.pekkoraft.internal.sharding.GroupCommand.Delete;
import io.pekkoraft.internal.sharding.GroupCommand.ListSetAside;
import io.pekkoraft.internal.sharding.GroupCommand.LoadEntity;
import io.pekkoraft.internal.sharding.GroupCommand.Replace;
import io.pekkoraft.internal.sharding.GroupResult.Mismatch;
import io.pekkoraft.internal.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.util.Slices;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import io.pekkoraft.sharding.SerializedEntity;
import java.util.List;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;

/**
 * Lets an operator list, export, replace and delete entities of one type, typically entities that
 * are set aside because they can't be loaded.
 *
 * @param groups the entity groups, by their numbers
 * @param handlersById returns the handlers for an entity id
 * @param payloadCodec deserializes a replacement, to check that it can be loaded
 */
public record EntityRepair(
    String type,
    List<RaftGroup> groups,
    Function<String, ? extends EntityHandlers<?, ?, ?>> handlersById,
    PayloadCodec payloadCodec) {
  private RaftGroup groupOf(String entityId) {
    return groups.get(Slices.groupOf(key(entityId), groups.size()));
  }

  /** The ids of the entities that are set aside, each with the reason. */
  public CompletionStage<SortedMap<String, String>> listSetAside() {
    CompletionStage<SortedMap<String, String>> all =
        CompletableFuture.completedStage(new TreeMap<>());
    for (var group : groups) {
      all =
          all.thenCombine(
              group.read(new ListSetAside()),
              (merged, ofGroup) -> {
                ofGroup
                    .reasons()
                    .forEach(
                        (id, reason) -> {
                          if (id.startsWith(key(""))) {
                            merged.put(id.substring(key("").length()), reason);
                          }
                        });
                return merged;
              });
    }
    return all;
  }

  /**
   * Reads the serialized state and events of an entity.
   *
   * @return a stage that fails with an {@link IllegalArgumentException} when there is no such
   *     entity
   */
  public CompletionStage<SerializedEntity> export(String id) {
    return groupOf(id)
        .read(new LoadEntity(key(id)))
        .thenApply(
            entityLoaded -> {
              if (entityLoaded.current().equals(EntityVersion.NONE)) {
                throw new IllegalArgumentException(
                    "There is no entity " + id + ". Check its type and id.");
              }
              return new SerializedEntity(
                  id,
                  entityLoaded.current(),
                  entityLoaded.state(),
                  entityLoaded.events(),
                  entityLoaded.setAsideReason());
            });
  }

  /**
   * Replaces the state and events of an entity. Afterwards the entity is no longer set aside.
   *
   * @param replacement the new state and events, with the version that {@link #export} returned
   * @return a stage that fails with an {@link IllegalStateException} when the entity has changed
   *     since the export
   * @throws IllegalArgumentException when the replacement can't be loaded
   */
  public CompletionStage<Done> replace(SerializedEntity replacement) {
    try {
      synchronized (payloadCodec) {
        handlersById
            .apply(replacement.entityId())
            .load(replacement.state(), replacement.events(), payloadCodec);
      }
    } catch (ApplicationFailure e) {
      throw new IllegalArgumentException(
          "Nothing was changed: the replacement can't be loaded. " + e.getMessage(), e);
    }
    return proposeChange(
        replacement,
        new Replace(
            key(replacement.entityId()),
            replacement.version(),
            new WriterEpoch(new SplittableRandom().nextLong()),
            replacement.state(),
            replacement.events()));
  }

  /**
   * Deletes an entity.
   *
   * @return a stage that fails with an {@link IllegalStateException} when the entity has changed
   *     since the export
   */
  public CompletionStage<Done> delete(SerializedEntity exported) {
    return proposeChange(exported, new Delete(key(exported.entityId()), exported.version()));
  }

  private CompletionStage<Done> proposeChange(
      SerializedEntity entity, Command<GroupResult> command) {
    return groupOf(entity.entityId())
        .propose(command)
        .thenApply(
            result -> {
              if (result instanceof Mismatch) {
                throw new IllegalStateException(
                    "Nothing was changed: entity "
                        + entity.entityId()
                        + " has changed since version "
                        + entity.version().number()
                        + " was exported. Export it again.");
              }
              return Done.done();
            });
  }

  private String key(String entityId) {
    return EntityGroups.persistenceId(type, entityId);
  }
}
