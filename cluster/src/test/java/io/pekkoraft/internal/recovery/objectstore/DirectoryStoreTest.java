package io.pekkoraft.internal.recovery.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Programs;
import io.pekkoraft.admin.backup.BackupException;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest {
  @TempDir Path directory;

  @Test
  @DisplayName("a directory honors conditional writes, and the check leaves nothing behind")
  void conditionalWrites() {
    var store = new DirectoryStore(directory, CallTimeout.forFiles(ObjectStore.REQUEST_TIMEOUT));

    assertThat(store.honorsConditionalWrites("standby/")).isTrue();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("only the known local file systems are trusted to show another machine's objects")
  void sharedFileSystems() throws IOException {
    assertThat(List.of("ext4", "xfs", "apfs", "NTFS")).allMatch(DirectoryStore::isLocal);
    assertThat(List.of("nfs", "nfs4", "cifs", "ceph", "fuse.zfs", "cxfs", "9p", ""))
        .noneMatch(DirectoryStore::isLocal);

    try (var unknown =
        FileSystems.newFileSystem(directory.resolve("a.zip"), Map.of("create", "true"))) {
      assertThat(new DirectoryStore(unknown.getPath("/")).cachesAbsentNames()).isTrue();
    }
    assertThatThrownBy(new DirectoryStore(directory.resolve("unmounted"))::cachesAbsentNames)
        .isInstanceOf(BackupException.class);
  }

  @Test
  @DisplayName("a listing has all files of a large folder, and those of its subfolders")
  void largeListing() throws IOException {
    Files.createDirectories(directory.resolve("a/b"));
    Files.write(directory.resolve("a/b/last"), new byte[3]);
    for (var number = 0; number < 1500; number++) {
      Files.createFile(directory.resolve("a/" + number));
    }

    assertThat(
            new DirectoryStore(directory, CallTimeout.forFiles(ObjectStore.REQUEST_TIMEOUT))
                .list("a/"))
        .hasSize(1501)
        .containsEntry("a/b/last", 3L);
  }

  /** Like a call to a lost NFS server, opening a named pipe blocks, and ignores interrupts. */
  @Test
  @DisplayName("a call that the file system does not answer fails at its timeout")
  void hangingCall() throws Exception {
    var pipe = directory.resolve("promoted");
    var mkfifo = Programs.require("coreutils", "mkfifo").toString();
    assertThat(new ProcessBuilder(mkfifo, pipe.toString()).start().waitFor()).isZero();
    var store = new DirectoryStore(directory, CallTimeout.forFiles(Duration.ofMillis(50)));

    assertThatThrownBy(() -> store.get("promoted"))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining("no reply within");

    new RandomAccessFile(pipe.toFile(), "rw").close(); // Releases the abandoned thread.
  }

  @Test
  @DisplayName("a download that stalls fails at its timeout, and abandoned calls are limited")
  void stalledDownloads() {
    var outage = new Semaphore(0);
    var stalled =
        new InputStream() {
          @Override
          public int read() {
            outage.acquireUninterruptibly();
            return -1;
          }

          @Override
          public int read(byte[] target, int offset, int size) {
            return read();
          }
        };
    var download = CallTimeout.forFiles(Duration.ofMillis(5)).limit(stalled);
    try {
      // A call that times out before its thread has started does not keep that thread.
      while (outage.getQueueLength() < CallTimeout.MAX_THREADS) {
        assertThatThrownBy(download::read).isInstanceOf(IOException.class);
      }

      assertThatThrownBy(download::read).hasMessageContaining("still waiting for a reply");
    } finally {
      outage.release(CallTimeout.MAX_THREADS);
    }
  }
}
