package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Repeats erasures in the restored data of one event group, before the group starts.
 *
 * <p>Each node changes its own replica, and may crash and start over at any point. The result
 * therefore depends only on the data and the arguments: every erasure has a fixed range of offsets.
 */
public final class OfflineErasure {
  /** More than the number of offsets that one deletion or sweep uses. */
  private static final int MICROS_PER_ENTITY = 16;

  private static final int MAX_STEP_BYTES = 16 << 20;

  /** The database of the group, with which no other thread works. */
  public interface Database {
    <T> T read(Function<ReadHandle, T> reader);

    void write(Mutations changes);
  }

  private final Database database;
  private final long restoredTo;
  private final long floorMicros;
  private final long nowMillis;

  /**
   * Creates the erasure without accessing the database.
   *
   * @param restoredTo the offset up to which the data was restored
   * @param highestOffset an upper bound for the offsets of the former cluster
   * @param nowMillis the timestamp of the deletions
   */
  public OfflineErasure(Database database, long restoredTo, long highestOffset, long nowMillis) {
    this.database = database;
    this.restoredTo = restoredTo;
    this.floorMicros = Offsets.microsOf(Math.max(highestOffset, Offsets.IMPORT_LIMIT));
    this.nowMillis = nowMillis;
  }

  /**
   * Deletes the entities that the erasures cover, and sweeps their events without waiting for
   * projections. A projection that has not processed these events reports a gap.
   */
  public void repeat(List<ErasedEntity> erasures) {
    if (erasures.isEmpty()) {
      return;
    }
    reserveOffsets(erasures.size());
    var ids = database.read(handle -> idsByHash(erasures, handle));
    for (var index = 0; index < erasures.size(); index++) {
      var id = ids.get(erasures.get(index).idHash());
      if (id != null) {
        erase(id, erasures.get(index), floorOf(index));
      }
    }
  }

  private long floorOf(int index) {
    return Offsets.at(floorMicros + (long) MICROS_PER_ENTITY * index);
  }

  /** Records the discarded offsets as a gap, as a new writer does before its first write. */
  private void reserveOffsets(int entities) {
    long last = database.read(WriterHandover::lastOffset);
    if (last < floorOf(entities)) {
      var changes = Mutations.builder().addAll(OffsetGaps.step(last, floorOf(0)));
      WriterHandover.putLastOffset(changes, floorOf(entities));
      database.write(changes.build());
    }
  }

  private static Map<String, String> idsByHash(List<ErasedEntity> erasures, ReadHandle handle) {
    var hashes = erasures.stream().map(ErasedEntity::idHash).collect(Collectors.toSet());
    var ids = new TreeMap<String, String>();
    handle.scan(
        Keys.HEADS,
        Keys.endOf(Keys.HEADS),
        (key, _) -> {
          var id = Keys.idOf(key);
          var hash = ErasedEntity.hashOf(id);
          if (hashes.contains(hash)) {
            ids.put(hash, id);
          }
          return true;
        });
    return ids;
  }

  private void erase(String id, ErasedEntity erasure, long floor) {
    var head = database.read(handle -> EntityHead.read(handle, id));
    if (erasure.covers(restoredTo, head.erasedAt())) {
      var request =
          new DeleteEntity(
              id,
              head.highest(),
              Optional.empty(),
              /* keepsState= */ false,
              DeleteEntity.UNFENCED,
              /* isRemoval= */ true);
      apply(id, floor, rules -> rules.ofEntity(request));
    }
    while (apply(id, floor, DeletionRules::resume)) {}
  }

  /** Returns true if keys of deleted data remain. */
  private boolean apply(
      String id, long floor, Function<DeletionRules, RequestDecision<?>> request) {
    var change = new MutationBuilder(floor, Slices.sliceOf(id), nowMillis, MAX_STEP_BYTES);
    RequestDecision<?> decision =
        database.read(handle ->
            request.apply(
                new DeletionRules(
                    id, EntityHead.read(handle, id), handle, () -> DeletionHolds.EXPIRED)));
    decision.applyTo(change);
    change.finish().forEach(database::write);
    return change.followUp().sweeps();
  }
}
