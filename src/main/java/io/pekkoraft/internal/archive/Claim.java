package io.pekkoraft.internal.archive;

/**
 * The right to write one generation of the archive. The claim of the next generation ends it.
 *
 * @param generation counts the claims of a location from 1, without gaps
 * @param writer is random. It is part of each name, so two archivers never write the same object,
 *     even if a server lets both claim the same generation
 */
record Claim(int generation, String writer) {
  static String folderOf(int generation) {
    return "generation-" + generation + "/";
  }

  String folder() {
    return folderOf(generation) + writer + "/";
  }

  /**
   * @param ordinal counts the segments of the generation from 1
   */
  String segment(long ordinal) {
    return folder() + "segment-" + ordinal;
  }

  /**
   * @param attempt counts the bases that were begun in the generation from 1
   */
  String base(long attempt) {
    return folder() + "base-" + attempt + "/";
  }
}
