package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * One peer's view of how far the nodes of its group have been upgraded, in terms of {@linkplain
 * FormatVersions format versions}. The defaults describe nodes without any other data. Thread-safe.
 */
public interface NodeUpgrade {
  NodeUpgrade OF_NEW_NODES = new NodeUpgrade() {};

  /** Returns the version that the group's placement has activated; empty for a plain group. */
  default OptionalInt ofPlacement() {
    return OptionalInt.empty();
  }

  /**
   * Returns the newest version that a new group may use without preventing a rollback of the node
   * of {@code member}, or empty if that is unknown.
   */
  default OptionalInt forNewGroup(PeerId member) {
    return OptionalInt.of(FormatVersions.SUPPORTED.newest());
  }

  /** Announces that the peer has data of the given version, or is about to store such data. */
  default void holds(int version) {}

  /** Returns whether the data directory is durably marked with each version that the peer holds. */
  default boolean isMarked() {
    return true;
  }

  /** Calls {@code onMarked} or {@code onFailure}, on any thread, when the marking has finished. */
  default void whenMarked(Runnable onMarked, Consumer<Throwable> onFailure) {
    onMarked.run();
  }

  default void warnNotFinalized(String text) {}
}
