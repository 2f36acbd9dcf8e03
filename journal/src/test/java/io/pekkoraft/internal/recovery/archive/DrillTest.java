package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.recovery.backup.ScratchArea;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class DrillTest extends ArchiveFixture {
  DrillTest() {
    super(3);
  }

  private Optional<String> shownFailure() {
    return status().lastDrill().orElseThrow().failure();
  }

  private List<BaseBackup> bases() {
    return catalog().inventory().bases();
  }

  /** From now on, base backups lack all events, although their checksums are right. */
  private void dropEventsFromBases() {
    cluster.pages =
        page -> {
          var rest = Mutations.builder();
          page.forEach(
              (key, value) -> {
                if (key[0] != 'e') {
                  rest.put(key, value);
                }
              },
              key -> {});
          return rest.build();
        };
  }

  @Test
  @DisplayName("no node runs a drill by itself, and all nodes show the result of the command's")
  void passes() {
    writeAndArchive();
    cluster.run(new DeleteEntity(ID, 1));
    cluster.run(new SaveState("S|1", TestEvents.state(1, 1, 70_000)));
    cluster.run(TestEvents.append("B|1", 1, 150));
    cluster.catchUp();
    assertThat(status().lastDrill()).isEmpty();

    assertThat(cluster.drill()).isEmpty();
    cluster.catchUp();

    assertThat(shownFailure()).isEmpty();
    assertThat(bases())
        .extracting(BaseBackup::drill)
        .containsExactly(BaseBackup.DrillResult.PASSED);
    assertThat(cluster.disk.allFiles()).as("the scratch directory").isEmpty();
    assertThat(cluster.members)
        .allMatch(it -> it.status().lastDrill().equals(status().lastDrill()));
  }

  @Test
  @DisplayName("a drill without scratch space says nothing about the archive, and is not recorded")
  void noSpace() {
    writeAndArchive();
    cluster.requireRoom =
        bytes -> {
          throw new IllegalStateException("no room");
        };

    assertThatThrownBy(cluster::drill).hasMessage("no room");
    cluster.catchUp();

    assertThat(status().lastDrill()).isEmpty();
  }

  @Test
  @DisplayName("a base that lacks an event fails, and one new base follows at once")
  void missingEvent() {
    dropEventsFromBases();
    writeAndArchive();
    cluster.pages = UnaryOperator.identity();

    assertThat(cluster.drill().orElse("")).contains("missing or malformed", "Event 1 of " + ID);
    cluster.catchUp();

    assertThat(shownFailure().orElse("")).contains("missing or malformed").doesNotContain(ID);
    assertThat(bases()).hasSize(2);

    cluster.members.get(1).lead(0, 0);
    cluster.catchUp();
    assertThat(bases()).as("after another archiver has read the report").hasSize(2);

    assertThat(cluster.drill()).isEmpty();
    cluster.catchUp();
    assertThat(shownFailure()).isEmpty();
  }

  @Test
  @DisplayName("an archive without a base backup fails the drill, and the cluster shows that")
  void noBase() {
    cluster.pages =
        page -> {
          throw store.failure("", new IOException("no base"));
        };
    write();
    cluster.work();

    assertThat(cluster.drill().orElse("")).contains("has no usable base backup");
    cluster.work();

    assertThat(shownFailure().orElse("")).contains("has no usable base backup");
    assertThat(catalog().inventory().baseRequestedIn()).isPositive();

    cluster.pages = UnaryOperator.identity();
    cluster.catchUp();
    assertThat(cluster.drill()).isEmpty();
  }

  @Test
  @DisplayName("an archive whose segments are all damaged gets the report of a failed drill")
  void noCatalog() {
    writeAndArchive();
    store.named("segment-").forEach(name -> store.objects.put(name, new byte[1]));

    assertThat(cluster.drill()).isPresent();

    assertThat(DrillReport.read(cluster.archive, 1).flatMap(DrillReport::failure)).isPresent();
  }

  @Test
  @DisplayName("an interrupted drill records no failure, since its own files may have been deleted")
  void interrupted() {
    dropEventsFromBases();
    writeAndArchive();
    var isInterrupted = new AtomicBoolean();
    var restore =
        new ScratchRestore(
            new ScratchArea(cluster.disk, Path.of("/scratch"), bytes -> {}),
            progress -> {
              if (isInterrupted.get()) {
                throw new CancellationException();
              }
            });
    InstantSource interruptAtEnd =
        () -> {
          isInterrupted.set(true);
          return cluster.now();
        };

    assertThatThrownBy(() -> restore.drill(cluster.archive, interruptAtEnd))
        .isInstanceOf(CancellationException.class);

    assertThat(DrillReport.last(cluster.archive)).isZero();
  }

  @Test
  @DisplayName("a drill is rejected if the user of the nodes could not read its result")
  void otherUser(@TempDir Path directory) throws IOException {
    var markers = Files.createDirectory(directory.resolve(Archive.MARKERS));
    var archive = Archive.at(directory.toString());
    ThrowingCallable drill = () -> cluster.scratchRestore().drill(archive, cluster::now);
    assertThatThrownBy(drill).hasMessageContaining("has no restorable instant");

    assumeTrue(System.getProperty("user.name").equals("root"), "Only root can change an owner.");
    Files.setAttribute(markers, "unix:uid", 10001);

    assertThatThrownBy(drill).hasMessageContaining("Run the command as that user");
    assertThat(directory.toFile().list()).containsExactly("claims");
  }

  @Test
  @DisplayName("an entity is read only from an archive that the node has confirmed as its own")
  void foreignArchive() {
    writeAndArchive();
    Function<Optional<Long>, RestorePlanner> withClusterId =
        id -> new ArchiveAddress("/archive", id).plannerOf(cluster.archive);
    long own = catalog().clusterId();

    assertThat(withClusterId.apply(Optional.of(own)).ranges()).isNotEmpty();
    assertThatThrownBy(() -> withClusterId.apply(Optional.of(own + 1)))
        .hasMessageContaining("belongs to another cluster");
    assertThatThrownBy(() -> withClusterId.apply(Optional.empty()))
        .hasMessageContaining("may belong to another cluster");
  }

  /** Returns an instant of the first base. Only the newest base is wrong. */
  private Instant failDrillOfSecondBase() {
    var first = writeAndArchive();
    dropEventsFromBases();
    cluster.runFor(Duration.ofMinutes(70));
    assertThat(cluster.drill()).isPresent();
    // No further base succeeds.
    cluster.pages =
        page -> {
          throw store.failure("", new IOException("no base"));
        };
    return first;
  }

  @Test
  @DisplayName("a base that has failed its drill lets no older one expire")
  void keepsOlderBase() {
    var first = failDrillOfSecondBase();

    cluster.runFor(Duration.ofMinutes(280));

    assertThat(eventsAt(first)).isOne();
  }

  @Test
  @DisplayName(
      "a restore passes over a base that has failed its drill, if an older one leads there")
  void prefersOlderBase() {
    failDrillOfSecondBase();

    cluster.work();

    assertThat(eventsAt(RestorePoint.newest())).isOne();
  }

  @Test
  @DisplayName("a failure is not hidden by later reports that arrive before the archiver reads it")
  void severalReports() {
    dropEventsFromBases();
    writeAndArchive();
    assertThat(cluster.drill()).isPresent();
    store.put(DrillReport.objectOf(2), new byte[] {'{'});
    new DrillReport(Optional.empty(), cluster.now(), Optional.empty(), Optional.empty())
        .appendTo(cluster.archive);

    cluster.restartAfter(Duration.ofMinutes(1));
    cluster.work();

    assertThat(bases().get(0).drill()).isEqualTo(BaseBackup.DrillResult.FAILED);
    assertThat(shownFailure()).isEmpty();
  }

  @Test
  @DisplayName(
      "a flipped bit in a segment fails the drill; the cluster warns, and takes a new base")
  void flippedSegment() {
    writeAndArchive();
    writeAndArchive();
    var bytes = store.objects.get(lastSegmentWithWrite());
    bytes[bytes.length - 9] ^= 1;

    assertThat(cluster.drill().orElse("")).contains("does not match its checksum");
    cluster.work();

    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(shownFailure()).isPresent();
    assertThat(status().warnings()).hasSize(1);
    assertThat(cluster.drill()).isEmpty();
  }
}
