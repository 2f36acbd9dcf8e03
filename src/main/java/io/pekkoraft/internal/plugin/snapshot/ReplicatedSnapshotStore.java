package io.pekkoraft.internal.plugin.snapshot;

import io.pekkoraft.internal.common.util.CallOrder;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.plugin.PluginStore;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.japi.pf.ReceiveBuilder;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.jspecify.annotations.Nullable;
import scala.PartialFunction;
import scala.concurrent.Future;
import scala.jdk.javaapi.OptionConverters;
import scala.runtime.BoxedUnit;

/** The snapshot store plugin {@code pekko-raft.persistence.snapshot-store}. */
final class ReplicatedSnapshotStore extends SnapshotStore {
  private final PluginStore store = PluginStore.get(context().system());
  private final CallOrder order = new CallOrder(store.executor());

  /** Of the save that has just failed, until Pekko asks to clean up after it. */
  private @Nullable SnapshotMetadata failedSave;

  @Override
  public PartialFunction<Object, BoxedUnit> receivePluginInternal() {
    return ReceiveBuilder.create()
        .match(SaveSnapshotFailure.class, failure -> failedSave = failure.metadata())
        .build()
        .onMessage();
  }

  @Override
  public Future<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return PluginStore.toScala(
        order
            .run(
                persistenceId,
                () ->
                    store.ask(
                        new LoadSnapshot(
                            persistenceId, bounded(criteria, criteria.maxSequenceNr()))))
            .thenApplyAsync(
                found -> found.map(snapshot -> selected(persistenceId, snapshot)),
                store.executor()));
  }

  @Override
  public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object state) {
    var snapshot =
        new SnapshotRecord(
            metadata.sequenceNr(),
            metadata.timestamp(),
            store.codec().encode(state),
            OptionConverters.toJava(metadata.metadata()).map(store.codec()::encode));
    var id = metadata.persistenceId();
    var required = store.gaps().requiredAt(id, metadata.sequenceNr());
    return write(id, () -> store.ask(new SaveSnapshot(id, snapshot, required)));
  }

  /**
   * A sequence number has one snapshot, so the timestamp is not needed.
   *
   * <p>Pekko also calls this method after each failed save. A save is atomic, so that call could
   * only delete a good snapshot, which may be all that is left of deleted events.
   */
  @Override
  public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
    if (metadata == failedSave) {
      failedSave = null;
      return Future.successful(null);
    }
    var criteria =
        new SnapshotCriteria(metadata.sequenceNr(), metadata.sequenceNr(), 0, Long.MAX_VALUE);
    return write(
        metadata.persistenceId(),
        () -> store.ask(new DeleteSnapshots(metadata.persistenceId(), criteria)));
  }

  @Override
  public Future<Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
    return write(
        persistenceId,
        () ->
            upperBound(persistenceId, criteria)
                .thenCompose(
                    max -> store.ask(new DeleteSnapshots(persistenceId, bounded(criteria, max)))));
  }

  /** An open range ends at the newest snapshot, so that a delayed attempt spares later ones. */
  private CompletionStage<Long> upperBound(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return criteria.maxSequenceNr() < Long.MAX_VALUE
        ? CompletableFuture.completedStage(criteria.maxSequenceNr())
        : store
            .ask(new LoadSnapshot(persistenceId, SnapshotCriteria.ALL))
            .thenApply(newest -> newest.map(SnapshotRecord::sequenceNr).orElse(-1L));
  }

  private Future<Void> write(String persistenceId, Supplier<CompletionStage<Done>> call) {
    return PluginStore.toScala(order.run(persistenceId, call).thenAccept(done -> {}));
  }

  private static SnapshotCriteria bounded(SnapshotSelectionCriteria criteria, long maxSequenceNr) {
    return new SnapshotCriteria(
        criteria.minSequenceNr(), maxSequenceNr, criteria.minTimestamp(), criteria.maxTimestamp());
  }

  private SelectedSnapshot selected(String persistenceId, SnapshotRecord snapshot) {
    var metadata = OptionConverters.toScala(snapshot.metadata().map(store.codec()::decode));
    return new SelectedSnapshot(
        new SnapshotMetadata(persistenceId, snapshot.sequenceNr(), snapshot.timestamp(), metadata),
        store.codec().decode(snapshot.payload()));
  }
}
