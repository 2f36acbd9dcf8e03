package io.pekkoraft.internal.recovery.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.recovery.archive.MemoryStore;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.testkit.SimulatedFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link StagedGroups} restores the databases of an event group from a backup, and how it
 * detects a corrupt backup. The backup's checkpoint contains the keys a and b, and the batches
 * after the checkpoint add z and delete a.
 */
class StagedGroupsTest {

  private static final List<Path> NODES = List.of(Path.of("/n1"), Path.of("/n2"));
  private static final BatchPosition CHECKPOINT = new BatchPosition(7, 890, 1);
  private static final Mutations KEYS =
      Mutations.builder().put(key('a'), key('a')).put(key('b'), key('b')).build();
  private static final List<Mutations> LATER =
      List.of(
          Mutations.builder().put(key('z'), key('z')).build(),
          Mutations.builder().delete(key('a')).build());
  private static final ModelBackup.Group SOUND =
      new ModelBackup.Group(CHECKPOINT, KEYS, LATER, CHECKPOINT.after(LATER));

  private final MemoryStore store = new MemoryStore();
  private final SimulatedFiles files = new SimulatedFiles();
  private StagedGroups staged = reopened();

  private static byte[] key(char name) {
    return new byte[] {(byte) name};
  }

  private StagedGroups reopened() {
    return new StagedGroups(files, Map.of(0, NODES));
  }

  private void losePower() {
    files.losePower();
    staged = reopened();
    for (var node : NODES) {
      try (var one = new StagedGroups(files, Map.of(0, List.of(node)))) {
        if (one.has(0)) {
          assertThatCode(() -> one.replicasOf(0)).as("a power cut").doesNotThrowAnyException();
        }
      }
    }
  }

  private BackupDirectory backupOf(List<ModelBackup.Group> groups) {
    var upload = new BackupUpload(store, "");
    upload.putAll(new ModelBackup(Instant.now(), groups), size -> {});
    upload.finish();
    return open();
  }

  private BackupDirectory open() {
    return new BackupDirectory(store, "");
  }

  private void fill() {
    staged.fill(backupOf(List.of(SOUND)), 0, size -> {});
  }

  private String keysOn(Path node) {
    staged.close();
    var keys = new StringBuilder();
    try (var one = new StagedGroups(files, Map.of(0, List.of(node)))) {
      one.readPages(0, page -> page.forEach((key, value) -> keys.append((char) key[0]), key -> {}));
    }
    return keys.toString();
  }

  private void assertNoDatabase() {
    assertThat(NODES).noneMatch(node -> files.listDirectories(node).contains("events-0"));
  }

  private static void assertDamaged(String what, ThrowingCallable read) {
    assertThatThrownBy(read, what)
        .isInstanceOfSatisfying(
            BackupException.class,
            e -> assertThat(e.reason()).isEqualTo(BackupException.Reason.DAMAGED));
  }

  @Test
  @DisplayName("each replica gets the checkpoint and the later batches, durably")
  void fills() {
    var backup = backupOf(List.of(SOUND));
    var read = new AtomicLong();
    staged.fill(backup, 0, read::addAndGet);
    losePower();

    assertThat(NODES).map(this::keysOn).containsExactly("bz", "bz");
    assertThat(read).hasValue(backup.info().bytes());
  }

  @Test
  @DisplayName("a checkpoint from before the first batch, which has no group id, is restored")
  void emptyCheckpoint() {
    var empty = new BatchPosition(GroupId.NONE.value(), 0, 0);
    var end = new BatchPosition(7, 0, 0).after(LATER);
    staged.fill(
        backupOf(List.of(new ModelBackup.Group(empty, Mutations.NONE, LATER, end))), 0, size -> {});

    assertThat(keysOn(NODES.get(0))).isEqualTo("z");
  }

  @Test
  @DisplayName("a flipped bit in any file of a backup is noticed before a database gets its name")
  void flippedBit() {
    backupOf(List.of(SOUND));
    for (var name : store.named("events-0/")) {
      var bytes = store.objects.get(name);
      for (var at : List.of(0, bytes.length / 2, bytes.length - 1)) {
        bytes[at] ^= 0x40;
        assertDamaged(name, () -> open().verify(progress -> {}));
        assertDamaged(name, () -> staged.fill(open(), 0, size -> {}));
        assertNoDatabase();
        bytes[at] ^= 0x40;
      }
    }
  }

  @Test
  @DisplayName("a table that is cut short or missing is noticed without a read, among many files")
  void sizes() {
    backupOf(Collections.nCopies(20, SOUND));
    var table = store.named(".sst").get(0);

    store.objects.put(table, Arrays.copyOf(store.objects.get(table), 1));
    assertDamaged("short", this::open);
    store.objects.remove(table);
    assertDamaged("missing", this::open);
  }

  @Test
  @DisplayName("batches that do not lead from the checkpoint to the backup's instant are refused")
  void otherBatches() {
    var lacking = new ModelBackup.Group(CHECKPOINT, KEYS, LATER.subList(1, 2), SOUND.end());

    assertThatThrownBy(() -> staged.fill(backupOf(List.of(lacking)), 0, size -> {}))
        .isInstanceOf(StorageEngine.Damaged.class);
    assertNoDatabase();
  }

  @Test
  @DisplayName("an interrupted fill leaves nothing that takes writes, and can be repeated")
  void interrupted() {
    var backup = backupOf(List.of(SOUND));
    var steps = new ArrayList<Long>();
    staged.fill(backup, 0, steps::add);
    for (var step = 0; step < steps.size(); step++) {
      var left = new AtomicLong(step);
      assertThatThrownBy(
              () -> staged.fill(backup, 0, size -> assertThat(left.getAndDecrement()).isPositive()))
          .isInstanceOf(AssertionError.class);
      losePower();

      assertThat(staged.has(0)).isFalse();
      assertThatThrownBy(() -> staged.write(0, KEYS)).hasMessageContaining("is missing");
    }
    staged.fill(backup, 0, size -> {});
    assertThat(keysOn(NODES.get(1))).isEqualTo("bz");
  }

  @Test
  @DisplayName("reading the pages of a backup leaves no file, also after a failure")
  void pages() {
    var backup = backupOf(List.of(SOUND));
    var scratch = Path.of("/scratch");

    assertThatThrownBy(() ->
            StagedGroups.readPages(
                backup, 0, files, scratch, page -> assertThat(page).isNull(), size -> {}))
        .isInstanceOf(AssertionError.class);
    assertThat(files.list(scratch)).isEmpty();
  }

  @Test
  @DisplayName("a replica gets a new id, keeps its erasure mark, and is adopted only once")
  void adopts() {
    fill();
    var id = GroupId.of(9);
    var node = NODES.get(0);
    for (var run = 0; run < 2; run++) {
      staged.raiseCeiling(0, 1000 + run, 0);
      staged.adopt(0, node, Path.of("/data"), PeerId.of("p1"), id);
      losePower();
    }

    var replica = Path.of("/data", StorageEngine.DIRECTORY, "events-0.p1");
    assertThat(files.listDirectories(replica)).hasSize(1);
    try (var adopted =
        new NewStore(files, replica.resolve(files.listDirectories(replica).get(0)))) {
      assertThat(adopted.stored().position()).isEqualTo(BatchPosition.of(9, NewStore.fenceOf(id)));
      assertThat(adopted.stored().erasureMark()).isPresent();
      assertThat(adopted.read(WriterHandover::read).ceiling()).isEqualTo(1000);
    }
  }
}
