package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.handler.HandlerMode;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.NonBlockingStateMachine;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The parameters from which a peer, one member of a Raft group, is created.
 *
 * @param group the name of the group
 * @param founders the founding members, that is, the initial configuration of the group, which must
 *     contain {@code id}. Pass {@link Configuration#NONE} for a peer that joins an existing group
 *     and receives the configuration from the leader. Once the peer has bootstrapped or joined a
 *     group, it has recorded that in its journal, and this parameter no longer determines the
 *     configuration. The parameter then serves to detect mistakes, such as a node that was started
 *     with the wrong data directory (the directory in which a node stores its journal and
 *     snapshots)
 * @param codec serializes and deserializes the state machine's commands
 * @param format how the state machine's state is written to snapshots
 * @param diskState the data that the state machine keeps on disk, or empty if the whole state is in
 *     memory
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
    Optional<DiskState> diskState,
    PeerPersistence.Factory persistence,
    PeerEnvironment environment) {
  public PeerSetup {
    if (!founders.equals(Configuration.NONE) && !founders.contains(id)) {
      throw new IllegalArgumentException(
          "founders must contain the peer " + id + " itself, but are " + founders.peers() + ".");
    }
  }

  /** See {@link Applier#isChangedInPlace}. A state on disk is immutable, but has to be frozen. */
  @SuppressWarnings("unchecked") // The format matches the type of the machine's state.
  public boolean isChangedInPlace(Object machineState) {
    return diskState.isEmpty()
        && Applier.isChangedInPlace((SnapshotFormat<Object>) format, machineState);
  }

  public HandlerMode handlerMode() {
    return machine instanceof NonBlockingStateMachine
        ? HandlerMode.IN_PLACE
        : environment.handlers();
  }

  /**
   * The dependencies of a peer on the outside world, such as the network and the clocks. A
   * simulation replaces them with its own implementations.
   *
   * @param nanoTime a monotonic clock, in nanoseconds
   * @param wallMillis the wall clock, in milliseconds since 1970
   * @param secrets unpredictable numbers, unlike those of {@code random}. A simulation supplies 0
   * @param snapshots opens the storage of this peer's snapshots, and returns the same storage on
   *     each call
   * @param events receives each event that the peer publishes
   * @param memory the memory budget that all peers of the actor system share
   * @param whyClosed supplies a reason from outside the peer why a leader must not append commands
   *     or fire the timers that the state machine has started, or empty if there is no such reason.
   *     For example, a group is closed for writes so that another cluster can take over in a
   *     planned failover
   * @param whyOutdated supplies the reason why the peer must reject reads, if another cluster has
   *     taken over
   * @param manualTime present if a test controls the clock with Pekko's {@code ManualTime}
   * @param handlers where the peer calls a state machine that may block
   */
  public record PeerEnvironment(
      PeerNetwork network,
      LongSupplier nanoTime,
      LongSupplier wallMillis,
      RandomGenerator random,
      LongSupplier secrets,
      Supplier<SnapshotStorage> snapshots,
      Consumer<RaftEvent> events,
      RaftMetrics metrics,
      PeerFailureDetector failureDetector,
      MemoryBudget memory,
      Supplier<Optional<String>> whyClosed,
      Supplier<Optional<String>> whyOutdated,
      Optional<ManualTimePeers> manualTime,
      HandlerMode handlers) {}
}
