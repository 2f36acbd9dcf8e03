package io.pekkoraft.internal.core.common.util;

/** Parses the persistence ids of entities, which have the form {@code Type|id}, as in Pekko. */
public final class PersistenceIds {
  private static final char SEPARATOR = '|';

  private PersistenceIds() {}

  /**
   * Returns the name of the entity type in a persistence id, or an empty string if the id has no
   * separator.
   */
  public static String typeOf(String persistenceId) {
    return persistenceId.substring(0, Math.max(0, persistenceId.indexOf(SEPARATOR)));
  }
}
