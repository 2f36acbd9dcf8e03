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
 * A group that is founded from existing data: by a restore, or after a quorum is lost permanently.
 * It has a new id, so no peer of the former group takes part in it. A founder belongs to it as soon
 * as its journal has the event of {@link #fromSnapshot} or {@link #fromLog}.
 *
 * @param former see {@link PeerIdentity#formerGroup}
 */
public record NewGroup(String name, GroupId id, Configuration founders, GroupId former) {

  /** The content of a snapshot. */
  public interface Content {
    void writeTo(SnapshotOutputStream out) throws IOException;
  }

  /** A group whose only founder has survived the former group, and keeps its incarnation. */
  public static NewGroup ofSurvivor(String name, GroupId id, PeerId peer, PeerIdentity before) {
    return new NewGroup(
        name, id, PeerIdentity.forced(peer, before, id).initialConfiguration(), before.group());
  }

  /** Never {@link GroupId#NONE}. */
  public static GroupId randomId() {
    var random = UUID.randomUUID(); // Unlike other secure generators, the simulator seeds this one.
    return GroupId.of((random.getMostSignificantBits() ^ random.getLeastSignificantBits()) | 1);
  }

  /** The content of a snapshot with this state, and without sessions. */
  @SuppressWarnings("unchecked") // The format gets only a state of its own machine.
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
   * Writes a snapshot that replaces the founder's log, so that peers which are added later get this
   * snapshot. Blocks.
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
   * Keeps the survivor's snapshot and log, for a caller that lacks the state machine to apply them.
   * The survivor applies them at its next start, and continues at {@code newStart}.
   */
  public List<PeerEvent> fromLog(PeerId survivor, LogIndex newStart) {
    return List.of(
        new PeerEvent.GroupForced(identityOf(survivor)), new PeerEvent.NewStartDue(newStart));
  }

  /**
   * The events that make a peer the only voter of a new group, which continues with the state in
   * the peer's journal. An empty journal gives the empty state.
   */
  public static List<PeerEvent> continuing(
      ActorSystem<?> system, String name, GroupId id, PeerId peer, Recovered journal) {
    var before = journal.identity().orElseGet(() -> PeerIdentity.of(Incarnation.of(id.value())));
    var nowMillis = ClusterClock.get(system).read().millis();
    return ofSurvivor(name, id, peer, before)
        .fromLog(peer, NewStart.after(journal.highestNumber(), nowMillis));
  }
}
