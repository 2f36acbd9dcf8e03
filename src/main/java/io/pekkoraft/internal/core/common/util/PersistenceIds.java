package io.pekkoraft.internal.core.common.util;

/** The persistence ids of entities, which have the form {@code Type|id}, as in Pekko. */
public final class PersistenceIds {
  private static final char SEPARATOR = '|';

  private PersistenceIds() {}

  /** The name of the entity type in a persistence id. */
  public static String typeOf(String persistenceId) {
    return persistenceId.substring(0, Math.max(0, persistenceId.indexOf(SEPARATOR)));
  }
}
