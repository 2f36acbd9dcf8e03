package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import java.nio.ByteBuffer;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

/**
 * Consecutive keys with their values, as the pages of a read handle travel between nodes.
 *
 * <pre>
 *   size of the {@link Mutations} (4 bytes), their CRC-32C (4 bytes), an LZ4 block with them
 * </pre>
 */
public record CompressedPage(Bytes bytes) {
  private static final int HEADER_BYTES = 2 * Integer.BYTES;

  /** LZ4 can't compress more than this. */
  private static final int MAX_RATIO = 255;

  /** Pekko's Jackson serialization brings this library. */
  private static final LZ4Factory LZ4 = nativeOrSafe();

  /** The library's own fallback uses {@code Unsafe}, which damaged pages must not reach. */
  private static LZ4Factory nativeOrSafe() {
    try {
      return LZ4Factory.nativeInstance();
    } catch (LinkageError | AssertionError unavailable) {
      return LZ4Factory.safeInstance();
    }
  }

  public static CompressedPage of(Mutations puts) {
    var plain = puts.bytes();
    var page =
        ByteBuffer.allocate(HEADER_BYTES + LZ4.fastCompressor().maxCompressedLength(plain.size()))
            .putInt(plain.size())
            .putInt(Checksum.of(plain))
            .array();
    var size =
        LZ4.fastCompressor()
            .compress(plain.array(), plain.offset(), plain.size(), page, HEADER_BYTES);
    return new CompressedPage(new Bytes(page, 0, HEADER_BYTES + size));
  }

  /**
   * @throws IllegalArgumentException if the page is damaged
   */
  public Mutations decompress() {
    var size = bytes.size() > HEADER_BYTES ? bytes.buffer().getInt() : -1;
    if (size < 0 || size / MAX_RATIO > bytes.size()) {
      throw new IllegalArgumentException("A compressed page has an invalid size.");
    }
    var plain = Bytes.wrap(new byte[size]);
    try {
      var found =
          LZ4.safeDecompressor()
              .decompress(
                  bytes.array(),
                  bytes.offset() + HEADER_BYTES,
                  bytes.size() - HEADER_BYTES,
                  plain.array(),
                  0);
      if (found != size || Checksum.of(plain) != bytes.buffer().getInt(Integer.BYTES)) {
        throw new IllegalArgumentException("A compressed page has a wrong checksum.");
      }
    } catch (LZ4Exception e) {
      throw new IllegalArgumentException("A compressed page is malformed.", e);
    }
    return Mutations.parse(plain);
  }
}
