package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.cluster.placement.node.PlacementFiles;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.recovery.standby.Promotion;
import io.pekkoraft.internal.recovery.standby.Standby;
import io.pekkoraft.internal.recovery.standby.StandbyCoordination;
import io.pekkoraft.internal.recovery.standby.StandbyStatus;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.testkit.SimulatedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * The base class for tests of a standby, which is a copy of a cluster's data that follows the
 * cluster's archive. It provides standby nodes that follow the archive of a {@link ModelCluster},
 * on one thread and in virtual time. The databases of these nodes are on simulated disks.
 */
abstract class StandbyFixture extends ArchiveFixture {
  static final Duration MINUTE = Duration.ofSeconds(61);

  @TempDir Path directory;
  final List<Node> nodes = new ArrayList<>();
  Optional<Duration> eraseWithin = Optional.empty();
  UnaryOperator<RestoreTarget> shape = target -> target;
  Optional<RestorePoint> end = Optional.empty();
  Archive archive = cluster.archive;
  Optional<ObjectStore> coordinationStore = Optional.empty();
  private int entities;

  final SystemClock clock =
      new SystemClock() {
        @Override
        public long nanoTime() {
          return 1000 * wallMicros();
        }

        @Override
        public long wallMicros() {
          return EpochMicros.of(cluster.now());
        }
      };

  StandbyFixture() {
    super(1);
  }

  final class Node {
    final String name;
    final String zone;
    final int count;
    final List<String> lines = new ArrayList<>();
    SimulatedFiles files = new SimulatedFiles();
    boolean hasEnded;
    private @Nullable Standby process;

    Node(String name, String zone, int count) {
      this.name = name;
      this.zone = zone;
      this.count = count;
    }

    Path path() {
      return directory.resolve(name);
    }

    void start() {
      var target = shape.apply(RestoreTarget.of(List.of(path())));
      var options =
          new Standby.Options(
              path(), name, zone, count, target, end, eraseWithin, Optional.empty());
      var environment = new Standby.Environment(files, clock, Runnable::run, lines::add, it -> {});
      process = new Standby(archive, coordination(), options, environment);
      hasEnded = false;
    }

    /** Returns whether the next step is due at once. */
    boolean step() {
      var next = process == null ? BackgroundJob.Next.IDLE : process.step();
      if (next.equals(BackgroundJob.Next.END)) {
        hasEnded = true;
        close();
      }
      return next.equals(BackgroundJob.Next.NOW);
    }

    void work() {
      for (var steps = 0; step(); steps++) {
        assertThat(steps).as("steps without a pause").isLessThan(5000);
      }
    }

    void stop() {
      process.flush();
      close();
    }

    void close() {
      if (process != null) {
        process.close();
        process = null;
      }
    }

    void losePower() {
      files.losePower();
      close();
    }

    void loseDisk() throws IOException {
      close();
      files = new SimulatedFiles();
      DataDirectory.deleteTree(path());
    }

    /** How often it has begun to load a base backup. */
    long loads() {
      return lines.stream().filter(line -> line.startsWith("Loading")).count();
    }

    /** The databases of the finished directory. Only its real files have left the result. */
    List<Path> replicas() {
      var state = path().resolve("unfinished-restore/result/state");
      return files.listDirectories(state).stream()
          .map(state::resolve)
          .map(replica -> replica.resolve(files.listDirectories(replica).get(0)))
          .toList();
    }

    <T> List<T> read(Function<ReadHandle, T> reader) {
      var results = new ArrayList<T>();
      for (var replica : replicas()) {
        try (var database = new NewStore(files, replica)) {
          results.add(database.read(reader));
        }
      }
      return results;
    }

    void assertHas(List<Mutations> content) {
      assertThat(hasEnded).as("%s", lines).isTrue();
      assertThat(read(ModelCluster::content)).isEqualTo(content);
    }

    void assertJoinsWithoutData() {
      assertThat(hasEnded).as("%s", lines).isTrue();
      assertThat(replicas()).isEmpty();
      assertThat(path().toFile().list())
          .filteredOn(name -> !name.equals("promoted-by") && !name.equals("restored-with"))
          .containsExactlyInAnyOrder("format", "placement", "restored-from");
      var placement = PlacementFiles.in(path().resolve("placement").toString());
      assertThat(placement.saved().orElseThrow().table().dataDirNumberOf(placement.id())).isEmpty();
    }
  }

  @BeforeEach
  void firstBase() {
    writeToAllGroups();
    cluster.catchUp();
    OperatorNotes.ofErasures(archive).addIfNone();
  }

  @AfterEach
  void closeNodes() {
    nodes.forEach(Node::close);
  }

  StandbyCoordination coordination() {
    return new StandbyCoordination(
        coordinationStore.orElse(new DirectoryStore(directory.resolve("coordination"))));
  }

  /** Starts n1, n2 and so on, in the zones a, b, c, a and so on, and lets them catch up. */
  Node start(int count) {
    for (var index = 0; index < count; index++) {
      nodes.add(new Node("n" + (index + 1), "" + "abc".charAt(index % 3), count));
      nodes.get(index).start();
    }
    work();
    work();
    return nodes.get(0);
  }

  void work() {
    nodes.forEach(Node::work);
  }

  /** Lets so much time pass that each node tries again, flushes and reports. */
  void workAfterMinute() {
    cluster.step(MINUTE);
    work();
    cluster.pass(Duration.ofSeconds(10));
    work();
  }

  void writeToAllGroups() {
    for (var count = 0; count < 12; count++) {
      cluster.run(ModelCluster.append("B|" + 7919 * ++entities, 1, 2));
    }
  }

  /** Returns the content of the groups, which the archive then has. */
  List<Mutations> writeSegment() {
    writeToAllGroups();
    cluster.step(ModelCluster.SETTINGS.interval());
    return content();
  }

  List<Mutations> content() {
    return cluster.data().stream().map(ModelCluster::content).toList();
  }

  ArchivedStops stops() {
    return new ArchivedStops(cluster.archive);
  }

  /** Declares the newest segment final, and returns the number of that stop. */
  long stopCluster(Optional<String> machines) {
    var stop = stops().begin(List.of()).orElseThrow().number();
    var segment = catalog().segmentId();
    stops().declare(new FinalSegment(stop, segment.segment(), segment.object(), machines));
    return stop;
  }

  long stopCluster() {
    return stopCluster(Optional.empty());
  }

  /** Does in the archive what {@code ctl open --force} does. */
  void openByForce() {
    if (stops().newest() > 0) {
      stops().resume(stops().newest());
    }
    stops().abandonPromotions();
  }

  /** The nodes take steps only while it waits for them. */
  StandbyCoordination.Decision tryToPromote(boolean isForced) {
    Runnable pause =
        () -> {
          cluster.pass(Duration.ofSeconds(1));
          nodes.forEach(Node::step);
        };
    return new Promotion(archive, coordination(), clock, pause).run(isForced);
  }

  StandbyCoordination.Decision promote(boolean isForced) {
    try {
      var decision = tryToPromote(isForced);
      work();
      return decision;
    } catch (BackupException e) { // So that a mutant counts as caught.
      throw new AssertionError(e.getMessage(), e);
    }
  }

  void assertRefused(boolean isForced, String reason) {
    assertThatThrownBy(() -> tryToPromote(isForced))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining(reason);
    assertThat(standby().isPromoted()).isFalse();
  }

  StandbyStatus standby() {
    return StandbyStatus.read(coordination(), archive, cluster.now());
  }

  List<String> states() {
    return standby().nodes().stream().map(StandbyStatus.Node::state).toList();
  }

  /** Makes each later access fail. */
  void loseArchive() {
    store.hook =
        () -> {
          throw store.failure("", new IOException("the region is down"));
        };
  }
}
