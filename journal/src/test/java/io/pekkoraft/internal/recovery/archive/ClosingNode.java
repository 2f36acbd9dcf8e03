package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.group.WriteGate;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * A test model of the part of a node that closes the node for writes, so that a standby can take
 * over. It runs the production {@link DurableWriteGate}, and keeps the gate's stored state in a
 * field that survives simulated restarts.
 */
final class ClosingNode {
  DurableWriteGate.Mark disk = DurableWriteGate.Mark.NONE;
  private Optional<ArchivedStops> stops;
  WriteGate gate;
  DurableWriteGate durableGate;
  boolean hasUsedArchive = true;
  boolean isDiskFull;

  ClosingNode(ObjectStore store) {
    restart(store);
  }

  /** The node has not looked at the archive yet. */
  void restart(ObjectStore store) {
    restart(Optional.of(store), true);
  }

  void restart(Optional<ObjectStore> store, boolean isEnabled) {
    stops = store.map(it -> new ArchivedStops(new Archive(it)));
    gate = new WriteGate();
    durableGate = new DurableWriteGate(gate, store.isPresent(), isEnabled, disk, this::write);
  }

  private void write(DurableWriteGate.Mark mark) {
    if (isDiskFull) {
      throw new UncheckedIOException(new IOException("No space left on device"));
    }
    disk = mark;
  }

  boolean isOpen() {
    return gate.refusal().isEmpty();
  }

  boolean isOpenAfterCheck() {
    stops.ifPresent(archived -> durableGate.check(archived, () -> hasUsedArchive));
    return isOpen();
  }
}
