package io.pekkoraft.internal.core.group;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.group.client.PeerTransport;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.NullMarked;

/** The way from an actor system to the peers of one group, as a node or as an outside client. */
@NullMarked
public interface GroupTransport extends PeerTransport {
  ActorSystem<?> system();

  String group();

  /** Returns the peers that are currently known, sorted by id. The list may be empty. */
  List<PeerId> all();

  /**
   * Returns a variant whose replies do not wait for the dispatcher of the application's callbacks.
   */
  PeerTransport forActor();

  /**
   * Serializes a command on the calling thread, once for all attempts to send it.
   *
   * @param isLeaderLocal whether the leader probably runs in this actor system
   */
  <R> Command<R> serialize(Command<R> command, boolean isLeaderLocal);
}
