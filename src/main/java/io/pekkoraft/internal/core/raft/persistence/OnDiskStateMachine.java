package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.PeerId;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;

/** A state machine that may keep data on disk, outside its state object (thesis §5.2). */
public interface OnDiskStateMachine {
  /** Names the peer that runs this state machine. Called once, at its start; does not block. */
  void attach(ActorSystem<?> system, String group, PeerId peer);

  /** The data of the peer; empty if the whole state is in the state object. */
  Optional<DiskState> diskState();
}
