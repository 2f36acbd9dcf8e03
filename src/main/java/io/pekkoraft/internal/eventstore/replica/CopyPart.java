package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import java.util.Arrays;
import java.util.List;

/**
 * One part of a copy, as {@link ReplicaCopy} reads it and {@link PartialCopies} stores it.
 *
 * @param checkpoint the content of the sender's checkpoint
 * @param checkpointBatch the checkpoint includes no batch after this one
 * @param source the sender's record of its replica
 * @param totalBytes an estimate of the size of the sender's replica on disk
 * @param from the first step applies only to a partial copy at this position
 * @param isLast whether the copy equals {@code source} after the last step
 */
record CopyPart(
    Bytes checkpoint,
    long checkpointBatch,
    StoredReplica source,
    long totalBytes,
    Position from,
    List<Step> steps,
    boolean isLast) {

  /** A partial copy has exactly the keys before {@code nextKey}, as they were after a batch. */
  record Position(BatchPosition history, Bytes nextKey) {
    static final Position START = new Position(new BatchPosition(0, 0, 0), Bytes.EMPTY);

    RecordOutput writeTo(RecordOutput out) {
      return out.number(history.group())
          .number(history.batch())
          .number(history.digest())
          .bytes(nextKey);
    }

    static Position read(RecordInput in) {
      return new Position(new BatchPosition(in.number(), in.number(), in.number()), own(in));
    }

    Bytes encode() {
      return Bytes.wrap(writeTo(new RecordOutput()).toArray());
    }

    static Position decode(Bytes bytes) {
      return bytes.size() == 0 ? START : read(new RecordInput(array(bytes)));
    }

    /** A position outlives its part, so it must not share the part's array. */
    private static Bytes own(RecordInput in) {
      return Bytes.wrap(array(in.bytes()));
    }
  }

  /** Changes that are stored atomically with the position to which they lead. */
  record Step(Mutations changes, Position to) {}

  Bytes encode() {
    var out = new RecordOutput().bytes(checkpoint).number(checkpointBatch);
    from.writeTo(out.bytes(Bytes.wrap(source.encode())).number(totalBytes));
    out.list(steps, (it, step) -> step.to().writeTo(it.bytes(step.changes().bytes())));
    return Bytes.wrap(out.flag(isLast).toArray());
  }

  static CopyPart decode(Bytes bytes) {
    var in = new RecordInput(array(bytes));
    return new CopyPart(
        in.bytes(),
        in.number(),
        StoredReplica.decode(array(in.bytes())),
        in.number(),
        Position.read(in),
        in.list(it -> new Step(new Mutations(it.bytes()).requireWellFormed(), Position.read(it))),
        in.flag());
  }

  static byte[] array(Bytes bytes) {
    return bytes.size() == bytes.array().length
        ? bytes.array()
        : Arrays.copyOfRange(bytes.array(), bytes.offset(), bytes.offset() + bytes.size());
  }
}
