package io.pekkoraft.tool.migration.jdbc;

/** Tells the tests of other sources what a later {@link CopyToJdbc} does with their offsets. */
public final class WayBack {
  private WayBack() {}

  public static boolean keeps(long offset) {
    return OffsetRenumbering.stays(offset);
  }
}
