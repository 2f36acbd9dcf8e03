package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The payload of an event, snapshot or durable state. A small one is part of its record. A large
 * one is written in pieces before the record that refers to it, so readers see all of it or
 * nothing.
 *
 * @param inline the payload; without its bytes if there are pieces
 * @param number identifies the pieces
 * @param pieces 0 for a small payload
 */
public record Blob(Payload inline, int slice, long number, int pieces) {

  public static final int PIECE_BYTES = 32 << 10;

  public static final int DELETION_BYTES_PER_PIECE =
      Mutations.OVERHEAD + Keys.pieces(0, 0, 1).get(0).length;

  static int piecesOf(Payload payload) {
    var size = payload.bytes().size();
    return size <= PIECE_BYTES ? 0 : (size - 1) / PIECE_BYTES + 1;
  }

  public static Payload withoutBytes(Payload payload) {
    return new Payload(payload.serializerId(), payload.manifest(), Bytes.EMPTY);
  }

  /** Pieces of any size, which are not put together. */
  public static Blob ofPieces(int slice, long number, int pieces) {
    return new Blob(new Payload(0, "", Bytes.EMPTY), slice, number, pieces);
  }

  static Blob read(RecordInput in) {
    return new Blob(in.payload(), in.integer(), in.number(), in.integer());
  }

  static RecordOutput write(RecordOutput out, Blob blob) {
    return out.payload(blob.inline).number(blob.slice).number(blob.number).number(blob.pieces);
  }

  public List<byte[]> pieceKeys() {
    return Keys.pieces(slice, number, pieces);
  }

  Payload load(ReadHandle handle) {
    if (pieces == 0) {
      return inline;
    }
    var keys = pieceKeys();
    // The last piece gives the size, so the memory is reserved before the rest is read.
    var last = piece(keys.get(pieces - 1), handle);
    var size = (pieces - 1) * PIECE_BYTES + last.length;
    handle.reserve(size);
    var whole = ByteBuffer.allocate(size);
    keys.subList(0, pieces - 1).forEach(key -> whole.put(piece(key, handle)));
    whole.put(last);
    return new Payload(inline.serializerId(), inline.manifest(), Bytes.wrap(whole.array()));
  }

  private byte[] piece(byte[] key, ReadHandle handle) {
    return handle
        .get(key)
        .orElseThrow(() -> MissingData.of("A piece of a large payload in slice " + slice));
  }
}
