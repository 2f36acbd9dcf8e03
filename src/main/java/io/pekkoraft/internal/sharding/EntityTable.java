package io.pekkoraft.internal.sharding;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import scala.collection.immutable.HashMap;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The entities of a group in serialized form. Immutable, so that a snapshot can be written while
 * commands are applied.
 *
 * @param groups the number of groups of the entity type. Only the first group stores it; the value
 *     is 0 in the other groups, and in the first group until the number is stored
 * @param setAsideReasons the ids of the entities that can't be loaded, each with the reason
 */
record EntityTable(
    int groups, HashMap<String, StoredEntity> byId, SortedMap<String, String> setAsideReasons) {
  static final EntityTable EMPTY =
      new EntityTable(0, new HashMap<>(), Collections.emptySortedMap());

  EntityTable withGroups(int count) {
    return new EntityTable(count, byId, setAsideReasons);
  }

  /** The entity with this id; {@link StoredEntity#NONE} if there is none. */
  StoredEntity find(String id) {
    return byId.getOrElse(id, () -> StoredEntity.NONE);
  }

  Map<String, StoredEntity> all() {
    return CollectionConverters.asJava(byId);
  }

  EntityTable with(String id, StoredEntity entity) {
    return new EntityTable(groups, byId.updated(id, entity), setAsideReasons);
  }

  EntityTable without(String id) {
    return new EntityTable(groups, byId.removed(id), setAsideReasons).withSetAsideReason(id, "");
  }

  /**
   * Sets an entity aside, or clears this mark.
   *
   * @param reason why the entity can't be loaded; empty to clear the mark
   */
  EntityTable withSetAsideReason(String id, String reason) {
    if (setAsideReasons.getOrDefault(id, "").equals(reason)) {
      return this;
    }
    var next = new TreeMap<>(setAsideReasons);
    if (reason.isEmpty()) {
      next.remove(id);
    } else {
      next.put(id, reason);
    }
    return new EntityTable(groups, byId, Collections.unmodifiableSortedMap(next));
  }
}
