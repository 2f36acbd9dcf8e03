package io.pekkoraft.internal.recovery.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.recovery.archive.MemoryStore;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.internal.store.schema.OfflineRegrouping;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.testkit.SimulatedFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how {@link GroupRewrite} rewrites a backup of three event groups, and the changes that
 * follow the backup, into the groups of a new cluster. {@code RegroupingTest} verifies that the
 * keys which this test expects are correct.
 */
class GroupRewriteTest {
  private static final int OLD_COUNT = 3;
  private static final List<Path> NODES = List.of(Path.of("/n1"), Path.of("/n2"));
  private static final Path SCRATCH = Path.of("/scratch");
  private static final List<String> IDS =
      IntStream.range(0, 30).mapToObj(number -> "A|" + number * 7919).toList();

  private final SimulatedFiles files = new SimulatedFiles();
  private final List<InMemoryEventGroup> old = groups(OLD_COUNT);
  private BackupDirectory backup;

  /** For each old group, its changes since the backup. */
  private List<Mutations> later;

  private StagedGroups staged;
  private GroupRewrite rewrite;

  @BeforeEach
  void backUp() {
    IDS.forEach(id -> execute(TestEvents.append(id, 1, 2)));
    old.forEach(group -> group.write(WriterHandover.raiseCeiling(7))); // No later change has it.
    var before = old.stream().map(GroupRewriteTest::content).toList();
    var store = new MemoryStore();
    var upload = new BackupUpload(store, "");
    var groups =
        before.stream()
            .map(
                keys -> new ModelBackup.Group(new BatchPosition(1, 1, 1), changes(Map.of(), keys)));
    upload.putAll(new ModelBackup(Instant.EPOCH, groups.toList()), size -> {});
    upload.finish();
    backup = new BackupDirectory(store, "");

    IDS.subList(0, 10).forEach(id -> execute(new DeleteEntity(id, 2)));
    IDS.subList(10, 20).forEach(id -> execute(TestEvents.append(id, 3, 3)));
    later =
        IntStream.range(0, OLD_COUNT)
            .mapToObj(group -> changes(before.get(group), content(old.get(group))))
            .toList();
  }

  private static List<InMemoryEventGroup> groups(int count) {
    return Stream.generate(() -> new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1))
        .limit(count)
        .toList();
  }

  private void execute(EventRequest<?> request) {
    old.get(Slices.groupOfSlice(request.slice(), OLD_COUNT)).execute(request);
  }

  private static Map<Bytes, Bytes> content(ReadHandle handle) {
    var content = new HashMap<Bytes, Bytes>();
    handle.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> content.put(Bytes.wrap(key), Bytes.wrap(value)) == null);
    return content;
  }

  private static Mutations changes(Map<Bytes, Bytes> before, Map<Bytes, Bytes> after) {
    var changes = Mutations.builder();
    before.keySet().stream()
        .filter(key -> !after.containsKey(key))
        .forEach(key -> changes.delete(key.toArray()));
    after.forEach((key, value) -> {
      if (!value.equals(before.get(key))) {
        changes.put(key.toArray(), value.toArray());
      }
    });
    return changes.build();
  }

  /** Opens the databases of some of the new groups, as a new process does. */
  private void open(int count, List<Integer> groups) {
    var directories = new HashMap<Integer, List<Path>>();
    groups.forEach(group -> directories.put(group, NODES));
    staged = new StagedGroups(files, directories);
    rewrite = new GroupRewrite(staged, files, OLD_COUNT, count, SCRATCH);
  }

  private void assertHasAllKeys(int count, List<Integer> groups) {
    var expected = groups(count);
    OfflineRegrouping.copy(old, expected);
    for (var group : groups) {
      assertThat(staged.replicasOf(group))
          .map(store -> store.read(GroupRewriteTest::content))
          .containsExactly(content(expected.get(group)), content(expected.get(group)));
    }
    assertThat(files.allFiles().keySet()).noneMatch(file -> file.startsWith(SCRATCH));
  }

  @ParameterizedTest(name = "group {1} of {0}")
  @CsvSource({"1, 0, 3", "2, 1, 2", "7, 0, 1", "7, 2, 2"})
  @DisplayName("a node reads only the old groups that its own needs, and gets exactly its keys")
  void subset(int count, int group, int needed) {
    open(count, List.of(group));
    var read = new AtomicLong();

    IntStream.range(0, OLD_COUNT).forEach(source -> rewrite.fill(backup, source, read::addAndGet));
    IntStream.range(0, OLD_COUNT).forEach(source -> rewrite.write(source, later.get(source)));
    rewrite.finish();

    assertHasAllKeys(count, List.of(group));
    var sources = IntStream.range(0, OLD_COUNT).filter(rewrite::needs).toArray();
    assertThat(sources).hasSize(needed);
    assertThat(read).hasValue(IntStream.of(sources).mapToLong(backup::bytesOfGroup).sum());
  }

  @Test
  @DisplayName("each step survives a power cut, and may be interrupted or repeated, also the end")
  void resumes() {
    var groups = List.of(0, 1);
    Runnable losePower =
        () -> {
          files.losePower();
          open(2, groups);
        };
    open(2, groups);

    for (var source : List.of(0, 1, 2)) {
      assertThatThrownBy(() -> rewrite.fill(backup, source, GroupRewriteTest::cancelAtFirstPage))
          .isInstanceOf(CancellationException.class);
      losePower.run();
      rewrite.fill(backup, source, size -> {});
      losePower.run();
    }
    for (var sources : List.of(List.of(0, 1, 2), List.of(2))) {
      sources.forEach(source -> rewrite.write(source, later.get(source)));
      rewrite.finish();
      staged.flush();
      losePower.run();
    }

    assertHasAllKeys(2, groups);
  }

  private static void cancelAtFirstPage(long size) {
    if (size > 0) {
      throw new CancellationException();
    }
  }
}
