package io.pekkoraft.internal.ops.repair;

import java.util.List;

/**
 * What a {@link CleanupScope} or the replacement of an event would change, or has changed.
 *
 * @param changes one for each persistence id that has anything to change
 * @param notes sentences that say what actors, snapshots and projections still hold afterwards
 */
public record RepairReport(List<Change> changes, List<String> notes) {
  /** What has become of a change. */
  public enum Status {
    /** In a preview: it would be made. */
    PLANNED,
    /** It has risks, and is not {@linkplain RepairOption#FORCE forced}. */
    REFUSED,
    /** The id was written since the preview. */
    SKIPPED,
    /** It is committed. */
    DONE
  }

  /**
   * The change of one persistence id.
   *
   * @param version stands for what the id had stored. Its form may change
   * @param description for a person, such as {@code delete events 1 to 100}
   * @param risks sentences that say how the change would harm a recovery or a projection
   */
  public record Change(
      String id, String version, Status status, String description, List<String> risks) {}

  /** Joins the reports of several pages. */
  public static RepairReport of(List<RepairReport> pages) {
    return new RepairReport(
        pages.stream().flatMap(it -> it.changes.stream()).toList(),
        pages.stream().flatMap(it -> it.notes.stream()).distinct().toList());
  }

  /** The changes that have a status. */
  public List<Change> with(Status status) {
    return changes.stream().filter(it -> it.status == status).toList();
  }
}
