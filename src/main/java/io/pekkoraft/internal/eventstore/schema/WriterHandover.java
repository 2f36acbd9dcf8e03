package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.eventstore.EventRequest.Sweep;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a writer takes over from the writers before it.
 *
 * @param cleanup deletes the pieces of an unfinished blob; it must be the writer's first step
 * @param unswept the ids that need a {@link Sweep}
 */
public record WriterHandover(long lastOffset, Optional<Mutations> cleanup, List<String> unswept) {
  /** The most that {@link #putLastOffset} adds to a batch. */
  public static final int LAST_OFFSET_BYTES = Mutations.OVERHEAD + 11;

  public static WriterHandover read(StoreView view) {
    var unswept = new ArrayList<String>();
    view.scan(
        Keys.SWEEP_MARKS,
        Keys.endOf(Keys.SWEEP_MARKS),
        (key, value) -> unswept.add(Keys.idOf(key)));
    return new WriterHandover(
        lastOffset(view),
        view.get(Keys.UNFINISHED_BLOB).map(WriterHandover::deletionOfBlob),
        unswept);
  }

  /** Every change that the view lacks has higher offsets. */
  static long lastOffset(StoreView view) {
    return view.get(Keys.LAST_OFFSET).map(value -> new RecordInput(value).number()).orElse(0L);
  }

  public static void putLastOffset(Mutations.Builder batch, long offset) {
    batch.put(Keys.LAST_OFFSET, new RecordOutput().number(offset).toArray());
  }

  private static Mutations deletionOfBlob(byte[] value) {
    var deletion = Mutations.builder().delete(Keys.UNFINISHED_BLOB);
    Blob.read(new RecordInput(value)).pieceKeys().forEach(deletion::delete);
    return deletion.build();
  }
}
