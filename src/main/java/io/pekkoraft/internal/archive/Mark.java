package io.pekkoraft.internal.archive;

/**
 * Names a segment that was read back, and so how far the archive has certainly come.
 *
 * @param consents see {@link Index#consents}
 * @param segment its number in the archive
 * @param ordinal its number in its generation
 */
record Mark(long consents, long segment, Claim claim, long ordinal) implements Comparable<Mark> {
  String object() {
    return claim.segment(ordinal);
  }

  @Override
  public int compareTo(Mark other) {
    return consents != other.consents
        ? Long.compare(consents, other.consents)
        : Long.compare(segment, other.segment);
  }
}
