package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.persistence.OnDiskStateMachine;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A state machine that keeps data on disk, and whose data the library can delete or reassign. The
 * data is deleted when the library moves the peer to another node. If the group permanently loses
 * its quorum, a new group with a new id can continue from a surviving peer, and that peer's data is
 * then reassigned to the new id. The groups of the event store (this library's replicated Pekko
 * Persistence journal) use a subclass of this class.
 */
public abstract class MovableStateMachine<S> extends StateMachine<S> implements OnDiskStateMachine {
  /** Durably deletes the data of a stopped peer, if there is any. This method blocks. */
  public abstract void erase(ActorSystem<?> system, String group, PeerId peer);

  /**
   * Durably assigns the data on disk to a new group. The data may be ahead of the surviving peer's
   * snapshot and log, for example because it was copied from another node. These newer changes are
   * kept too. This method blocks.
   *
   * @return the initial state of the new group
   */
  public abstract S reassignTo(GroupId group);
}
