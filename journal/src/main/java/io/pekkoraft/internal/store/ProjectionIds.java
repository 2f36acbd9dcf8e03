package io.pekkoraft.internal.store;

import java.util.Optional;

/**
 * Maps the names of projections to reserved persistence ids. The event store (this library's
 * replicated journal) also stores the data of projections, such as their offsets. With a reserved
 * id, the store can route, order and clean up the writes of that data in the same way as the writes
 * of an entity. For example, the projection {@code carts} has the id {@code @:projection/carts}.
 */
public final class ProjectionIds {
  /**
   * The prefix of the ids that are reserved for projections. The application's persistence ids are
   * stored in the form that their {@code Namespace} gives them. That form never starts with this
   * prefix, so it cannot collide with a reserved id.
   */
  private static final String ID_PREFIX = "@:projection/";

  private ProjectionIds() {}

  /**
   * Returns the reserved persistence id of a projection. The id determines the slice in which the
   * projection is stored, and makes the writes of the projection run one at a time.
   */
  public static String idOf(String name) {
    return ID_PREFIX + name;
  }

  /**
   * Returns the name of the projection for which a persistence id is reserved, or empty if the id
   * does not belong to a projection.
   */
  public static Optional<String> nameOf(String persistenceId) {
    return persistenceId.startsWith(ID_PREFIX)
        ? Optional.of(persistenceId.substring(ID_PREFIX.length()))
        : Optional.empty();
  }
}
