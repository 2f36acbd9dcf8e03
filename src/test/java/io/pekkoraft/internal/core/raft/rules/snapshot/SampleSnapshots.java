package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;

/** Sample content and metadata of snapshots for tests. */
public final class SampleSnapshots {
  public static final Bytes CONFIGURATION =
      Bytes.wrap("p1,p2,p3".getBytes(StandardCharsets.US_ASCII));

  private SampleSnapshots() {}

  /** Random bytes, which are the same for the same {@code size}. */
  public static byte[] content(int size) {
    var content = new byte[size];
    new SplittableRandom(size).nextBytes(content);
    return content;
  }

  public static SnapshotMeta meta(long index, byte[] content) {
    return new SnapshotMeta(
        new LogPosition(Term.of(3), LogIndex.of(index)),
        CONFIGURATION,
        content.length,
        Checksum.of(Bytes.wrap(content)));
  }

  public static Bytes chunkContent(byte[] content, long from, int size) {
    return Bytes.wrap(Arrays.copyOfRange(content, (int) from, (int) from + size));
  }

  static SnapshotTransfer transfer(Term term, long number) {
    return new SnapshotTransfer(term, number);
  }
}
