package io.pekkoraft.internal.core.common.pekko;

import com.typesafe.config.Config;
import java.util.List;

/**
 * Pekko's two lists {@code library-extensions} start a node's replicas and check its settings. A
 * cluster node whose application has replaced one would run without its event store.
 */
public final class LibraryExtensions {
  private LibraryExtensions() {}

  /**
   * @throws IllegalArgumentException if a node with the library's includes has such a list
   */
  public static void require(Config config) {
    if (!config.getBoolean("pekko-raft.node.enabled")) {
      return;
    }
    for (var section : List.of("pekko", "pekko.actor.typed")) {
      var key = section + ".library-extensions";
      if (config.getStringList(key).stream().noneMatch(it -> it.startsWith("io.pekkoraft."))) {
        throw new IllegalArgumentException(
            key
                + " lacks the extensions of Pekko Raft, because it was replaced in "
                + config.getValue(key).origin().description()
                + ". In a named block, += replaces the list too. Move your own extensions to "
                + section
                + ".extensions.");
      }
    }
  }
}
