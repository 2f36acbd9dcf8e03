package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.persistence.OnDiskStateMachine;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A state machine that keeps data on disk, and whose data the library can delete or reassign. The
 * data is deleted when the peer is moved off its node, and is reassigned when the group is replaced
 * by a new group after losing its quorum. The state machine of the event store (this library's
 * replicated Pekko Persistence journal)'s groups extends this class.
 */
public abstract class MovableStateMachine<S> extends StateMachine<S> implements OnDiskStateMachine {
  /** Durably deletes the data of a stopped peer, if there is any. This method blocks. */
  public abstract void erase(ActorSystem<?> system, String group, PeerId peer);

  /**
   * Durably assigns the stored data to a new group, even if the data is newer than the entries that
   * the peer has applied. This method blocks.
   *
   * @return the initial state of the new group
   */
  public abstract S reassignTo(GroupId group);
}
