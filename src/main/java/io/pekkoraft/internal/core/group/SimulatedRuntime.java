package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;

/** Replaces the random numbers and the snapshot files of all peers of a simulated node. */
public final class SimulatedRuntime extends Setup {
  private final SplittableRandom random;
  private final Map<PeerKey, SnapshotStorage> snapshots;
  private final Supplier<SnapshotStorage> emptyStore;
  private final LongSupplier journalLoss;

  /**
   * @param snapshots the snapshots on the node's disk; changed by this object. Each storage must
   *     also implement {@link CommittedSnapshots}
   * @param journalLoss counts how often the journal has lost its end
   */
  public SimulatedRuntime(
      SplittableRandom random,
      Map<PeerKey, SnapshotStorage> snapshots,
      Supplier<SnapshotStorage> emptyStore,
      LongSupplier journalLoss) {
    this.random = random;
    this.snapshots = snapshots;
    this.emptyStore = emptyStore;
    this.journalLoss = journalLoss;
  }

  static Optional<SimulatedRuntime> of(ActorSystem<?> system) {
    return system.settings().setup().get(SimulatedRuntime.class);
  }

  LongSupplier journalLoss() {
    return journalLoss;
  }

  long nextSeed() {
    return random.nextLong();
  }

  Supplier<SnapshotStorage> snapshotsOf(String group, PeerId peer) {
    return () -> snapshots.computeIfAbsent(new PeerKey(group, peer), key -> emptyStore.get());
  }

  void deleteSnapshots(String group, PeerId peer) {
    snapshots.remove(new PeerKey(group, peer));
  }
}
