package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A period in which a single node, the archiver, writes to the archive (the continuous backup).
 * Each archive generation has its own folder. A generation serves the same purpose as a term in
 * Raft: it fences off a deposed archiver that is still running.
 *
 * <p>An object store has no locks. A node therefore starts generation 8, for example, by creating
 * the marker object {@code claims/8}, which only one node can do. The node then searches for the
 * newest segment (uploaded object with writes). The archiver of generation 7 checks for {@code
 * claims/8} after each upload. If the marker is absent, that search has not begun yet, and is
 * certain to find the upload. If the marker exists, the old archiver stops and does not report the
 * upload as restorable.
 *
 * <p>An archiver normally also starts a new generation when the current generation has about a
 * day's worth of segments, which limits the number of objects in a folder. It usually starts a
 * generation before a base backup (a full backup) too. {@link ArchiveExpiry} deletes only whole
 * generations, and can then delete the older data without deleting that backup.
 *
 * @param number the number of the generation. The generations at an archive location are numbered
 *     consecutively from 1
 * @param archiverId a random ID that is new for each generation. The ID is part of the name of
 *     every object in the generation's folder, so two archivers never write the same object, even
 *     if a faulty object store lets both of them create the marker
 */
record ArchiveGeneration(
    @JsonProperty("generation") int number, @JsonProperty("writer") String archiverId) {
  static String folderOf(int number) {
    return "generation-" + number + "/";
  }

  String folder() {
    return folderOf(number) + archiverId + "/";
  }

  /**
   * Returns the object name of a segment.
   *
   * @param ordinal the number of the segment within this archive generation, starting at 1
   */
  String segment(long ordinal) {
    return folder() + "segment-" + ordinal;
  }

  /**
   * Returns the folder of a set of state machine snapshots; see {@link ArchivedMachines}.
   *
   * @param number the number of the set within this archive generation, starting at 1
   */
  String machines(long number) {
    return folder() + "machines-" + number + "/";
  }

  /**
   * Returns the folder of a base backup.
   *
   * @param attempt the number of the backup attempt within this archive generation, starting at 1
   */
  String base(long attempt) {
    return folder() + "base-" + attempt + "/";
  }
}
