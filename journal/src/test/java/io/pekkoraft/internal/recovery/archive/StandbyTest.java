package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.testkit.SimulatedFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a standby (a copy of a cluster's data that follows the cluster's archive) stays up to
 * date despite faults of the archive and of its own disks.
 */
@FullTier
class StandbyTest extends StandbyFixture {

  /** The archive lacks the writes, and has no base backup after them yet. */
  private void causeGap() {
    writeToAllGroups();
    cluster.dropBacklog();
    for (var round = 0; round < UploadPlanner.MISSING_BATCH_ROUNDS + 2; round++) {
      cluster.pass(Duration.ofSeconds(1));
      cluster.archiver().rounds();
    }
  }

  private void assertPromotesTo(List<Mutations> content) {
    promote(/* isForced= */ true);
    nodes.forEach(node -> node.assertHas(content));
  }

  @Test
  @DisplayName("the status shows the lag, also of an archive that stands still, and a silent node")
  void lag() {
    start(2);
    workAfterMinute();
    var limit = Optional.of(Duration.ofSeconds(30));
    assertThat(standby().problems(limit)).isEmpty();

    nodes.get(1).stop();
    cluster.pass(MINUTE);
    work();

    assertThat(standby().problems(limit))
        .containsExactly("Node n1 is 71 s behind.", "Node n2 is silent.");
  }

  @Test
  @DisplayName("a standby outlives its base backup, and segments that are lost after it has them")
  void outlivesItsChain() {
    var node = start(1);
    var firstBase = store.named("checksums").get(0);
    for (var hour = 0; hour < 6; hour++) {
      writeToAllGroups();
      cluster.runFor(Duration.ofMinutes(65));
      work();
    }
    writeSegment();
    var applied = lastSegmentWithWrite();
    var content = writeSegment();
    work();
    store.objects.remove(applied);

    assertThat(store.objects).doesNotContainKey(firstBase);
    assertPromotesTo(content);
    assertThat(node.loads()).isOne();
  }

  @Test
  @DisplayName("a node whose next segments have expired begins again with a newer base backup")
  void expiry() {
    var node = start(1);
    node.stop();
    writeToAllGroups();
    cluster.runFor(Duration.ofHours(6));
    var content = writeSegment();

    node.start();
    work();

    assertPromotesTo(content);
  }

  @Test
  @DisplayName("after a gap, a node says that it is stalled, and goes on with the next base backup")
  void gap() {
    start(1);
    causeGap();
    work();
    assertThat(standby().problems(Optional.empty()))
        .singleElement()
        .asString()
        .contains("stalled", "request-base");

    cluster.catchUp();
    var content = writeSegment();
    workAfterMinute();

    assertThat(states()).containsExactly("following");
    assertPromotesTo(content);
  }

  @Test
  @DisplayName("while a node loads a base backup after a gap, its former data can be promoted")
  void formerDataStays() {
    var node = start(1);
    var before = content();
    causeGap();
    cluster.catchUp();
    IntStream.range(0, 100)
        .takeWhile(it -> !states().contains("loading"))
        .forEach(it -> node.step());
    node.step();
    assertThat(states()).containsExactly("loading");

    loseArchive();

    assertPromotesTo(before);
  }

  @Test
  @DisplayName("a segment that arrives late is waited for, and causes no new load")
  void lateSegment() {
    var node = start(1);
    writeSegment();
    var name = lastSegmentWithWrite();
    var content = writeSegment();
    var late = store.objects.remove(name);
    node.stop();
    node.start();
    work();
    assertThat(states()).containsExactly("stalled");

    store.objects.put(name, late);
    cluster.pass(MINUTE);
    work();

    assertPromotesTo(content);
    assertThat(node.loads()).isOne();
  }

  @Test
  @DisplayName("a node that has applied a deposed archiver's last segment reads that number again")
  void deposedArchiver() {
    var node = start(1);
    write();
    store.upload =
        upload -> {
          var before = new TreeMap<>(store.objects);
          upload.run();
          node.work();
          store.objects = before;
          throw store.failure("", new IOException("only the standby has seen the upload"));
        };
    cluster.pass(Duration.ofSeconds(1));
    cluster.archiver().rounds();
    store.upload = Runnable::run;
    writeToAllGroups();
    cluster.restartAfter(Duration.ZERO);
    cluster.catchUp();
    var content = writeSegment();

    work();

    assertPromotesTo(content);
    assertThat(node.loads()).isOne();
  }

  @Test
  @DisplayName("a base backup with a flipped bit is not used, and the one before it is")
  void damagedBase() {
    writeToAllGroups();
    cluster.runFor(Duration.ofMinutes(65));
    var content = writeSegment();
    var tables = store.named(".sst");
    store.objects.get(tables.get(tables.size() - 1))[5] ^= 1;

    start(1);
    assertThat(standby().nodes().get(0).problem().orElseThrow()).contains("checksum");
    cluster.pass(MINUTE);
    work();

    assertPromotesTo(content);
  }

  @Test
  @DisplayName("a node whose own files are damaged loads the data again")
  void damagedDisk() {
    var node = start(1);
    node.stop();
    node.files.allFiles().keySet().stream()
        .filter(file -> file.getFileName().toString().startsWith("MANIFEST"))
        .forEach(file -> node.files.flipBit(file, 3));
    var content = writeSegment();

    node.start();
    work();
    workAfterMinute();

    assertPromotesTo(content);
  }

  private static void damageTables(Node node) {
    node.files.allFiles().keySet().stream()
        .filter(file -> file.toString().endsWith(".sst"))
        .forEach(file -> node.files.flipBit(file, 3));
  }

  @Test
  @DisplayName("a node finds a flipped bit in a table, and reports it until it has loaded again")
  void scrub() {
    var node = start(1);
    damageTables(node);

    cluster.pass(Duration.ofMinutes(61));
    work();
    assertThat(standby().problems(Optional.empty())).anyMatch(it -> it.contains("is damaged"));
    cluster.pass(Duration.ofSeconds(10));
    node.step();
    assertThat(standby().problems(Optional.empty()))
        .anyMatch(it -> it.contains("is loading") && it.contains("is damaged"));
    workAfterMinute();

    assertThat(standby().nodes().get(0).problem()).isEmpty();
    assertPromotesTo(content());
  }

  private Node damageWithoutArchive() {
    var node = start(1);
    workAfterMinute();
    damageTables(node);
    loseArchive();
    cluster.pass(Duration.ofMinutes(61));
    work();
    workAfterMinute();
    assertKeepsDamage(node);
    return node;
  }

  private void assertKeepsDamage(Node node) {
    assertThat(node.files.allFiles().keySet()).anyMatch(it -> it.toString().endsWith(".sst"));
    assertThat(standby().problems(Optional.empty())).anyMatch(it -> it.contains("are kept"));
  }

  @Test
  @DisplayName("a node keeps a damaged copy until the archive can replace it")
  void damageDuringOutage() {
    damageWithoutArchive();

    store.hook = () -> {};
    workAfterMinute();
    workAfterMinute();

    assertThat(standby().nodes().get(0).problem()).isEmpty();
    assertPromotesTo(content());
  }

  @Test
  @DisplayName("a damaged last copy is not promoted, and is kept also after a restart")
  void damagedLastCopy() {
    var node = damageWithoutArchive();

    node.close();
    node.start();
    work();
    workAfterMinute();

    assertRefused(
        /* isForced= */ true, "no restored point in time for which each event group has a replica");
    assertKeepsDamage(node);
  }

  @Test
  @DisplayName("a table that was damaged after the last scrub is not promoted")
  void damageBeforePromotion() {
    var node = start(1);
    damageTables(node);

    promote(/* isForced= */ true);
    assertThat(node.hasEnded).isFalse();
    cluster.pass(MINUTE);
    work();

    node.assertHas(content());
  }

  @Test
  @DisplayName("a node resumes after power cuts at any step, also with another number of groups")
  void powerCuts() {
    shape = target -> target.withGroups(2);
    var random = new SplittableRandom(1);
    var node = new Node("n1", "", 1);
    node.files = new SimulatedFiles(random, () -> false, () -> false);
    nodes.add(node);
    for (var round = 0; round < 40; round++) {
      writeSegment();
      node.start();
      for (var steps = random.nextInt(12); steps > 0; steps--) {
        cluster.pass(Duration.ofSeconds(random.nextInt(20)));
        node.step();
      }
      node.losePower();
    }
    var order = ModelCluster.orderOf(cluster.data());
    node.start();
    work();

    promote(/* isForced= */ true);

    var feed = new Feed(Feed.Kind.EVENTS_BY_TAG, "a");
    var entries = node.read(handle -> TestEvents.entries(handle, feed));
    assertThat(entries).hasSize(2);
    assertThat(entries.stream().flatMap(List::stream)).containsExactlyInAnyOrderElementsOf(order);
    assertThat(node.read(WriterHandover::read))
        .allMatch(it -> it.ceiling() >= order.get(order.size() - 1).offset());
  }

  @Test
  @DisplayName("after a kill, the data is not promoted until the lost segments are applied again")
  void inexactAfterKill() {
    var node = start(1);
    var content = writeSegment();
    work();
    node.losePower();
    loseArchive();
    node.start();
    work();

    assertRefused(
        /* isForced= */ true, "no restored point in time for which each event group has a replica");

    store.hook = () -> {};
    cluster.pass(MINUTE);
    work();
    node.stop();
    loseArchive();
    node.start();
    work();
    assertPromotesTo(content);
  }

  /** Returns a test of whether a file of the node has the payload of the entity {@link #ID}. */
  private Predicate<Node> writeSecret() {
    var event = TestEvents.event(1, "w", 64).withTimestamp(0);
    cluster.run(new EventRequest.Append(ID, EventRequest.Append.ANY, List.of(event)));
    var secret = new String(TestEvents.payload(64).bytes().toArray(), ISO_8859_1);
    return node ->
        node.files.allFiles().values().stream()
            .anyMatch(file -> new String(file, ISO_8859_1).contains(secret));
  }

  @Test
  @DisplayName("a deleted payload leaves the files of a standby before the cluster's deadline")
  void erasure() {
    cluster.eraseWithin = Duration.ofMinutes(20);
    var node = start(1);
    var hasSecret = writeSecret();
    workAfterMinute();
    workAfterMinute();
    cluster.run(new EventRequest.DeleteEvents(ID, 1));
    workAfterMinute();
    assertThat(node).matches(hasSecret);

    IntStream.range(0, 12).forEach(minute -> workAfterMinute());

    assertThat(node).matches(hasSecret.negate());
    assertThat(states()).containsExactly("following");
  }

  /** Deletes the secret, and notes an erasure in the archive, as {@code ctl erase} does. */
  private void eraseSecret() {
    cluster.run(new EventRequest.DeleteEvents(ID, 1));
    cluster.catchUp();
    OperatorNotes.addErasure(archive, 0);
  }

  private void failOver() {
    stopCluster();
    assertThat(promote(/* isForced= */ false).losses()).isEmpty();
    nodes.forEach(node -> node.assertHas(content()));
  }

  @Test
  @DisplayName("after `ctl erase`, a standby that follows removes the data at once")
  void requestedErasure() {
    var node = start(1);
    var hasSecret = writeSecret();
    workAfterMinute();
    workAfterMinute();
    assertThat(node).matches(hasSecret);

    eraseSecret();
    workAfterMinute();

    assertThat(node).matches(hasSecret.negate());
  }

  @Test
  @DisplayName("a planned failover directly after `ctl erase` does not bring the data back")
  void erasureBeforeFailover() {
    var node = start(1);
    var hasSecret = writeSecret();
    workAfterMinute();
    workAfterMinute();

    eraseSecret();
    failOver();

    assertThat(node).matches(hasSecret.negate());
  }

  @Test
  @DisplayName("nor does a standby that loads an older base backup, also if the note is corrupt")
  void erasureBeforeLoad() {
    var hasSecret = writeSecret();
    cluster.runFor(Duration.ofMinutes(65));
    eraseSecret();
    store.objects.get("erasures/3")[12] ^= 1;

    var node = start(1);
    assertThat(node).matches(hasSecret);
    failOver();

    assertThat(node).matches(hasSecret.negate());
  }

  @Test
  @DisplayName("a kept damaged copy reports that it has erased data, which no failover takes over")
  void erasureInDamagedCopy() {
    var node = start(1);
    var hasSecret = writeSecret();
    workAfterMinute();
    workAfterMinute();
    eraseSecret();
    damageTables(node);
    loseArchive();
    cluster.pass(Duration.ofMinutes(61));
    work();
    workAfterMinute();

    assertThat(node).matches(hasSecret);
    assertThat(standby().problems(Optional.empty()))
        .anyMatch(it -> it.contains("erased data stays") && it.contains("delete its directory"));

    store.hook = () -> {};
    node.close(); // After a restart, the node does not know of the damage.
    node.start();
    stopCluster();
    assertRefused(/* isForced= */ false, "are not following");
    workAfterMinute();
    workAfterMinute();
    failOver();

    assertThat(node).matches(hasSecret.negate());
  }

  @Test
  @DisplayName("an erasure after a time is ruled out only by an intact note from before that time")
  void erasureSinceTime() {
    cluster.runFor(Duration.ofMinutes(2));
    writeSecret();
    cluster.runFor(Duration.ofMinutes(2));
    var time = cluster.now().minusSeconds(60);
    assertThat(archive.planner().mayHaveErasedSince(time)).isFalse();

    store.objects.get("erasures/1")[12] ^= 1;
    assertThat(archive.planner().mayHaveErasedSince(time)).as("corrupt note").isTrue();
    store.objects.remove("erasures/1");
    assertThat(archive.planner().mayHaveErasedSince(time)).as("no note").isTrue();

    eraseSecret();
    cluster.runFor(Duration.ofMinutes(2));
    assertThat(archive.planner().mayHaveErasedSince(time)).isTrue();
    assertThat(archive.planner().mayHaveErasedSince(cluster.now().minusSeconds(30))).isFalse();
  }

  private void assertErasesWithout(String lostNotes) {
    var node = start(1);
    var hasSecret = writeSecret();
    workAfterMinute();
    workAfterMinute();
    eraseSecret();

    assertThat(store.objects.keySet().removeIf(name -> name.startsWith(lostNotes))).isTrue();
    failOver();

    assertThat(node).matches(hasSecret.negate());
  }

  @Test
  @DisplayName("nor does the loss of the newest note")
  void newestNoteLost() {
    assertErasesWithout("erasures/" + (OperatorNotes.ofErasures(archive).count() + 2));
  }

  @Test
  @DisplayName("nor does an archive without any note, such as one of version 0.3.0")
  void allNotesLost() {
    assertErasesWithout("erasures/");
  }

  @Test
  @DisplayName("an erasure is not confirmed after a promotion, which has not seen its note")
  void erasureAfterDecision() {
    start(1);
    stopCluster();
    tryToPromote(/* isForced= */ false);

    assertThatThrownBy(() -> OperatorNotes.addErasure(archive, 0))
        .hasMessageContaining("on the promoted cluster");
  }

  @Test
  @DisplayName("an erasure is not noted in an empty location, such as that of a missing volume")
  void erasureInEmptyLocation() {
    store.objects.clear();

    assertThatThrownBy(() -> OperatorNotes.addErasure(archive, 0))
        .hasMessageContaining("not mounted");
    assertThat(store.objects).isEmpty();
  }

  @Test
  @DisplayName(
      "erased data stays away from a standby that loses power after it has rewritten its files")
  void erasureAndPowerCut() {
    var node = start(1);
    workAfterMinute();
    var hasSecret = writeSecret();
    eraseSecret();
    writeSegment();
    cluster.pass(Duration.ofSeconds(10));
    work();
    node.losePower();

    node.start();
    work();
    node.stop();
    node.start();
    work();
    failOver();

    assertThat(node).matches(hasSecret.negate());
  }

  @Test
  @DisplayName("a promotion rewrites no file for deletions after the last `ctl erase`")
  void fastPromotion() {
    var node = start(1);
    OperatorNotes.ofErasures(archive).add();
    var hasSecret = writeSecret();
    workAfterMinute();
    workAfterMinute();
    cluster.run(new EventRequest.DeleteEvents(ID, 1));
    workAfterMinute();

    failOver();

    assertThat(node).matches(hasSecret);
  }

  @Test
  @DisplayName("a promotion that may lose writes says that erasures must be repeated")
  void forcedPromotionAndErasures() {
    start(1);

    assertThat(promote(/* isForced= */ true).warnings()).anyMatch(it -> it.contains("ctl erase"));
  }

  @Test
  @DisplayName("data before a gap, which misses later deletions, is discarded at the deadline")
  void erasureAfterGap() {
    eraseWithin = Optional.of(Duration.ofMinutes(20));
    var node = start(1);
    var hasSecret = writeSecret();
    workAfterMinute();
    workAfterMinute();
    causeGap();
    work();
    assertThat(node).matches(hasSecret);

    cluster.pass(eraseWithin.orElseThrow());
    work();

    assertThat(node).matches(hasSecret.negate());
  }

  @Test
  @DisplayName("so is data before a lost segment, which may have had a deletion")
  void erasureBeforeLostSegment() {
    eraseWithin = Optional.of(Duration.ofMinutes(20));
    var node = start(1);
    var hasSecret = writeSecret();
    workAfterMinute();
    workAfterMinute();
    node.stop();
    writeSegment();
    var lost = lastSegmentWithWrite();
    writeSegment();
    store.objects.remove(lost);
    node.start();
    work();
    assertThat(node).matches(hasSecret);

    cluster.pass(eraseWithin.orElseThrow());
    work();

    assertThat(node).matches(hasSecret.negate());
  }
}
