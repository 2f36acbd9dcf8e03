package io.pekkoraft.internal.store;

/** A range of sequence numbers of one persistence id. Both bounds are inclusive. */
public record SequenceRange(long from, long to) {
  public static final SequenceRange ALL = new SequenceRange(1, Long.MAX_VALUE);

  public SequenceRange after(long sequenceNr) {
    return new SequenceRange(sequenceNr + 1, to);
  }
}
