package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.group.WriteGate;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.util.Optional;

/** The part of a node that closes it for writes, with a mark that outlasts restarts. */
final class ClosingNode {
  private Closure.Mark disk = Closure.Mark.NONE;
  private Optional<ArchivedStops> stops;
  WriteGate gate;
  Closure closure;
  boolean hasUsedArchive = true;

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
    closure = new Closure(gate, store.isPresent(), isEnabled, disk, mark -> disk = mark);
  }

  boolean isOpen() {
    return gate.refusal().isEmpty();
  }

  boolean isOpenAfterCheck() {
    stops.ifPresent(archived -> closure.check(archived, () -> hasUsedArchive));
    return isOpen();
  }
}
