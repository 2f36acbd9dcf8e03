package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;

/**
 * Reads golden files: serialized data, stored as hexadecimal text, that every later version of the
 * library must be able to read. With {@code -Dgolden=write}, missing files are created.
 */
public final class GoldenFile {
  private GoldenFile() {}

  /** Whether the tests run with {@code -Dgolden=write}. */
  public static boolean isWriting() {
    return "write".equals(System.getProperty("golden"));
  }

  /**
   * Returns the bytes of the golden file {@code name}.
   *
   * @param current the data as this version of the library serializes it; used only to create a
   *     missing file
   */
  public static byte[] of(String name, byte[] current) {
    var directory = directoryOfCaller();
    var file = directory.resolve(name.replace('/', '.') + ".hex");
    try {
      if (isWriting() && Files.notExists(file)) {
        Files.createDirectories(directory);
        Files.writeString(file, HexFormat.of().formatHex(current) + "\n");
      }
      return HexFormat.of().parseHex(Files.readString(file).strip());
    } catch (IOException e) {
      throw new UncheckedIOException(
          file + " can't be read or written. -Dgolden=write creates a missing file.", e);
    }
  }

  /** Each module keeps the golden files of its own tests. */
  private static Path directoryOfCaller() {
    var caller =
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
            .walk(frames ->
                frames
                    .map(StackWalker.StackFrame::getDeclaringClass)
                    .filter(type ->
                        type != GoldenFile.class && type.getName().startsWith("io.pekkoraft."))
                    .findFirst());
    return Repository.resourcesOf(caller.orElseThrow()).resolve("golden");
  }

  /** Asserts that a record in CBOR equals the golden file, and is read back from it. */
  public static void assertRecord(String name, Record value) {
    var bytes = Bytes.wrap(matching(name, RaftCbor.write(value)));
    assertThat(RaftCbor.read(bytes, value.getClass())).as(name).isEqualTo(value);
  }

  /** Asserts that {@code current} equals the golden file, and returns it. */
  public static byte[] matching(String name, byte[] current) {
    assertThat(current).as(name).isEqualTo(of(name, current));
    return current;
  }
}
