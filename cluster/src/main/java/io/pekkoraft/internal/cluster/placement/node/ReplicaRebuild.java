package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.JournalEditor;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.SnapshotContent;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.SerializationExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts a stopped replica into the only voter of a new Raft group. {@link RecoveredGroupCheck}
 * uses this record after a loss-of-quorum recovery, for the surviving replica from which the group
 * continues, unless the group runs a state machine of the application.
 *
 * <p>The new group starts from a snapshot and with an empty log, so replicas that are added later
 * cannot catch up from the log alone. The rebuild takes effect with a single write to the replica's
 * Raft journal, which stores its term, vote and log. If the rebuild is interrupted before that
 * write, it can be repeated.
 */
record ReplicaRebuild(
    ActorSystem<?> system, String group, PeerId peer, PeerSettings settings, GroupId newGroup) {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRebuild.class);

  /**
   * Writes the snapshot, and returns the journal event that puts the rebuild into effect once the
   * caller has written it. This method blocks.
   *
   * @param table the placement table, which records where each group has its replicas. A Raft group
   *     called the placement group replicates the table. If that group is rebuilt, the snapshot
   *     contains this table instead of the replica's data
   * @param machine creates the state machine if any other group is rebuilt
   */
  Compacted prepare(
      Recovered journal, PlacementTable table, Supplier<MovableStateMachine<?>> machine) {
    try (var snapshots = PeerStorage.snapshotsOf(system, group, peer, settings).get()) {
      if (group.equals(PlacementTable.GROUP)) {
        return write(
            journal,
            snapshots,
            new PlacementStateMachine(),
            new PlacementStateMachine.State(Optional.of(table)));
      }
      return rebuild(journal, snapshots, machine.get());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private <S> Compacted rebuild(
      Recovered journal, SnapshotStorage snapshots, MovableStateMachine<S> machine)
      throws IOException {
    machine.attach(system, group, peer);
    applyWholeLog(journal, snapshots, machine);
    return write(journal, snapshots, machine, machine.reassignTo(newGroup));
  }

  /**
   * Applies the replica's whole log to the state machine. This includes the entries after the
   * replica's commit index, because a former leader may have committed them.
   *
   * <p>If the replica's snapshot cannot be loaded, the method logs a warning and applies nothing.
   * The rebuild can still continue, because a {@link MovableStateMachine} keeps its data in its own
   * database on disk, and not in the snapshot. Only the entries that had not reached that database
   * are lost.
   */
  private void applyWholeLog(
      Recovered journal, SnapshotStorage snapshots, StateMachine<?> machine) {
    var applier = new Applier<>(machine, new PekkoCommandCodec(SerializationExtension.get(system)));
    if (journal.snapshot().isPresent()) {
      var checkpoint = journal.snapshot().get();
      try (var file = snapshots.read(checkpoint.id())) {
        var state =
            SnapshotContent.read(
                formatOf(machine), applier.supportedVersion(), new SnapshotInputStream(file));
        applier.restore(state.at(checkpoint.position()));
      } catch (IOException | SnapshotException e) {
        LOG.warn(
            "{}/{} continues with the data in its event store, but without its log, because its"
                + " checkpoint can't be loaded: {}",
            group,
            peer,
            SnapshotException.reason(e));
        return;
      }
    }
    var log = new RaftLog(journal.base(), journal.entries());
    log.commitThrough(log.lastIndex());
    applier.applyCommitted(log, applied -> true, (index, entry, outcome) -> {});
    applier
        .failedEntry()
        .ifPresent(failed -> {
          throw new IllegalStateException(failed.reason());
        });
  }

  private <S> Compacted write(
      Recovered journal, SnapshotStorage snapshots, StateMachine<S> machine, S state)
      throws IOException {
    var former =
        journal.identity().orElseGet(() -> PeerIdentity.of(Incarnation.of(newGroup.value())));

    var term = Term.of(journal.term().value() + JournalEditor.SKIPPED_TERMS);
    var position =
        new LogPosition(term, journal.base().index().plus(journal.entries().size() + 1L));
    return NewGroup.ofSurvivor(group, newGroup, peer, former)
        .fromSnapshot(peer, snapshots, position, NewGroup.contentOf(system, machine, state));
  }

  // The cast is safe, because the format is used only with states of its own state machine.
  @SuppressWarnings("unchecked")
  private SnapshotFormat<Object> formatOf(StateMachine<?> machine) {
    return (SnapshotFormat<Object>) machine.snapshotFormat(SerializationExtension.get(system));
  }
}
