package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.event;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.internal.core.raft.wal.ModelDisk.Defect;
import io.pekkoraft.testkit.Watchdog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that the write-ahead log survives crashes. The log runs on a {@link ModelDisk}, which
 * injects process kills, I/O errors and power failures at random file operations, including
 * operations during recovery.
 */
@Tag("simulated")
@FullTier
public class JournalCrashTest {
  private static final int SEEDS = Seeds.count(10);
  private static final int FAULTS_PER_SEED = 100;

  /** With an even seed, the log also loses its end. */
  public static void chaos(long seed) throws IOException {
    var scenario = new Scenario(seed, Defect.NONE);
    scenario.losesEnds = seed % 2 == 0;
    scenario.run();
  }

  @Test
  @DisplayName("crashes and I/O errors lose no acknowledged write, and are not reported as a loss")
  void crashes() throws IOException {
    for (int seed = 1; seed <= SEEDS; seed++) {
      new Scenario(seed, Defect.NONE).run();
    }
  }

  @Test
  @DisplayName("a lost end is recorded in spite of further crashes, and leaves an earlier state")
  void lostEnds() throws IOException {
    int losses = 0;
    for (int seed = 1; seed <= SEEDS; seed++) {
      var scenario = new Scenario(seed, Defect.NONE);
      scenario.losesEnds = true;
      scenario.run();
      losses += scenario.reportedLosses;
    }
    assertThat(losses).isGreaterThan(SEEDS);
  }

  @Test
  @DisplayName("if a power cut ruins a sector, no write before the recorded end is lost silently")
  void shearedSectors() throws IOException {
    int losses = 0;
    for (int seed = 1; seed <= SEEDS; seed++) {
      var scenario = new Scenario(seed, Defect.SHEARS_SECTORS);
      try {
        scenario.run();
      } catch (WalException.Damaged refused) {
        losses++;
      }
      losses += scenario.reportedLosses;
    }
    assertThat(losses).isPositive();
  }

  @Test
  @DisplayName("a log opens after two crashes in a row that each interrupt the start of a segment")
  void interruptedStarts() throws IOException {
    var random = new Random(1);
    for (int round = 0; round < 500; round++) {
      var disk = new ModelDisk(random, Defect.NONE);
      var log = SegmentedLog.open(LogScan.requireIntact(disk.directory()), SMALL_SEGMENT_BYTES);
      var header = new WalSegment.Header(log.manifest().journalId(), 2, log.end());
      var unlisted = new SegmentFiles(disk.directory(), SMALL_SEGMENT_BYTES).create(header);
      // A recycled file has the full size.
      disk.file(unlisted.file().toString()).write(ByteBuffer.allocate(1), SMALL_SEGMENT_BYTES - 1);

      var resumed = SegmentedLog.open(LogScan.requireIntact(disk.directory()), SMALL_SEGMENT_BYTES);
      resumed.append(List.of(event("hot", 1, "kept")));
      disk.scheduleFault(1 + round % 3, /* kills= */ true);
      assertThatThrownBy(resumed::startSegment).isInstanceOf(ModelDisk.Killed.class);
      disk.restart();

      assertThat(assertDoesNotThrow(() -> LogScan.requireIntact(disk.directory())).lostEnd())
          .isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"IGNORES_DATA_SYNCS", "IGNORES_DIRECTORY_SYNCS"})
  @DisplayName("the model finds a missing sync")
  void missingSyncs(Defect defect) {
    assertThatThrownBy(() -> new Scenario(1, defect).run())
        .isInstanceOfAny(AssertionError.class, WalException.Damaged.class);
  }

  /** The payloads of the events of one persistence id that are not deleted. */
  private record History(long deletedThrough, List<String> events) {
    long last() {
      return deletedThrough + events.size();
    }

    History after(LogRecord record) {
      if (record.kind() == LogRecord.Kind.DELETION) {
        return new History(
            record.sequenceNr(),
            events.subList((int) (record.sequenceNr() - deletedThrough), events.size()));
      }
      var more = new ArrayList<>(events);
      more.add(text(RecordFormat.decodeEvent(record).event()));
      return new History(deletedThrough, more);
    }
  }

  private static final class Scenario {
    private static final History EMPTY = new History(0, List.of());

    private final long seed;
    private final Defect defect;
    private final Random random;
    private final ModelDisk disk;

    /** The content of the journal after each batch. */
    private final List<Map<String, History>> states =
        new ArrayList<>(List.of(Map.of("hot", EMPTY, "warm", EMPTY, "cold", EMPTY)));

    /** The states after failed writes. Each can reappear until a later write has replaced it. */
    private final List<Map<String, History>> uncertain = new ArrayList<>();

    /** The index of the last state whose end the log was asked to record. */
    private int recorded;

    private boolean losesEnds;
    private long lastLoss;
    private int reportedLosses;

    Scenario(long seed, Defect defect) {
      this.seed = seed;
      this.defect = defect;
      this.random = new Random(seed);
      this.disk = new ModelDisk(random, defect);
    }

    void run() throws IOException {
      Watchdog.runSeed(
          "Seed " + seed,
          () -> {
            injectFaults();
            return null;
          });
    }

    private void injectFaults() throws IOException {
      for (int fault = 0; fault < FAULTS_PER_SEED; fault++) {
        disk.scheduleFault(
            1 + random.nextInt(random.nextInt(3) == 0 ? 20 : 150), random.nextInt(3) > 0);
        try (var log =
            SegmentedLog.open(LogScan.requireIntact(disk.directory()), SMALL_SEGMENT_BYTES)) {
          checkRecovered(log);
          while (true) {
            step(log);
          }
        } catch (ModelDisk.Killed | IOException e) {
          assertThat(disk.hasFaulted()).as("seed %d: %s was injected", seed, e).isTrue();
        }
        disk.restart();
        if (losesEnds && random.nextInt(4) == 0) {
          loseEnd();
        }
      }
    }

    private void checkRecovered(SegmentedLog log) throws IOException {
      var found = new TreeMap<String, History>();
      for (var id : current().keySet()) {
        found.put(id, read(log, id));
      }
      if (uncertain.contains(found)) {
        acknowledge(found);
      }
      boolean mayLose = losesEnds || defect == Defect.SHEARS_SECTORS;
      int oldestAllowed = mayLose ? recorded : states.size() - 1;
      if (log.manifest().lastLoss() != lastLoss) {
        assertThat(mayLose).as("seed %d: the reported loss is real", seed).isTrue();
        lastLoss = log.manifest().lastLoss();
        reportedLosses++;
        oldestAllowed = 0;
      }
      recorded = states.lastIndexOf(found);
      assertThat(recorded)
          .as("seed %d: the recovered state", seed)
          .isGreaterThanOrEqualTo(oldestAllowed);
      states.subList(recorded + 1, states.size()).clear();
    }

    private static History read(SegmentedLog log, String id) throws IOException {
      var events = new ArrayList<String>();
      try (var replay = new EventReplay(log.index(), id, 1, Long.MAX_VALUE, Long.MAX_VALUE)) {
        while (replay.hasNext()) {
          events.add(text(replay.next().orElseThrow().event()));
        }
      }
      return new History(log.index().deletedThrough(id), events);
    }

    private void step(SegmentedLog log) throws IOException {
      var batch = randomBatch();
      var next = new TreeMap<>(current());
      batch.forEach(
          record -> next.compute(record.persistenceId(), (id, history) -> history.after(record)));
      uncertain.add(next);
      log.append(batch);
      acknowledge(next);
      if (random.nextInt(5) == 0) {
        log.recordEnd();
        recorded = states.size() - 1;
      }
    }

    private List<LogRecord> randomBatch() {
      var batch = new ArrayList<LogRecord>();
      batch.add(
          nextEvent("hot", random.nextInt(40) == 0 ? 90_000 : random.nextBoolean() ? 200 : 30_000));
      if (random.nextInt(6) == 0) {
        batch.add(randomDeletion("hot"));
      }
      if (random.nextInt(4) == 0) {
        batch.add(nextEvent("warm", 4000));
      }
      if (random.nextInt(60) == 0) {
        batch.add(randomDeletion("warm"));
      }
      if (random.nextInt(40) == 0) {
        batch.add(nextEvent("cold", 300));
      }
      return batch;
    }

    private LogRecord nextEvent(String id, int maxBytes) {
      return event(
          id,
          current().get(id).last() + 1,
          random.nextLong() + "x".repeat(random.nextInt(maxBytes)));
    }

    private LogRecord randomDeletion(String id) {
      var history = current().get(id);
      return RecordFormat.deletion(
          id, random.nextLong(history.deletedThrough(), history.last() + 1));
    }

    private Map<String, History> current() {
      return states.get(states.size() - 1);
    }

    private void acknowledge(Map<String, History> state) {
      states.add(state);
      uncertain.clear();
    }

    /**
     * Shortens or deletes the newest segment. The only one keeps its header: a log that has lost
     * more than its end is refused.
     */
    private void loseEnd() throws IOException {
      disk.syncDirectory(); // Settles which segment is the newest.
      long number =
          WalManifest.read(disk.directory()).map(found -> found.newest().number()).orElse(0L);
      var name = SegmentFiles.file(disk.directory(), number).toString();
      if (!disk.names().contains(name)) {
        return;
      }
      var isOnly = WalManifest.read(disk.directory()).orElseThrow().segments().size() == 1;
      if (random.nextInt(4) == 0 && !isOnly) {
        disk.delete(name);
        disk.syncDirectory();
      } else {
        var size = random.nextInt(disk.file(name).size() + 1);
        disk.file(name).truncate(Math.max(size, isOnly ? WalSegment.HEADER_BYTES : 0));
      }
    }
  }
}
