package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import java.io.IOException;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The journal (which holds the terms, votes and logs of Raft peers) and the snapshot storage of a
 * node that is not running. Restoring a backup creates new Raft groups, and uses this interface to
 * store their founding members (their initial peers) on the node.
 *
 * <p>{@code OfflineNode} writes real files, and tests have their own implementation. The methods
 * block.
 */
public interface FounderStorage extends AutoCloseable {
  /** Returns an actor system that has the library's serializers. */
  ActorSystem<?> system();

  /**
   * Durably stores a founding member of a new group, whose log starts with a snapshot; see {@link
   * NewGroup#fromSnapshot}.
   */
  void addFounder(NewGroup group, PeerId peer, LogPosition position, NewGroup.Content content)
      throws IOException;

  @Override
  void close();
}
