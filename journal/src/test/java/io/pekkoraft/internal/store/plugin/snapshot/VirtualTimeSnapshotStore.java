package io.pekkoraft.internal.store.plugin.snapshot;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SystemClock;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.SnapshotMetadata;
import scala.concurrent.Future;

/**
 * The snapshot store of a simulated host. Pekko takes the timestamp of each snapshot from the JDK's
 * clock, so two runs with the same seed would store different bytes. This store takes the timestamp
 * from the host's virtual clock instead.
 */
final class VirtualTimeSnapshotStore extends ReplicatedSnapshotStore {
  VirtualTimeSnapshotStore(Config section, String path) {
    super(section, path);
  }

  @Override
  protected Future<Void> save(SnapshotMetadata of, Object state) {
    var millis = SystemClock.of(Adapter.toTyped(context().system())).wallMicros() / 1000;
    return super.save(
        new SnapshotMetadata(of.persistenceId(), of.sequenceNr(), millis, of.metadata()), state);
  }
}
