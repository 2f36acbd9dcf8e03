package io.pekkoraft.tool.migration.jdbc;

/**
 * Lets the tests of other migration sources check whether a later migration to JDBC ({@link
 * CopyToJdbc}) would keep an imported offset or renumber it.
 */
public final class WayBack {
  private WayBack() {}

  public static boolean keeps(long offset) {
    return OffsetRenumbering.stays(offset);
  }
}
