package io.pekkoraft.internal.runtime;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.snapshot.SnapshotStore;
import io.pekkoraft.internal.transport.PeerKey;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;

/** Replaces the random numbers and the snapshot files of all peers of a simulated node. */
public final class SimulatedRuntime extends Setup {
  private final SplittableRandom random;
  private final Map<PeerKey, SnapshotStore> snapshots;
  private final Supplier<SnapshotStore> emptyStore;

  /**
   * @param snapshots the snapshots on the node's disk; changed by this object
   */
  public SimulatedRuntime(
      SplittableRandom random,
      Map<PeerKey, SnapshotStore> snapshots,
      Supplier<SnapshotStore> emptyStore) {
    this.random = random;
    this.snapshots = snapshots;
    this.emptyStore = emptyStore;
  }

  static Optional<SimulatedRuntime> of(ActorSystem<?> system) {
    return system.settings().setup().get(SimulatedRuntime.class);
  }

  long nextSeed() {
    return random.nextLong();
  }

  Supplier<SnapshotStore> snapshotsOf(String group, PeerId peer) {
    return () -> snapshots.computeIfAbsent(new PeerKey(group, peer), key -> emptyStore.get());
  }

  void deleteSnapshots(String group, PeerId peer) {
    snapshots.remove(new PeerKey(group, peer));
  }
}
