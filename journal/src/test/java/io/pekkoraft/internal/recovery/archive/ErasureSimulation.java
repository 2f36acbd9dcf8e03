package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.recovery.export.Exporter;
import io.pekkoraft.internal.recovery.standby.LocalRestore;
import io.pekkoraft.internal.recovery.standby.Standby;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.EntityCopy;
import io.pekkoraft.internal.store.schema.ErasedEntity;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Writes, deletes and erases entities at random, reuses their ids, and then restores the archive to
 * random points. The rules are:
 *
 * <ol>
 *   <li>No restore, forced promotion or read from the archive returns data that an entity wrote
 *       before a recorded erasure. The files of a restore do not contain that data either.
 *   <li>All other data of the requested point is returned, including later writes under that id.
 *   <li>The replicas are identical, and the records of the erasures contain no id.
 * </ol>
 */
public final class ErasureSimulation extends StandbyFixture {
  private static final int STEPS = 60;
  private static final int RESTORES = 4;
  private static final List<String> IDS = List.of("C|ann", "C|bob", "C|cat", "C|dan");

  private final Random random;
  private final Map<String, List<String>> written = new HashMap<>();
  private final Set<String> erased = new TreeSet<>();
  private final List<Moment> history = new ArrayList<>();
  private int secrets;

  /** The secrets that readers could see after a step. */
  private record Moment(Instant time, long offset, Set<String> visible) {}

  private ErasureSimulation(long seed) {
    this.random = new Random(seed * 7919);
    IDS.forEach(id -> written.put(id, new ArrayList<>()));
  }

  public static void run(long seed) {
    try {
      runInDirectory(seed);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (AssertionError e) {
      throw new AssertionError("Seed " + seed + " failed: " + e.getMessage(), e);
    }
  }

  private static void runInDirectory(long seed) throws IOException {
    var simulation = new ErasureSimulation(seed);
    simulation.directory = Files.createTempDirectory("erasure-simulation");
    try {
      simulation.run();
    } catch (BackupException e) {
      throw new AssertionError(e.getMessage(), e);
    } finally {
      simulation.closeNodes();
      DataDirectory.deleteTree(simulation.directory);
    }
  }

  private void run() {
    firstBase();
    for (var step = 0; step < STEPS; step++) {
      act(IDS.get(random.nextInt(IDS.size())));
    }
    erase(IDS.getFirst(), /* laterWrites= */ 2);
    var duringErasure = history.get(history.size() - 2);
    cluster.catchUp();
    assertThat(cluster.drill()).isEmpty();
    for (var number = 0; number < RESTORES; number++) {
      var moment = number == 0 ? duringErasure : history.get(random.nextInt(history.size()));
      restore("r" + number, moment);
      IDS.forEach(id -> readFromArchive(id, moment));
    }
    promoteBeforeDeletionIsArchived();
    for (var name : store.named("erased/")) {
      assertThat(new String(store.objects.get(name), ISO_8859_1)).doesNotContain(IDS);
    }
  }

  private void act(String id) {
    var entity = cluster.run(new Inspect(id));
    switch (random.nextInt(12)) {
      case 0, 1 -> erase(id, random.nextInt(3));
      case 2 -> cluster.run(new DeleteEvents(id, entity.highest()));
      case 3 -> delete(id, /* keepsState= */ true);
      case 4 -> {
        delete(id, /* keepsState= */ false);
        sweep(id);
        var deleted = cluster.run(new Inspect(id));
        cluster.run(
            new ResetNumbers(
                id, deleted.highest(), deleted.summary().revision(), deleted.repairedAt()));
      }
      case 5 -> cluster.runFor(Duration.ofMinutes(random.nextInt(4) == 0 ? 200 : 1));
      default -> writeSecret(id);
    }
    noteMoment();
  }

  private void noteMoment() {
    cluster.commitAll();
    cluster.pass(Duration.ofMillis(5));
    history.add(new Moment(cluster.now(), newestOffset(), visibleIn(cluster.data())));
    cluster.step(ModelCluster.SETTINGS.interval());
  }

  private long newestOffset() {
    return cluster.data().stream().mapToLong(WriterHandover::lastOffset).max().orElseThrow();
  }

  private void writeSecret(String id) {
    var secret = "secret " + ++secrets + ".";
    var padding = " ".repeat(random.nextInt(8) == 0 ? 70_000 : 0);
    var payload = new Payload(33, "M", Bytes.wrap((secret + padding).getBytes(ISO_8859_1)));
    var entity = cluster.run(new Inspect(id));
    var kind = random.nextInt(4);
    written.get(id).add(secret);
    if (kind == 0) {
      var revision = entity.summary().revision() + 1;
      cluster.run(
          new SaveState(id, new StateRecord(revision, 0, secrets, Optional.of(payload), "")));
    } else if (kind == 1 && entity.highest() > entity.erasedAt()) {
      cluster.run(new SaveSnapshot(id, new SnapshotRecord(entity.highest(), 0, payload)));
    } else {
      var event = TestEvents.event(entity.highest() + 1, "w", 1).withPayload(payload);
      cluster.run(new Append(id, entity.highest(), List.of(event.withTimestamp(0))));
    }
  }

  /** Deletes like Pekko's cleanup if {@code keepsState}, and otherwise like {@code ctl erase}. */
  private void delete(String id, boolean keepsState) {
    var entity = cluster.run(new Inspect(id));
    cluster.run(
        new DeleteEntity(
            id, entity.highest(), Optional.empty(), keepsState, entity.repairedAt(), !keepsState));
  }

  private void sweep(String id) {
    while (!cluster.run(new Sweep(id, Optional.of(DeletionHolds.EXPIRED))).isComplete()) {}
  }

  private void erase(String id, int laterWrites) {
    delete(id, /* keepsState= */ false);
    erased.addAll(written.get(id));
    // The application may use the id again while the erasure waits.
    for (var count = laterWrites; count > 0; count--) {
      noteMoment();
      writeSecret(id);
      noteMoment();
    }
    sweep(id);
    var end = newestOffset();
    var entity = ErasedEntity.of(cluster.run(new Inspect(id)), end);
    OperatorNotes.addErasure(archive, 0);
    new ErasureRecords(archive).add(new ErasureRecord(Optional.of(entity), end, List.of()));
  }

  // Rules.

  private static Set<String> visibleIn(List<? extends ReadHandle> groups) {
    var visible = new TreeSet<String>();
    for (var group : groups) {
      IDS.forEach(
          id -> visible.addAll(secretsOf(new EntityCopy(id, Long.MAX_VALUE).addFrom(group))));
    }
    return visible;
  }

  private static List<String> secretsOf(EntityCopy entity) {
    if (!entity.exists()) {
      return List.of();
    }
    var content = entity.undelete(0);
    return Stream.of(
            content.history().events().stream().map(EventRecord::payload),
            content.snapshot().map(SnapshotRecord::payload).stream(),
            content.state().flatMap(StateRecord::payload).stream())
        .flatMap(payloads -> payloads)
        .map(payload -> new String(payload.bytes().toArray(), ISO_8859_1).strip())
        .toList();
  }

  private List<String> expectedAt(Moment moment) {
    return moment.visible().stream().filter(secret -> !erased.contains(secret)).toList();
  }

  private void requireContent(Node node, Moment moment) {
    var found = node.read(handle -> visibleIn(List.of(handle)));
    assertThat(found.stream().flatMap(Set::stream).sorted())
        .as("the secrets as of %s", moment.time())
        .containsExactlyElementsOf(expectedAt(moment));
    node.read(handle -> {
      Exporter.readAll(handle, share -> {});
      return true;
    });
  }

  private boolean isRestorable(Moment moment) {
    return archive.planner().ranges().stream().anyMatch(range -> range.contains(moment.time()));
  }

  private void restore(String name, Moment moment) {
    if (!isRestorable(moment)) {
      return; // The moment has expired.
    }
    var first = new Node(name + "a", "", 2);
    var second = new Node(name + "b", "", 2);
    second.files = first.files;
    var target =
        RestoreTarget.of(List.of(first.path(), second.path())).withGroups(1 + random.nextInt(4));
    var hasOffset = archive.planner().newestOf(it -> it.hasOffset(moment.offset())).isPresent();
    var point =
        hasOffset && random.nextBoolean()
            ? RestorePoint.atOffset(moment.offset())
            : RestorePoint.at(moment.time());
    var environment =
        new Standby.Environment(first.files, clock, Runnable::run, line -> {}, it -> {});
    var restore = new LocalRestore(() -> new ArchiveTail(archive), point, target, environment);
    try {
      while (!restore.step().equals(BackgroundJob.Next.END)) {}
    } finally {
      restore.close();
    }
    requireContent(first, moment);
    assertThat(second.read(ModelCluster::content)).isEqualTo(first.read(ModelCluster::content));
    first
        .files
        .allFiles()
        .forEach((file, bytes) -> {
          var text = new String(bytes, ISO_8859_1);
          assertThat(erased.stream().filter(text::contains))
              .as("the erased data in %s", file)
              .isEmpty();
        });
  }

  private void readFromArchive(String id, Moment moment) {
    var expected = expectedAt(moment).stream().filter(written.get(id)::contains).toList();
    try {
      var entity = cluster.scratchRestore().entity(archive.planner(), id, moment.time(), 1 << 30);
      assertThat(secretsOf(entity)).containsExactlyInAnyOrderElementsOf(expected);
    } catch (BackupException refusal) {
      assertThat(isRestorable(moment) ? expected : List.of()).as(refusal.getMessage()).isEmpty();
    }
  }

  private void promoteBeforeDeletionIsArchived() {
    var id = IDS.get(random.nextInt(IDS.size()));
    writeSecret(id);
    noteMoment();
    cluster.catchUp();
    var node = start(1);
    erase(id, /* laterWrites= */ 0);
    promote(/* isForced= */ true);
    requireContent(node, history.getLast());
  }
}
