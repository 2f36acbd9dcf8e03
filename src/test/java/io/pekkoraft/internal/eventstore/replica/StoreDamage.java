package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.Bytes;
import org.apache.pekko.actor.typed.ActorSystem;

/** Changes the data of a running replica behind its log. All checksums stay valid. */
public final class StoreDamage {
  private StoreDamage() {}

  public static void removeFirstKey(ActorSystem<?> system, String group, PeerId peer, byte kind) {
    try (var view = NodeStore.get(system).pin(group, peer)) {
      view.page(Bytes.wrap(new byte[] {kind}), 1)
          .puts()
          .forEach(
              (key, value) ->
                  view.database().write(changes -> changes.delete(view.stored().range(), key)),
              deleted -> {});
    }
  }
}
