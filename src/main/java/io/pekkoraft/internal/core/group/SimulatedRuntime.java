package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.handler.HandlerMode;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * An actor system {@link Setup} through which the deterministic simulator replaces the random seeds
 * and the snapshot files of all peers on a simulated node, and reports simulated losses of journal
 * writes. Production actor systems do not have this setup.
 */
public final class SimulatedRuntime extends Setup {
  private final SplittableRandom random;
  private final Map<PeerKey, SnapshotStorage> snapshots;
  private final Supplier<SnapshotStorage> emptyStore;
  private final LongSupplier journalLoss;
  private final HandlerMode handlers;

  /**
   * Creates the setup for one simulated node.
   *
   * @param snapshots the snapshot storage of each peer on the node's simulated disk. This object
   *     adds and removes entries. Each storage must also implement {@link CommittedSnapshots}
   * @param emptyStore creates the storage for a peer that has no entry in {@code snapshots} yet
   * @param journalLoss returns how many times the journal has detected a loss of its most recent
   *     writes
   */
  public SimulatedRuntime(
      SplittableRandom random,
      Map<PeerKey, SnapshotStorage> snapshots,
      Supplier<SnapshotStorage> emptyStore,
      LongSupplier journalLoss,
      HandlerMode handlers) {
    this.handlers = handlers;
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

  HandlerMode handlers() {
    return handlers;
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
