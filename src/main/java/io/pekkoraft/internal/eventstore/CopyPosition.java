package io.pekkoraft.internal.eventstore;

import io.pekkoraft.internal.common.util.Bytes;

/**
 * How far a regrouping has copied an old group: the keys before {@code nextKey}, as they were after
 * a batch.
 *
 * @param group the id of the old group, which names its history together with {@code digest}
 * @param seal the step at which the old group was sealed, if this is its very end; otherwise 0
 */
public record CopyPosition(long group, long batch, long digest, Bytes nextKey, long seal) {

  public static final CopyPosition START = new CopyPosition(0, 0, 0, Bytes.EMPTY, 0);

  /** It is above all keys. */
  public static final Bytes END = Bytes.wrap(new byte[] {-1});

  public static CopyPosition decode(byte[] value) {
    var in = new RecordInput(value);
    return new CopyPosition(in.number(), in.number(), in.number(), in.bytes(), in.number());
  }

  public byte[] encode() {
    return new RecordOutput()
        .number(group)
        .number(batch)
        .number(digest)
        .bytes(nextKey)
        .number(seal)
        .toArray();
  }

  public CopyPosition sealedAt(long step) {
    return new CopyPosition(group, batch, digest, nextKey, step);
  }
}
