package io.pekkoraft.internal.core.group;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.SnapshotContent;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Describes a Raft group that is bootstrapped from a prepared journal, for example when a backup is
 * restored or after the former group has permanently lost its quorum. Creates the snapshot and the
 * journal events with which the founding members (the new group's initial peers) start.
 *
 * <p>The group has a new id, so peers that still belong to the former group cannot take part in it.
 * A founding member belongs to the new group as soon as its journal contains the events from {@link
 * #fromSnapshot} or {@link #fromLog}.
 *
 * @param founders the initial configuration of the new group
 * @param former the id of the group that the new group replaces, provided that the caller knows
 *     this id. It is {@link GroupId#NONE} if there is no such group or the new group is restored
 *     from a backup; see {@link PeerIdentity#formerGroup}
 */
public record NewGroup(String name, GroupId id, Configuration founders, GroupId former) {

  /** Writes the content of the new group's first snapshot. */
  public interface Content {
    void writeTo(SnapshotOutputStream out) throws IOException;
  }

  /**
   * Returns a new group whose only founding member is {@code peer}, a survivor of the former group.
   * The peer keeps its incarnation, which is an id that changes when a peer loses its disk.
   */
  public static NewGroup ofSurvivor(String name, GroupId id, PeerId peer, PeerIdentity before) {
    return new NewGroup(
        name, id, PeerIdentity.forced(peer, before, id).initialConfiguration(), before.group());
  }

  /** Returns a random group id, which is never {@link GroupId#NONE}. */
  public static GroupId randomId() {
    // Use UUID, because the library's deterministic simulator can seed the random generator behind
    // UUID, but not other secure generators.
    var random = UUID.randomUUID();
    return GroupId.of((random.getMostSignificantBits() ^ random.getLeastSignificantBits()) | 1);
  }

  /** Returns the content of a snapshot that holds {@code state} and no client sessions. */
  // The cast is safe because the format receives only a state of its own state machine.
  @SuppressWarnings("unchecked")
  public static <S> Content contentOf(ActorSystem<?> system, StateMachine<S> machine, S state) {
    var format =
        (SnapshotFormat<Object>) machine.snapshotFormat(SerializationExtension.get(system));
    var captured =
        new CapturedState(
            LogPosition.ORIGIN, state, new SessionTable().encode(), RuntimeState.INITIAL);
    return out -> SnapshotContent.write(captured, format, out);
  }

  public PeerIdentity identityOf(PeerId founder) {
    return new PeerIdentity(founders.incarnationOf(founder).orElseThrow(), id, founders, former);
  }

  /**
   * Writes a snapshot that replaces the log of a founding member, so that the leader sends this
   * snapshot to peers that are added later. This method blocks.
   *
   * @return the event that makes the member recover from this snapshot. The caller must append the
   *     event to the member's journal
   */
  public PeerEvent.Compacted fromSnapshot(
      PeerId founder, SnapshotStorage snapshots, LogPosition position, Content content)
      throws IOException {
    var configuration = new VersionedConfiguration(position.index(), founders);
    try (var file = snapshots.write(position, ConfigurationFormat.encode(id, configuration))) {
      try (var out = new SnapshotOutputStream(file)) {
        content.writeTo(out);
      }
      return new PeerEvent.Compacted(
          identityOf(founder), position.term(), Optional.empty(), 0, file.commit(), position);
    }
  }

  /**
   * Returns the journal events that move a surviving peer into the new group while keeping its
   * snapshot and log. This method is for callers that do not have the state machine, and therefore
   * cannot apply the log and write a snapshot. The survivor applies the log itself the next time it
   * starts. Its term and its log index then both jump to {@code newStart}. That number must exceed
   * all terms and indexes of the former group, because applications may use these numbers as
   * fencing tokens (see {@link NewStart}).
   */
  public List<PeerEvent> fromLog(PeerId survivor, LogIndex newStart) {
    return List.of(
        new PeerEvent.GroupForced(identityOf(survivor)), new PeerEvent.NewStartDue(newStart));
  }

  /**
   * Returns the journal events that make {@code peer} the only voter of a new group, which
   * continues from the state in the peer's journal. If the journal is empty, the group starts with
   * the empty state.
   */
  public static List<PeerEvent> continuing(
      ActorSystem<?> system, String name, GroupId id, PeerId peer, Recovered journal) {
    var before = journal.identity().orElseGet(() -> PeerIdentity.of(Incarnation.of(id.value())));
    var nowMillis = ClusterClock.get(system).read().millis();
    return ofSurvivor(name, id, peer, before)
        .fromLog(peer, NewStart.after(journal.highestNumber(), nowMillis));
  }
}
