package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.replica.BatchPosition;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how the archiver handles requests, such as a request to catch up with the latest writes.
 * The requests arrive between the archiver's steps, which can be in the middle of an upload round.
 */
@FullTier
class ArchiverRequestsTest extends ArchiveFixture {
  ArchiverRequestsTest() {
    super(3);
    writeAndArchive();
  }

  private Archiver archiver() {
    return cluster.archiver().archiver;
  }

  private CompletableFuture<Void> markCatalog(int mark) {
    return archiver().update(catalog().generation(), it -> it.withBaseRequestedIn(mark));
  }

  /** Leaves an upload that the next round repeats with the same bytes. */
  private void failUpload() {
    during(
        "put",
        () -> {
          throw store.failure("", new IOException("away"));
        });
    cluster.archiver().rounds();
    assertThat(status().problem()).isPresent();
  }

  private int eventsIn(ArchiveCatalog catalog) {
    return eventsAt(new RestorePoint.AtOffset(catalog.end().offset()));
  }

  @Test
  @DisplayName("a round goes as far as the newest replica, since the others may lack a commit")
  void newestReplica() {
    var newest = new BatchPosition(1, 9, 0);
    var replicas = List.of(new BatchPosition(1, 8, 0), newest, new BatchPosition(1, 7, 0));

    assertThat(RunningCluster.newestOf(replicas)).isEqualTo(newest);
  }

  @Test
  @DisplayName("catching up does not end with a repeated upload, which lacks the newest writes")
  void catchUpAfterFailure() {
    failUpload();
    write();
    var caughtUp = archiver().catchUp();
    cluster.archiver().rounds();

    assertThat(eventsIn(caughtUp.getNow(null))).isEqualTo(2);
  }

  @Test
  @DisplayName("catching up takes as many segments as the writes need")
  void catchUpInParts() {
    for (var count = 0; count < 100; count++) {
      write();
    }
    var first = catalog().end().segment();
    var caughtUp = archiver().catchUp();
    cluster.archiver().rounds();

    assertThat(caughtUp.getNow(null).end().segment()).isGreaterThan(first + 1);
    assertThat(eventsIn(caughtUp.getNow(null))).isEqualTo(101);
  }

  @Test
  @DisplayName("a round that has begun before the request to catch up does not answer it")
  void catchUpDuringRound() {
    archiver().hurry();
    archiver().step(); // Asks the other nodes.
    archiver().step(); // Fetches the writes.
    write();
    var caughtUp = archiver().catchUp();
    cluster.archiver().rounds();

    assertThat(eventsIn(caughtUp.getNow(null))).isEqualTo(2);
  }

  @Test
  @DisplayName("catching up fails on a node that is not the archiver")
  void catchUpElsewhere() {
    var other = cluster.members.get(1);
    var caughtUp = other.archiver.catchUp();
    other.rounds();

    assertThat(caughtUp).isCompletedExceptionally();
  }

  @Test
  @DisplayName("a change counts as recorded only with a segment that has it")
  void changeAfterFailure() {
    failUpload();
    var seen = markCatalog(7).thenApply(recorded -> catalog().inventory().baseRequestedIn());
    cluster.archiver().rounds();

    assertThat(seen).isCompletedWithValue(7);
  }

  @Test
  @DisplayName("a change outlasts a round that fails")
  void changeBeforeFailure() {
    var recorded = markCatalog(7);
    failUpload();
    assertThat(recorded).isNotDone();
    cluster.archiver().rounds();

    assertThat(recorded).isCompleted();
    assertThat(catalog().inventory().baseRequestedIn()).isEqualTo(7);
  }

  @Test
  @DisplayName("a deposed archiver drops its changes, and its tasks no longer wait for them")
  void changeOfDeposed() {
    var former = cluster.archiver();
    var recorded = markCatalog(7);
    var pending = former.archiver.pendingChanges();
    cluster.members.get(1).lead(0, 0);
    former.rounds();
    cluster.catchUp();

    assertThat(recorded).isCompletedExceptionally();
    assertThat(pending).isDone();
    assertThat(catalog().inventory().baseRequestedIn()).isZero();
  }

  @Test
  @DisplayName("a base backup that is damaged on its way is deleted, and never listed")
  void baseIsReadBack() {
    archiver().requestBase();
    cluster.archiver().rounds();
    during(
        "readBackChunk",
        () -> {
          store.named("generation-2/").stream()
              .filter(name -> name.contains("events-") && store.objects.get(name).length > 0)
              .forEach(name -> store.objects.get(name)[0] ^= 1);
        });
    cluster.archiver().runBackgroundTasks();

    assertThat(status().problem().orElse("")).contains("does not match its checksum");
    assertThat(catalog().inventory().bases()).hasSize(1);
    assertThat(store.named("generation-2/")).noneMatch(name -> name.contains("events-"));
  }
}
