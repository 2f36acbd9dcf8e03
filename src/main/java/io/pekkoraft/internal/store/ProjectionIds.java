package io.pekkoraft.internal.store;

import java.util.Optional;

/**
 * The persistence ids that the store reserves for projections. The writer uses such an id to route,
 * order and sweep the changes of a projection in the same way as those of an entity.
 */
public final class ProjectionIds {
  /** No namespace qualifies a name like this, so it is no persistence id of an application. */
  private static final String ID_PREFIX = "@:projection/";

  private ProjectionIds() {}

  /** The id that gives a projection its slice, and lets its writes run one at a time. */
  public static String idOf(String name) {
    return ID_PREFIX + name;
  }

  /** The projection that an id stands for, if any. */
  public static Optional<String> nameOf(String persistenceId) {
    return persistenceId.startsWith(ID_PREFIX)
        ? Optional.of(persistenceId.substring(ID_PREFIX.length()))
        : Optional.empty();
  }
}
