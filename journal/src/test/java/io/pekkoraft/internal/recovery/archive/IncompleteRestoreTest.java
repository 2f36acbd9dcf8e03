package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.recovery.backup.ModelBackup;
import io.pekkoraft.internal.recovery.standby.LocalRestore;
import io.pekkoraft.internal.recovery.standby.ReturnedData;
import io.pekkoraft.internal.recovery.standby.Standby;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.schema.EntityCopy;
import io.pekkoraft.internal.store.schema.ErasedEntity;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests that a restore fails if it can do only a part of its job, unless that part is excluded. */
@FullTier
class IncompleteRestoreTest extends StandbyFixture {
  private Instant before;

  @BeforeEach
  void writeEntity() {
    before = writeAndArchive();
  }

  private void record(boolean namesEntity, String... views) {
    cluster.pass(Duration.ofSeconds(5));
    cluster.run(new DeleteEntity(ID, events));
    var end = cluster.data().stream().mapToLong(WriterHandover::lastOffset).max().orElseThrow();
    var entity = Optional.of(ErasedEntity.of(cluster.run(new Inspect(ID)), end));
    cluster.catchUp();
    OperatorNotes.addErasure(archive, 0);
    new ErasureRecords(archive)
        .add(new ErasureRecord(entity.filter(it -> namesEntity), end, List.of(views)));
  }

  private LocalRestore begin(RestorePoint point) {
    nodes.add(new Node("restored-" + nodes.size(), "", 1));
    var node = nodes.getLast();
    return new LocalRestore(
        () -> new ArchiveTail(archive),
        point,
        shape.apply(RestoreTarget.of(List.of(node.path()))),
        new Standby.Environment(node.files, clock, Runnable::run, line -> {}, it -> {}));
  }

  /** Completes a restore, and returns whether it has the entity. */
  private boolean hasEntity(LocalRestore restore) {
    try {
      while (!restore.step().equals(BackgroundJob.Next.END)) {}
    } finally {
      restore.close();
    }
    return nodes
        .getLast()
        .read(it -> new EntityCopy(ID, 1 << 20).addFrom(it).exists())
        .contains(true);
  }

  @Test
  @DisplayName("a restore to before an erasure names the views that would get their rows back")
  void views() throws IOException {
    record(/* namesEntity= */ true, "balances");

    assertThatThrownBy(() -> begin(RestorePoint.at(before)))
        .hasMessageContainingAll("balances", "--even-if-erased", "Nothing was changed");
    assertThat(hasEntity(begin(RestorePoint.newest()))).isFalse();
    assertThat(returnedData()).isEmpty();
    shape = RestoreTarget::evenIfErased;
    assertThat(hasEntity(begin(RestorePoint.at(before)))).isFalse();
    assertThat(returnedData()).contains("balances");
  }

  private String returnedData() throws IOException {
    return ReturnedData.fileIn(nodes.getLast().path()).read().orElse("");
  }

  @Test
  @DisplayName("an erasure that completes too late to be repeated is noted for the new cluster")
  void duringLastStep() throws IOException {
    record(/* namesEntity= */ true);
    var records = new ErasureRecords(archive);
    var first = records.after(0).getFirst();
    var restore = begin(RestorePoint.at(before));
    var other = new ErasedEntity(ErasedEntity.hashOf("other"), first.offset(), 0);
    // The list on which the nodes agree is stored just before the databases are finished.
    store.hook =
        () -> {
          if (hasAgreed()) {
            store.hook = () -> {};
            records.add(new ErasureRecord(Optional.of(other), first.offset(), List.of()));
          }
        };

    assertThat(hasEntity(restore)).isFalse();
    assertThat(returnedData()).contains("repeat its newest ones (1)");
  }

  private boolean hasAgreed() {
    var shared = nodes.getLast().path().resolve("unfinished-restore/coordination/standby");
    var names = shared.toFile().list((_, name) -> name.startsWith("erasures-"));
    return names != null && names.length > 0;
  }

  @Test
  @DisplayName("each node of a restore rejects an erasure that named no entity")
  void withoutId() {
    record(/* namesEntity= */ false);
    end = Optional.of(RestorePoint.at(before));

    assertThatThrownBy(() -> start(1)).hasMessageContaining("named no entity");
    shape = RestoreTarget::evenIfErased;
    assertThat(hasEntity(begin(RestorePoint.at(before)))).isTrue();
  }

  @Test
  @DisplayName("a restore repeats an erasure that completes while it runs")
  void duringRestore() {
    var restore = begin(RestorePoint.at(before));
    restore.step();
    record(/* namesEntity= */ true);

    assertThat(hasEntity(restore)).isFalse();
  }

  @Test
  @DisplayName("a running restore repeats an erasure whose record its machine does not see yet")
  void duringRestoreOnNfs() {
    var restore = store.on("operator", () -> begin(RestorePoint.at(before)));
    store.on("operator", restore::step);
    record(/* namesEntity= */ true);

    assertThat(store.on("operator", () -> hasEntity(restore))).isFalse();
  }

  @Test
  @DisplayName("a read from the archive finds an erasure that its machine does not see yet")
  void readOnNfs() {
    Supplier<EntityCopy> read =
        () -> cluster.scratchRestore().entity(archive.planner(), ID, before, 1 << 20);
    writeSegment();
    var time = writeAndArchive();
    var planner = archive.planner();
    assertThat(store.on("operator", read).exists()).isTrue();
    assertThat(store.on("operator", () -> planner.mayHaveErasedSince(time))).isFalse();
    record(/* namesEntity= */ true);

    assertThatThrownBy(() -> store.on("operator", read)).hasMessageContaining("was erased");
    assertThat(store.on("operator", () -> planner.mayHaveErasedSince(time))).isTrue();
  }

  @Test
  @DisplayName("a restore needs write access only to a location that caches absent names")
  void readOnlyLocation() {
    record(/* namesEntity= */ true);
    store.upload =
        _ -> {
          throw store.failure("", new IOException("read-only"));
        };
    Supplier<Boolean> restore = () -> hasEntity(begin(RestorePoint.at(before)));

    assertThat(restore.get()).isFalse();
    assertThatThrownBy(() -> store.on("operator", restore))
        .hasMessageContainingAll("last minute", "write access", "--even-if-erased");
    shape = RestoreTarget::evenIfErased;
    assertThat(store.on("operator", restore)).isFalse();
  }

  @Test
  @DisplayName(
      "a record survives the loss of one copy, and a restore does not ignore a corrupt one")
  void damagedRecord() {
    record(/* namesEntity= */ true);
    store.objects.remove("erased/1");
    verify();
    assertThat(hasEntity(begin(RestorePoint.at(before)))).isFalse();

    store.objects.get("erased/1.copy")[20] ^= 1;

    assertThatThrownBy(() -> begin(RestorePoint.at(before))).hasMessageContaining("is damaged");
    assertThatThrownBy(this::verify).hasMessageContaining("erased/");
  }

  @Test
  @DisplayName("a restore names a machine group without a snapshot, unless that group is excluded")
  void missingMachineGroup() {
    var saved = ModelBackup.ofMachines(cluster.now(), List.of("locks"), List.of("seats"));
    new MachineSetUploader(archive).store(catalog(), saved, size -> {});

    assertThatThrownBy(() -> begin(RestorePoint.newest()))
        .hasMessageContaining("--without-group seats");
    shape = target -> target.withoutGroups(List.of("seats"));
    assertThat(begin(RestorePoint.newest()).result().missingMachineGroups())
        .containsExactly("seats");
  }
}
