package io.pekkoraft.internal.store.plugin.snapshot;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.pekko.PortableReceive;
import io.pekkoraft.internal.core.common.pekko.PortableSnapshotStore;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.core.common.util.CallOrder;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotProtocol;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.jspecify.annotations.Nullable;
import scala.PartialFunction;
import scala.concurrent.Future;
import scala.jdk.javaapi.OptionConverters;
import scala.runtime.BoxedUnit;

/**
 * The snapshot store plugin {@code pekko-raft.persistence.snapshot-store}, which keeps the
 * snapshots of persistent actors in the replicated event store. When it loads a snapshot, it also
 * reads the first page of the following events and hands that page to the journal through {@code
 * RecoveryPrefetch}.
 */
class ReplicatedSnapshotStore extends PortableSnapshotStore {
  private final PluginStore store;

  /**
   * Runs the calls for each persistence id one at a time, so that a load sees all saves and
   * deletions that started before it.
   */
  private final CallOrder order;

  /**
   * True if the actor system uses Pekko's test plugins, and therefore opens no event store. A test
   * may use the journal of the persistence test kit and leave this plugin configured. Its actors
   * then find no snapshot and cannot save one, as if there were no snapshot store.
   */
  private final boolean hasNoStore = TestPlugins.areUsedBy(context().system());

  /**
   * The metadata of the save that has just failed, or null. It is kept until Pekko asks this plugin
   * to delete that snapshot, so that the plugin can ignore the deletion.
   */
  private @Nullable SnapshotMetadata failedSave;

  /**
   * True if the section explicitly names the default namespace. Such a plugin may be combined with
   * any journal, so that an entity can keep the snapshots that it has already saved there. The
   * default plugin is never shared, because an entity gets it without asking.
   */
  private final boolean isShared;

  ReplicatedSnapshotStore(Config section, String path) {
    this.store = PluginStore.of(context().system(), section, path);
    var defaultPlugin =
        context().system().settings().config().getString("pekko.persistence.snapshot-store.plugin");
    this.isShared =
        section.hasPath("namespace")
            && section.getString("namespace").isEmpty()
            && !path.equals(defaultPlugin);
    this.order = new CallOrder(store.executor());
  }

  /**
   * Discards the events that were prefetched for the persistent actor that sent the message,
   * because the message may start a new recovery. Doing this in {@code load} would not be enough,
   * because Pekko does not call that method for a recovery that does not ask for a snapshot. For
   * the same reason, the namespace of a recovery is recorded here.
   */
  @Override
  public void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object message) {
    store.prefetch().discardOf(sender());
    if (message instanceof SnapshotProtocol.LoadSnapshot && !isShared) {
      store
          .validNamespace()
          .ifPresent(own -> store.snapshotNamespaces().recoveryBegins(sender(), own));
    }
    super.aroundReceive(receive, message);
  }

  @Override
  public PartialFunction<Object, BoxedUnit> receivePluginInternal() {
    return PortableReceive.builder()
        .match(SaveSnapshotFailure.class, failure -> failedSave = failure.metadata())
        .build()
        .onMessage();
  }

  @Override
  protected Future<Optional<SelectedSnapshot>> load(
      String localId, SnapshotSelectionCriteria criteria) {
    if (hasNoStore) {
      return Future.successful(Optional.empty());
    }
    var persistenceId = store.namespace().qualify(localId);
    var request = new Recover(persistenceId, bounded(criteria, criteria.maxSequenceNr()));
    var actor = sender();
    // Register the prefetch before sending the request. A write that this node's journal completes
    // in the meantime then cancels the prefetch, so that the journal does not use a page of events
    // that lacks this write.
    var prefetch = store.prefetch().begin(persistenceId, actor);
    return PluginStore.toScala(
        order
            .run(persistenceId, () -> store.ask(request))
            .thenComposeAsync(
                loaded -> {
                  prefetch.accept(loaded);
                  store.repairs().update(actor, persistenceId, loaded.repairedAt());
                  return CompletionStages.mapIfPresent(
                      loaded.snapshot(), found -> selected(localId, found));
                },
                store.executor()));
  }

  @Override
  protected Future<Void> save(SnapshotMetadata metadata, Object state) {
    var id = store.namespace().qualify(metadata.persistenceId());
    // A snapshot must not be ahead of events that the store has lost, because it would hide the
    // loss (see SequenceGaps).
    var required = store.gaps().requiredAt(id, metadata.sequenceNr());
    var repairedAt = store.repairs().of(sender(), id);
    // Start serializing without waiting for earlier calls, because a classic actor may mutate its
    // state object in the meantime.
    var snapshot =
        CompletableFuture.completedFuture(metadata)
            .thenComposeAsync(of -> toRecord(of, state), store.serializers());
    return write(
        id,
        () ->
            snapshot.thenCompose(
                record -> store.ask(new SaveSnapshot(id, record, required, repairedAt))));
  }

  private CompletionStage<SnapshotRecord> toRecord(SnapshotMetadata of, Object state) {
    return store
        .encode(state)
        .thenCombine(
            CompletionStages.mapIfPresent(OptionConverters.toJava(of.metadata()), store::encode),
            (payload, metadata) ->
                new SnapshotRecord(of.sequenceNr(), of.timestamp(), payload, metadata));
  }

  /**
   * Deletes the snapshot with the given sequence number. The timestamp is ignored, because there is
   * at most one snapshot for each sequence number.
   *
   * <p>Pekko also calls this method after a failed save, to remove a partially written snapshot.
   * That call is ignored. A save is atomic here, so any snapshot with that sequence number is
   * complete. The entity may need it in order to recover, if its earlier events have been deleted.
   */
  @Override
  protected Future<Void> delete(SnapshotMetadata metadata) {
    if (metadata == failedSave) {
      failedSave = null;
      return Future.successful(null);
    }
    var criteria =
        new SnapshotCriteria(metadata.sequenceNr(), metadata.sequenceNr(), 0, Long.MAX_VALUE);
    var id = store.namespace().qualify(metadata.persistenceId());
    var request = new DeleteSnapshots(id, criteria, store.repairs().of(sender(), id));
    return write(id, () -> store.ask(request));
  }

  @Override
  protected Future<Void> delete(String localId, SnapshotSelectionCriteria criteria) {
    var persistenceId = store.namespace().qualify(localId);
    var repairedAt = store.repairs().of(sender(), persistenceId);
    return write(
        persistenceId,
        () ->
            upperBound(persistenceId, criteria)
                .thenApply(
                    max -> new DeleteSnapshots(persistenceId, bounded(criteria, max), repairedAt))
                .thenCompose(store::ask));
  }

  /**
   * Returns the highest sequence number for a deletion of snapshots. If the criteria have no upper
   * bound, the number of the newest existing snapshot is used, so that a delayed attempt of the
   * request cannot delete snapshots that are saved later with higher numbers.
   */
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

  private CompletionStage<SelectedSnapshot> selected(String localId, SnapshotRecord snapshot) {
    return CompletionStages.mapIfPresent(snapshot.metadata(), store::decode)
        .thenApply(metadata ->
            new SnapshotMetadata(
                localId,
                snapshot.sequenceNr(),
                snapshot.timestamp(),
                OptionConverters.toScala(metadata)))
        .thenCombine(store.decode(snapshot.payload()), SelectedSnapshot::new);
  }
}
