package io.pekkoraft.tool.migration.jdbc;

/**
 * The columns by which a row of the tag table of pekko-persistence-jdbc refers to its event.
 *
 * <p>Version 2.0 of the plugin has the columns of both keys, but only those of the table's primary
 * key are indexed and filled in every row. A lookup by the other key would scan the table once for
 * each event, and could miss tags.
 */
enum TagKey {
  /** The key of version 1.x. It also applies while a table is being converted for version 2.0. */
  EVENT_ID("t.event_id = r.ordering"),

  /** The key of version 2.0. */
  SEQUENCE_NUMBER("t.persistence_id = r.persistence_id AND t.sequence_number = r.sequence_number");

  private final String condition;

  TagKey(String condition) {
    this.condition = condition;
  }

  /** Returns the key of an existing tag table. A primary key makes its columns mandatory. */
  static TagKey of(JdbcDatabase database, String table) {
    var mandatory = database.mandatoryColumns(table);
    return mandatory.contains("persistence_id") && mandatory.contains("sequence_number")
        ? SEQUENCE_NUMBER
        : EVENT_ID;
  }

  /** Returns the SQL condition that the tag {@code t} belongs to the event {@code r}. */
  String condition() {
    return condition;
  }
}
