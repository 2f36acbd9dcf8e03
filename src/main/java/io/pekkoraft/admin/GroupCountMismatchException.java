package io.pekkoraft.admin;

import org.apache.pekko.annotation.InternalApi;

/**
 * Signals that {@code pekko-raft.event-store.min-groups} differs from the number of groups with
 * which the event store was first started.
 */
public final class GroupCountMismatchException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private final int existing;

  @InternalApi
  public GroupCountMismatchException(int existing, int configured) {
    super(
        "The number of groups in the event store is "
            + existing
            + ", but this node has started with "
            + configured
            + ". Set pekko-raft.event-store.min-groups = "
            + existing
            + ": only the restore of a backup can change the number.");
    this.existing = existing;
  }

  /** The number of groups that the event store has. */
  public int existing() {
    return existing;
  }
}
