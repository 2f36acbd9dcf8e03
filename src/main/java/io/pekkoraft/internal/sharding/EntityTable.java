package io.pekkoraft.internal.sharding;

import io.pekkoraft.internal.sharding.StoredEntity.EventNode;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.HashMap;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The entities of a group in serialized form. Not thread-safe, but other threads may read a
 * {@linkplain #freeze frozen} copy while this table changes.
 *
 * <p>The entities are stored in an immutable map, which a frozen copy can share. Each change of
 * that map copies several of its nodes, so writes go to a write-back cache, which is changed in
 * place.
 */
final class EntityTable {
  /** The number of entities that stay in the cache. It limits the work of {@link #freeze}. */
  static final int MAX_CACHED = 1024;

  /** The entities by id. The content of {@link #cache} takes precedence. */
  private HashMap<String, StoredEntity> stored;

  /**
   * The entities that recent commands have used, by id, in the order in which they entered the
   * cache.
   */
  private final Map<String, Slot> cache = new LinkedHashMap<>();

  private SortedMap<String, String> setAsideReasons;
  private int groups;

  /** The fields of a {@link StoredEntity} and of its version, in one mutable object. */
  static final class Slot {
    private final String id;
    private long writeCount;
    private long writerEpoch;
    private byte[] state;
    private @Nullable EventNode lastEvent;

    private Slot(String id, StoredEntity entity) {
      this.id = id;
      set(entity);
    }

    private void set(StoredEntity entity) {
      writeCount = entity.version().number();
      writerEpoch = entity.version().writerEpoch().value();
      state = entity.state();
      lastEvent = entity.lastEvent();
    }

    StoredEntity get() {
      var version = new EntityVersion(writeCount, new WriterEpoch(writerEpoch));
      return new StoredEntity(version, state, lastEvent);
    }
  }

  /** Creates an empty table. */
  EntityTable() {
    this(0, new HashMap<>(), Collections.emptySortedMap());
  }

  EntityTable(
      int groups, HashMap<String, StoredEntity> byId, SortedMap<String, String> setAsideReasons) {
    this.groups = groups;
    this.stored = byId;
    this.setAsideReasons = Collections.unmodifiableSortedMap(setAsideReasons);
  }

  /**
   * The number of groups of the entity type. Only the first group stores it; the value is 0 in the
   * other groups, and in the first group until the number is stored.
   */
  int groups() {
    return groups;
  }

  /** The ids of the entities that can't be loaded, each with the reason. */
  SortedMap<String, String> setAsideReasons() {
    return setAsideReasons;
  }

  /** The entity with this id; {@link StoredEntity#NONE} if there is none. */
  StoredEntity find(String id) {
    var slot = cache.get(id);
    return slot == null ? stored.getOrElse(id, () -> StoredEntity.NONE) : slot.get();
  }

  /** All entities by id. Later changes of this table do not change the result. */
  Map<String, StoredEntity> all() {
    cache.forEach(this::writeBack);
    return CollectionConverters.asJava(stored);
  }

  /** Returns a copy that later changes of this table do not change. */
  EntityTable freeze() {
    cache.forEach(this::writeBack);
    return new EntityTable(groups, stored, setAsideReasons);
  }

  /**
   * Changes the table, and returns the result of {@code changes}. If that function throws, for
   * example because no memory is left, the table stays as it was: the peer may apply the same
   * command again.
   */
  <R> R update(Function<Transaction, R> changes) {
    evictExcess();
    var transaction = new Transaction();
    try {
      return changes.apply(transaction);
    } catch (RuntimeException | Error e) {
      transaction.rollBack();
      throw e;
    }
  }

  private void evictExcess() {
    var eldest = cache.entrySet().iterator();
    while (cache.size() > MAX_CACHED) {
      var entry = eldest.next();
      writeBack(entry.getKey(), entry.getValue());
      eldest.remove();
    }
  }

  private void writeBack(String id, Slot slot) {
    var entity = slot.get();
    if (entity.exists()) {
      stored = stored.updated(id, entity);
    }
  }

  /** A slot and its content before a write. */
  private record Overwritten(Slot slot, StoredEntity before) {}

  /** The changes of one call of {@link #update}. Later changes see the earlier ones. */
  final class Transaction {
    private final HashMap<String, StoredEntity> storedBefore = stored;
    private final int groupsBefore = groups;
    private final SortedMap<String, String> reasonsBefore = setAsideReasons;
    private final List<Overwritten> overwritten = new ArrayList<>();

    private Transaction() {}

    /** Stores the number of groups unless one is stored already, and returns the stored number. */
    int initGroups(int count) {
      if (groups == 0) {
        groups = count;
      }
      return groups;
    }

    /** The slot of an entity, which need not exist. It is valid until this transaction ends. */
    Slot slot(String id) {
      var slot = cache.get(id);
      if (slot == null) {
        slot = new Slot(id, find(id));
        cache.put(id, slot);
      }
      return slot;
    }

    /**
     * @param entity {@link StoredEntity#NONE} to delete the entity
     */
    void put(Slot slot, StoredEntity entity) {
      var before = slot.get();
      overwritten.add(new Overwritten(slot, before));
      slot.set(entity);
      // Ids enter and leave the map at once. Otherwise the order of ids with equal hash codes, and
      // so the bytes of a snapshot, would depend on when this peer writes the cache back.
      if (!entity.exists()) {
        stored = stored.removed(slot.id);
      } else if (!before.exists()) {
        stored = stored.updated(slot.id, StoredEntity.NONE);
      }
    }

    /**
     * Sets an entity aside, or clears this mark.
     *
     * @param reason why the entity can't be loaded; empty to clear the mark
     */
    void setAside(String id, String reason) {
      if (setAsideReasons.getOrDefault(id, "").equals(reason)) {
        return;
      }
      var next = new TreeMap<>(setAsideReasons);
      if (reason.isEmpty()) {
        next.remove(id);
      } else {
        next.put(id, reason);
      }
      setAsideReasons = Collections.unmodifiableSortedMap(next);
    }

    /** Allocates nothing, so it also works after an {@code OutOfMemoryError}. */
    private void rollBack() {
      for (var i = overwritten.size() - 1; i >= 0; i--) {
        overwritten.get(i).slot().set(overwritten.get(i).before());
      }
      stored = storedBefore;
      groups = groupsBefore;
      setAsideReasons = reasonsBefore;
    }
  }
}
