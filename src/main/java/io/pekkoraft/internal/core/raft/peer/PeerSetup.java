package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.persistence.OnDiskStateMachine;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Everything that is needed to create a peer.
 *
 * @param group the name of the group
 * @param founders the first configuration of the group, which contains {@code id}; {@link
 *     Configuration#NONE} for a peer that joins a group and receives the configuration from the
 *     leader. The founders are only used while the journal is empty
 * @param codec serializes and deserializes the state machine's commands
 * @param format how the state machine's state is written to snapshots
 * @param persistence starts the child actor that stores the persistent state
 */
public record PeerSetup(
    String group,
    PeerId id,
    Configuration founders,
    PeerSettings settings,
    StateMachine<?> machine,
    CommandCodec codec,
    SnapshotFormat<?> format,
    PeerPersistence.Factory persistence,
    PeerEnvironment environment) {
  public PeerSetup {
    if (!founders.equals(Configuration.NONE) && !founders.contains(id)) {
      throw new IllegalArgumentException(
          "founders must contain the peer " + id + " itself, but are " + founders.peers() + ".");
    }
  }

  /** The data that the state machine keeps on disk; empty if it keeps none. */
  public Optional<DiskState> diskState() {
    return machine instanceof OnDiskStateMachine onDisk ? onDisk.diskState() : Optional.empty();
  }

  /**
   * The parts of a peer's environment that a simulation replaces.
   *
   * @param nanoTime a monotonic clock, in nanoseconds
   * @param wallMillis the wall clock, in milliseconds since 1970
   * @param snapshots opens the storage of this peer's snapshots; returns the same one each time
   * @param events receives each event that the peer publishes
   * @param memory the memory budget that all peers of the actor system share
   * @param whyClosed tells why a leader must append no command and fire no timer; empty if it may
   * @param manualTime present if a test moves the clock with Pekko's {@code ManualTime}
   */
  public record PeerEnvironment(
      PeerNetwork network,
      LongSupplier nanoTime,
      LongSupplier wallMillis,
      RandomGenerator random,
      Supplier<SnapshotStorage> snapshots,
      Consumer<RaftEvent> events,
      RaftMetrics metrics,
      PeerFailureDetector failureDetector,
      MemoryBudget memory,
      Supplier<Optional<String>> whyClosed,
      Optional<ManualTimePeers> manualTime) {}
}
