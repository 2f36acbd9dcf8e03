package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.Bytes;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The payload of a snapshot or durable state. A small one is part of its record. A large one is
 * written in pieces before the record that refers to it, so readers see all of it or nothing.
 *
 * @param inline the payload; without its bytes if there are pieces
 * @param number identifies the pieces
 * @param pieces 0 for a small payload
 */
record Blob(Payload inline, int slice, long number, int pieces) {

  static Blob read(RecordInput in) {
    return new Blob(in.payload(), in.integer(), in.number(), in.integer());
  }

  static RecordOutput write(RecordOutput out, Blob blob) {
    return out.payload(blob.inline).number(blob.slice).number(blob.number).number(blob.pieces);
  }

  List<byte[]> pieceKeys() {
    return IntStream.range(0, pieces).mapToObj(index -> Keys.piece(slice, number, index)).toList();
  }

  Blob requireAtMost(long maxBytes) {
    if ((long) pieces * MutationBuilder.PIECE_BYTES > maxBytes) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE, "The payload has more than " + maxBytes + " bytes.");
    }
    return this;
  }

  Payload load(StoreView view) {
    if (pieces == 0) {
      return inline;
    }
    var values = pieceKeys().stream().map(key -> view.get(key).orElseThrow()).toList();
    var whole = ByteBuffer.allocate(values.stream().mapToInt(value -> value.length).sum());
    values.forEach(whole::put);
    return new Payload(inline.serializerId(), inline.manifest(), Bytes.wrap(whole.array()));
  }
}
