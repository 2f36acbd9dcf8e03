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
 * The stored form of the payload of an event, snapshot or durable state.
 *
 * <p>A payload of up to {@link #PIECE_BYTES} is stored inline in its record. A larger payload may
 * not fit into one Raft command, so it is split into <em>pieces</em>, each with its own key. The
 * pieces are written before the record that refers to them, so readers see either the whole payload
 * or nothing.
 *
 * @param inline the payload. If the payload is stored in pieces, this has only the serializer id
 *     and the manifest
 * @param slice the slice (one of Pekko's 1024 partitions of the persistence ids) that is part of
 *     the keys of the pieces
 * @param number the number that identifies this blob in the keys of its pieces
 * @param pieces the number of pieces, or 0 for an inline payload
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

  /**
   * Returns a blob that only identifies the keys of some pieces, for a caller that writes and reads
   * each piece separately. These pieces may have any size. They must not be joined with {@link
   * #load}, which assumes that all pieces but the last have {@link #PIECE_BYTES} bytes.
   */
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
    // Read the last piece first, because it determines the total size. A handle that limits the
    // memory of reads can then reject the read, in reserve(), before the other pieces are loaded.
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
