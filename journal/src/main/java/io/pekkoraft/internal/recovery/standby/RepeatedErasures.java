package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveCut;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.ErasureRecord;
import io.pekkoraft.internal.recovery.archive.ErasureRecords;
import io.pekkoraft.internal.recovery.archive.OperatorNotes;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.ErasedEntity;
import io.pekkoraft.internal.store.schema.OfflineErasure;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The erasures that the nodes of a restore or of a forced promotion repeat before they finish. The
 * replicas must stay identical although the archive may gain a record at any time, so the first
 * node stores this list among the objects of the {@link StandbyCoordination}.
 *
 * @param rewriteAfter for a restore, an upper bound for the newest segment at the time of the last
 *     recorded erasure. Files that were loaded from an earlier base backup must be rewritten. A
 *     forced promotion leaves the rewrite to the new cluster, to keep the outage short
 */
record RepeatedErasures(List<ErasedEntity> entities, Optional<Long> rewriteAfter) {
  static final RepeatedErasures NONE = new RepeatedErasures(List.of(), Optional.empty());

  /**
   * The list on which the nodes have agreed.
   *
   * @param returnedData reads the archive's records once more, because rewriting the files can take
   *     hours, and describes the {@link ReturnedData}. It blocks
   */
  record Agreed(RepeatedErasures erasures, Supplier<Optional<String>> returnedData) {}

  /** Stores the list, or reads that of another node. This method blocks. */
  static Agreed agree(
      RestoreSource source,
      StandbyCoordination coordination,
      StandbyCoordination.Decision decision,
      Standby.Options options) {
    var cut = decision.state().cut();
    var isRestore = options.end().isPresent();
    var isNeeded =
        isRestore || (!decision.losses().isEmpty() && RestoreCompleteness.excludesOlderTools(cut));
    if (!(source instanceof ArchiveTail) || !isNeeded) {
      return new Agreed(NONE, Optional::empty);
    }
    var erasures = share(source, coordination, decision, options);
    return new Agreed(
        erasures,
        () ->
            ReturnedData.describe(
                isRestore ? visibleAfter(source, cut) : visibleUnlessLost(source, cut), erasures));
  }

  private static RepeatedErasures share(
      RestoreSource source,
      StandbyCoordination coordination,
      StandbyCoordination.Decision decision,
      Standby.Options options) {
    var cut = decision.state().cut();
    var isRestore = options.end().isPresent();
    var store = coordination.store();
    var name = "standby/erasures-" + decision.cluster().id();
    if (store.size(name).isEmpty()) {
      var own = isRestore ? ofRestore(source, cut, options) : ofPromotion(source, cut);
      if (store.create(name, RecordJson.write(own))) {
        return own;
      }
    }
    return store
        .get(name)
        .map(json -> RecordJson.read(json, RepeatedErasures.class))
        .orElseThrow(() -> store.failure(name, new IOException("it has vanished")));
  }

  private static RepeatedErasures ofRestore(
      RestoreSource source, ArchiveCut cut, Standby.Options options) {
    // Check again, because the former cluster may have erased data during the restore.
    var pending =
        RestoreCompleteness.erasuresAfter(cut, source, options.target(), options.isShared());
    var archive = new Archive(source.store());
    if (new ErasureRecords(archive).isEmpty()) {
      return NONE;
    }
    var segment =
        OperatorNotes.ofErasures(archive)
            .newest()
            .filter(_ -> pending.isEmpty() && !archive.store().cachesAbsentNames())
            .map(OperatorNotes.Note::segmentAtMost)
            .orElse(Long.MAX_VALUE);
    return new RepeatedErasures(entitiesOf(pending), Optional.of(segment));
  }

  private static RepeatedErasures ofPromotion(RestoreSource source, ArchiveCut cut) {
    return new RepeatedErasures(entitiesOf(visibleUnlessLost(source, cut)), Optional.empty());
  }

  private static List<ErasureRecord> visibleUnlessLost(RestoreSource source, ArchiveCut cut) {
    try {
      return visibleAfter(source, cut);
    } catch (BackupException _) {
      // A failover must work without the archive. The command has warned of erased data.
      return List.of();
    }
  }

  private static List<ErasureRecord> visibleAfter(RestoreSource source, ArchiveCut cut) {
    var records = new ErasureRecords(new Archive(source.store()));
    try {
      records.confirmAllVisible();
    } catch (BackupException _) {
      // Use the records that are visible. The command has warned of erased data.
    }
    return records.after(cut.offset());
  }

  private static List<ErasedEntity> entitiesOf(List<ErasureRecord> records) {
    return records.stream().flatMap(it -> it.entity().stream()).toList();
  }

  /** Deletes the entities from one restored database. The changes are durable after a flush. */
  void applyTo(NewStore store, StandbyCoordination.Decision decision) {
    var database =
        new OfflineErasure.Database() {
          @Override
          public <T> T read(Function<ReadHandle, T> reader) {
            return store.read(reader);
          }

          @Override
          public void write(Mutations changes) {
            store.write(changes);
          }
        };
    var restoredTo = decision.state().cut().offset();
    var nowMillis = decision.cluster().time().toEpochMilli();
    new OfflineErasure(database, restoredTo, decision.highestOffset(), nowMillis).repeat(entities);
  }
}
