package io.pekkoraft.internal.recovery.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.recovery.backup.BackupFrame.Kind;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupWriterTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private static byte[] stream(int dataBytes) {
    var group = new BackupManifest.PlainGroup("g", 1, 1, dataBytes, List.of("p1"), true);
    var manifest =
        new BackupManifest(
            FormatVersions.SUPPORTED.newest(),
            "id",
            "2026-01-01T00:00:00Z",
            List.of(),
            0,
            false,
            List.of(group),
            List.of(),
            List.of(),
            Map.of(),
            Optional.empty());
    var out = new ByteArrayOutputStream();
    Stream.of(
            BackupFrame.of(Kind.WAITING),
            new BackupFrame(Kind.MANIFEST, Bytes.wrap(AdminJson.write(manifest))),
            new BackupFrame(Kind.DATA, Bytes.wrap(new byte[dataBytes])),
            BackupFrame.of(Kind.END_OF_FILE))
        .forEach(frame -> out.writeBytes(frame.encode().array()));
    return out.toByteArray();
  }

  private BackupInfo write(byte[] stream) {
    return new BackupWriter(directory.resolve("backup"), MIB, progress -> {}, () -> false)
        .write(() -> new ByteArrayInputStream(stream));
  }

  @Test
  @FullTier
  @DisplayName(
      "a stream that ends early or has a wrong byte fails the backup, which leaves no files")
  void brokenStream() {
    var whole = stream(20);
    for (var at = 0; at < whole.length; at++) {
      var damaged = whole.clone();
      damaged[at] ^= 1;
      for (var broken : List.of(Arrays.copyOf(whole, at), damaged)) {
        assertThatThrownBy(() -> write(broken)).hasMessageContaining("broke off");
        assertThat(directory).isEmptyDirectory();
      }
    }
    assertThat(write(whole))
        .isEqualTo(BackupDirectory.open(directory.resolve("backup")).verify(it -> {}));
  }

  @Test
  @FullTier
  @DisplayName("a backup is not faster than its rate")
  void rate() {
    var stream = stream(MIB / 2);
    var start = System.nanoTime();
    write(stream);

    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(400));
  }

  @Test
  @DisplayName("a restart voids the files so far, and a failure leaves none")
  void restart() {
    var whole = stream(20);
    var unfinished =
        Arrays.copyOf(whole, whole.length - BackupFrame.of(Kind.END_OF_FILE).encode().limit());
    var restart = BackupFrame.of(Kind.RESTART).encode().array();
    var failure = BackupFrame.failure("The read handle is lost.").encode().array();

    assertThatThrownBy(() -> write(concat(unfinished, restart, unfinished, failure)))
        .hasMessage("The read handle is lost.");
    assertThat(directory).isEmptyDirectory();
    assertThat(write(concat(unfinished, restart, stream(30))))
        .isEqualTo(BackupDirectory.open(directory.resolve("backup")).verify(it -> {}));
  }

  @Test
  @DisplayName("a backup fails if another has begun in its directory, and leaves that one alone")
  void sameDirectory() throws IOException {
    var manifest = directory.resolve(BackupManifest.FILE);
    Supplier<InputStream> overtaken =
        () -> {
          new DirectoryStore(directory).put(BackupManifest.FILE, new byte[] {1});
          return new ByteArrayInputStream(stream(20));
        };

    assertThatThrownBy(
            () -> new BackupWriter(directory, MIB, it -> {}, () -> false).write(overtaken))
        .hasMessageContaining("can't be written");
    assertThat(NewDirectory.entriesOf(directory)).containsExactly(manifest);
    assertThat(manifest).hasBinaryContent(new byte[] {1});
  }

  @Test
  @DisplayName("the last backup reaches another node as it is")
  void lastBackup() {
    var known = new BackupNode.Known(Optional.of(write(stream(20))));

    assertThat(TypedService.decode(RaftCbor.write(known), BackupNode.Known.class)).isEqualTo(known);
  }

  private static byte[] concat(byte[]... parts) {
    var out = new ByteArrayOutputStream();
    Stream.of(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }
}
