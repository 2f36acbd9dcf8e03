package io.pekkoraft.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.CompressedPage;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.objectstore.DirectoryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BackupDirectoryTest {
  private static final String FILE = BackupManifest.eventGroupFile(0);
  private static final List<Mutations> PAGES = List.of(page(2), page(3));

  @TempDir Path directory;

  private static Mutations page(int key) {
    return Mutations.builder().put(new byte[] {(byte) key}, new byte[60]).build();
  }

  private BackupDirectory write(int format) {
    var manifest = new BackupManifest(format, "", Instant.EPOCH.toString(), 1, 1, false, List.of());
    var files =
        Map.of(
            BackupManifest.FILE,
            List.of(Bytes.wrap(AdminJson.write(manifest))).iterator(),
            FILE,
            PAGES.stream().map(CompressedPage::of).map(manifest::encodePage).iterator());
    BackupDirectory.write(new DirectoryStore(directory), "", files, size -> {});
    return BackupDirectory.open(directory);
  }

  @ParameterizedTest
  @CsvSource({"6,false", "7,true"})
  @DisplayName("pages are compressed from format version 7 on, and progress counts stored bytes")
  void formats(int format, boolean isCompressed) {
    var backup = write(format);
    var pages = new ArrayList<Mutations>();
    var read = new AtomicLong();

    backup.readPages(0, pages::add, read::addAndGet);

    assertThat(pages).isEqualTo(PAGES);
    assertThat(read).hasValue(backup.info().bytes());
    assertThat(read.get() < 2 * PAGES.get(0).size()).isEqualTo(isCompressed);
  }

  @ParameterizedTest
  @ValueSource(ints = {6, 7})
  @DisplayName("a reader that does not verify first sees any wrong byte as damage")
  void damage(int format) throws IOException {
    var backup = write(format);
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
