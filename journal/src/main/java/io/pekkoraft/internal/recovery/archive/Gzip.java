package io.pekkoraft.internal.recovery.archive;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Compresses data in the gzip format for the {@link Archive}, which is a cluster's continuous
 * backup.
 *
 * <p>All writes to the cluster's replicated journal are compressed here on a single thread, and
 * Deflate is slowest on data that it cannot shrink, such as encrypted or already compressed
 * payloads. For large inputs, this class therefore compresses a few samples first. If the samples
 * do not shrink by more than 5%, it writes the gzip format without compression, which is about 15
 * times as fast.
 */
final class Gzip extends GZIPOutputStream {
  private static final int SAMPLES = 8;
  private static final int SAMPLE_BYTES = 4 << 10;
  private static final int MIN_SAMPLED_BYTES = 512 << 10;
  private static final double MIN_GAIN = 0.05;

  private Gzip(OutputStream out, int level) throws IOException {
    super(out, 8 << 10);
    def.setLevel(level);
  }

  static byte[] compress(byte[] content) {
    var isWorthwhile = content.length < MIN_SAMPLED_BYTES || samplesShrink(content);
    return compress(content, isWorthwhile ? Deflater.BEST_SPEED : Deflater.NO_COMPRESSION);
  }

  private static byte[] compress(byte[] content, int level) {
    var bytes = new ByteArrayOutputStream();
    try (var out = new Gzip(bytes, level)) {
      out.write(content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private static boolean samplesShrink(byte[] content) {
    var samples = new ByteArrayOutputStream();
    for (var i = 0; i < SAMPLES; i++) {
      samples.write(content, content.length / SAMPLES * i, SAMPLE_BYTES);
    }
    return compress(samples.toByteArray()).length < (1 - MIN_GAIN) * samples.size();
  }
}
