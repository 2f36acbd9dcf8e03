package io.pekkoraft.internal.core.common.pekko;

import java.util.Optional;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import scala.concurrent.Future;

/**
 * The base class of a snapshot store plugin that runs on both Pekko 1 and Pekko 2. Each abstract
 * method has the contract of the corresponding method of {@link SnapshotStore}.
 */
public abstract class PortableSnapshotStore extends SnapshotStore implements Pekko2SnapshotStore {
  protected abstract Future<Optional<SelectedSnapshot>> load(
      String persistenceId, SnapshotSelectionCriteria criteria);

  protected abstract Future<Void> save(SnapshotMetadata metadata, Object snapshot);

  protected abstract Future<Void> delete(SnapshotMetadata metadata);

  protected abstract Future<Void> delete(String persistenceId, SnapshotSelectionCriteria criteria);

  @Override
  public final PluginFuture<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return PluginFuture.of(load(persistenceId, criteria));
  }

  @Override
  public final PluginFuture<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
    return PluginFuture.of(save(metadata, snapshot));
  }

  @Override
  public final PluginFuture<Void> doDeleteAsync(SnapshotMetadata metadata) {
    return PluginFuture.of(delete(metadata));
  }

  @Override
  public final PluginFuture<Void> doDeleteAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return PluginFuture.of(delete(persistenceId, criteria));
  }
}
