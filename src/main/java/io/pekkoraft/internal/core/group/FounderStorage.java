package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import java.io.IOException;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The journal and the snapshots of a node that is not running, to which a restore adds the peers of
 * its new groups. {@link OfflineNode} writes real files, and the simulator has its own
 * implementation. The methods block.
 */
public interface FounderStorage extends AutoCloseable {
  /** An actor system with the library's serializers. */
  ActorSystem<?> system();

  /** Durably adds a peer whose log begins with a snapshot; see {@link NewGroup#fromSnapshot}. */
  void addFounder(NewGroup group, PeerId peer, LogPosition position, NewGroup.Content content)
      throws IOException;

  @Override
  void close();
}
