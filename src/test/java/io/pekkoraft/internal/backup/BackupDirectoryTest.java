package io.pekkoraft.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.objectstore.DirectoryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupDirectoryTest {
  private static final String FILE = "events-0/pages.sst";
  private static final List<Mutations> PAGES = List.of(page(2));

  @TempDir Path directory;

  private static Mutations page(int key) {
    return Mutations.builder().put(new byte[] {(byte) key}, new byte[60]).build();
  }

  private BackupDirectory write() {
    var upload = new BackupUpload(new DirectoryStore(directory), "");
    upload.putAll(
        new ModelBackup(Instant.EPOCH, List.of(new BatchPosition(1, 1, 1)), PAGES), size -> {});
    upload.finish();
    return BackupDirectory.open(directory);
  }

  @Test
  @DisplayName("pages are compressed, and progress counts stored bytes")
  void compressed() {
    var backup = write();
    var pages = new ArrayList<Mutations>();
    var read = new AtomicLong();

    backup.readPages(0, pages::add, read::addAndGet);

    assertThat(pages).isEqualTo(PAGES);
    assertThat(read).hasValue(backup.info().bytes());
    assertThat(read).hasValueLessThan(2 * PAGES.get(0).size());
  }

  @Test
  @DisplayName("a reader that does not verify first sees any wrong byte as damage")
  void damage() throws IOException {
    var backup = write();
    var sound = Files.readAllBytes(directory.resolve(FILE));
    for (var at = 0; at < sound.length; at++) {
      var bytes = sound.clone();
      bytes[at] ^= 1;
      Files.write(directory.resolve(FILE), bytes);
      var pages = new ArrayList<Mutations>();

      assertThatThrownBy(() -> backup.readPages(0, pages::add, size -> {}))
          .isInstanceOfSatisfying(
              BackupException.class,
              e -> assertThat(e.reason()).isEqualTo(BackupException.Reason.DAMAGED));
      assertThat(pages).as("what a table would refuse").doesNotHaveDuplicates();
    }
  }
}
