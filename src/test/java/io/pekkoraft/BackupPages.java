package io.pekkoraft;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.CompressedPage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/** Lets tests search the files of backups, whose compression may hide a text. */
public final class BackupPages {
  private BackupPages() {}

  /** The bytes of any file. Of an event group's file, the sound pages are decompressed. */
  public static byte[] plainContentOf(Path file) throws IOException {
    var bytes = Files.readAllBytes(file);
    if (!file.getFileName().toString().matches("events-\\d+[.]data.*")) {
      return bytes;
    }
    var plain = new ByteArrayOutputStream();
    var at = 0;
    try {
      while (at < bytes.length) {
        var page = new Bytes(bytes, at + Integer.BYTES, ByteBuffer.wrap(bytes).getInt(at));
        plain.writeBytes(new CompressedPage(page).decompress().bytes().toArray());
        at = page.offset() + page.size();
      }
    } catch (IllegalArgumentException | IndexOutOfBoundsException uncompressedOrUnfinished) {
      plain.write(bytes, at, bytes.length - at);
    }
    return plain.toByteArray();
  }
}
