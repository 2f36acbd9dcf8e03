package io.pekkoraft.internal.ops.repair;

import io.pekkoraft.internal.core.common.values.WrittenAsWord;
import java.util.List;

/**
 * The result of a repair. A repair either deletes the data that a {@link CleanupScope} describes,
 * or replaces an event. The report of a preview lists what the repair would change. Otherwise the
 * report lists what the repair has changed, and the changes that it has rejected or not made.
 *
 * @param changes one entry for each persistence id that has anything to change
 * @param notes information for the operator, for example that old data remains in running actors,
 *     snapshots or projections after the repair
 */
public record RepairReport(List<Change> changes, List<String> notes) {
  /** The status of a {@link Change}. */
  public enum Status implements WrittenAsWord {
    /** The change is part of a preview, and would be made if the repair were applied. */
    PLANNED,
    /**
     * The change is rejected, because it has risks and is not {@linkplain RepairOption#FORCE
     * forced}.
     */
    REFUSED,
    /**
     * The change was not made, because the data of the persistence id has changed since the
     * preview.
     */
    SKIPPED,
    /** The change has been committed. */
    DONE
  }

  /**
   * The change that a repair makes to the data of one persistence id.
   *
   * @param version an opaque token that identifies the data that the preview or the repair found
   *     for the persistence id. A cleanup uses it to detect writes since the preview. Its format
   *     may change
   * @param description a human-readable description, such as {@code delete events 1 to 100}
   * @param risks sentences that describe the harm that the change could cause, for example that the
   *     entity could no longer recover
   */
  public record Change(
      String id, String version, Status status, String description, List<String> risks) {}

  /**
   * Combines the reports for several pages of persistence ids into one report, and removes
   * duplicate notes.
   */
  public static RepairReport of(List<RepairReport> pages) {
    return new RepairReport(
        pages.stream().flatMap(it -> it.changes.stream()).toList(),
        pages.stream().flatMap(it -> it.notes.stream()).distinct().toList());
  }

  /** Returns the changes that have the given status. */
  public List<Change> with(Status status) {
    return changes.stream().filter(it -> it.status == status).toList();
  }
}
