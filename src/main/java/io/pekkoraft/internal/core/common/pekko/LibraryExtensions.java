package io.pekkoraft.internal.core.common.pekko;

import com.typesafe.config.Config;
import java.util.List;

/**
 * Checks that each of Pekko's two {@code library-extensions} lists (the classic list and the typed
 * list) still contains at least one extension of this library.
 *
 * <p>The extensions in these lists check a node's settings and start its replicas. If an
 * application replaced one of the lists, its cluster node could run without the event store, which
 * holds the data of the library's replicated journal.
 */
public final class LibraryExtensions {
  private LibraryExtensions() {}

  /**
   * Checks that both lists contain an extension of this library. The check applies only if {@code
   * pekko-raft.node.enabled} is on, as it is on a node that includes the library's cluster
   * configuration.
   *
   * @throws IllegalArgumentException if one of the lists contains no extension of this library
   */
  public static void require(Config config) {
    if (!config.getBoolean("pekko-raft.node.enabled")) {
      return;
    }
    // Only the cluster module, which defines the section "downing", has a typed extension.
    var sections =
        config.hasPath("pekko-raft.downing")
            ? List.of("pekko", "pekko.actor.typed")
            : List.of("pekko");
    for (var section : sections) {
      var key = section + ".library-extensions";
      if (config.getStringList(key).stream().noneMatch(it -> it.startsWith("io.pekkoraft."))) {
        throw new IllegalArgumentException(
            key
                + " does not contain the extensions of Pekko Raft, because the list was replaced in"
                + " "
                + config.getValue(key).origin().description()
                + ". If your settings are nested in a named block, such as my-app { ... }, += also"
                + " replaces the list. Move your own extensions to "
                + section
                + ".extensions.");
      }
    }
  }
}
