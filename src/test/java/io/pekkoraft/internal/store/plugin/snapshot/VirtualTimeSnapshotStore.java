package io.pekkoraft.internal.store.plugin.snapshot;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SystemClock;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.SnapshotMetadata;
import scala.concurrent.Future;

/**
 * The snapshot store of a simulated host. Pekko dates each snapshot by the JDK's clock, so the same
 * seed would store other bytes in each run. This store dates it by the host's clock instead.
 */
final class VirtualTimeSnapshotStore extends ReplicatedSnapshotStore {
  VirtualTimeSnapshotStore(Config section, String path) {
    super(section, path);
  }

  @Override
  public Future<Void> doSaveAsync(SnapshotMetadata of, Object state) {
    var millis = SystemClock.of(Adapter.toTyped(context().system())).wallMicros() / 1000;
    return super.doSaveAsync(
        new SnapshotMetadata(of.persistenceId(), of.sequenceNr(), millis, of.metadata()), state);
  }
}
