package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A period in which one node writes the archive, with a folder of its own. It does for the archive
 * what a term does for Raft: it shuts out a deposed archiver that still runs.
 *
 * <p>An object store has no locks. So a node begins generation 8 by creating the marker {@code
 * claims/8}, which only one node can do, and then searches for the newest segment. The archiver of
 * generation 7 looks for that marker after each upload. If it is absent, the new archiver will find
 * the upload. If it exists, the old archiver stops, and does not report the upload as restorable.
 *
 * <p>An archiver also begins a new generation each day, and for a base backup, because {@link
 * ArchiveExpiry} deletes only whole generations.
 *
 * @param number counts the generations of a location from 1, without gaps
 * @param archiverId random, and new for each generation. It is part of each object's name, so two
 *     archivers never write the same object, even if a server lets both create the marker
 */
record ArchiveGeneration(
    @JsonProperty("generation") int number, @JsonProperty("writer") String archiverId) {
  static String folderOf(int number) {
    return "generation-" + number + "/";
  }

  String folder() {
    return folderOf(number) + archiverId + "/";
  }

  /** The name of a segment's object. The ordinal counts from 1 in each generation. */
  String segment(long ordinal) {
    return folder() + "segment-" + ordinal;
  }

  /** The folder of a set of machine snapshots. The number counts from 1 in each generation. */
  String machines(long number) {
    return folder() + "machines-" + number + "/";
  }

  /** The folder of a base backup. The attempt counts from 1 in each generation. */
  String base(long attempt) {
    return folder() + "base-" + attempt + "/";
  }
}
