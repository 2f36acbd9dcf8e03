package io.pekkoraft.internal.core.common.pekko;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;

/** The methods of a snapshot store plugin as Pekko 2 declares them; see {@link PluginFuture}. */
interface Pekko2SnapshotStore {
  CompletionStage<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria);

  CompletionStage<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot);

  CompletionStage<Void> doDeleteAsync(SnapshotMetadata metadata);

  CompletionStage<Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria);
}
