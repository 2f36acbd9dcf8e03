package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.persistence.OnDiskStateMachine;
import org.apache.pekko.actor.typed.ActorSystem;

/** A state machine whose data on disk can leave its node, or pass to a recovered group. */
public abstract class MovableStateMachine<S> extends StateMachine<S> implements OnDiskStateMachine {
  /** Durably deletes the data of a peer that has stopped, if there is any. Blocks. */
  public abstract void erase(ActorSystem<?> system, String group, PeerId peer);

  /**
   * Durably hands the stored data over to a new group, even if it is newer than the applied
   * entries. Blocks.
   *
   * @return the first state of that group
   */
  public abstract S reassignTo(GroupId group);
}
