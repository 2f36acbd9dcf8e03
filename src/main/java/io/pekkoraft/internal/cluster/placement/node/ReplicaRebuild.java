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
 * Turns a stopped replica into the only voter of a new group. The group begins with a snapshot of
 * everything that the replica has, and with an empty log, so further replicas get that snapshot.
 * The rebuild takes effect with one write to the journal, and can be repeated until then.
 */
record ReplicaRebuild(
    ActorSystem<?> system, String group, PeerId peer, PeerSettings settings, GroupId newGroup) {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRebuild.class);

  /**
   * Writes the snapshot, and returns the event that puts it into effect. Blocks.
   *
   * @param table the state of the placement group
   * @param machine creates the state machine of any other group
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

  /** Includes the entries after the commit index, because a lost leader may have committed them. */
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
        .ifPresent(
            failed -> {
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

  @SuppressWarnings("unchecked") // The format only gets states of its own state machine.
  private SnapshotFormat<Object> formatOf(StateMachine<?> machine) {
    return (SnapshotFormat<Object>) machine.snapshotFormat(SerializationExtension.get(system));
  }
}
