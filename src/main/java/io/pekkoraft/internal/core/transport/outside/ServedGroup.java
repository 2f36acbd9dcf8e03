package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** One group, as a node offers it to outside clients. Thread-safe, and never blocks. */
public interface ServedGroup {
  GroupView view();

  /** Returns the group's id, or {@link GroupId#NONE} while this node serves no requests for it. */
  GroupId groupId();

  /**
   * Sends a request to a peer on this node.
   *
   * @param callback called once, on any thread, with the reply or with a failure such as a timeout
   * @return false if the peer does not run here, and nothing was sent
   */
  boolean ask(
      PeerId peer,
      Function<ActorRef<Object>, ClientMessage> request,
      Duration timeout,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback);
}
