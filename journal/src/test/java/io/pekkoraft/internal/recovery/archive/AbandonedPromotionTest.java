package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that a decision to promote a standby becomes void once the former cluster has been reopened
 * for writes. A standby is a copy of the data that follows the cluster's archive, and a promotion
 * turns the standby into a new cluster.
 */
@FullTier
class AbandonedPromotionTest extends StandbyFixture {

  private void assertRepetitionFails(boolean isForced, String reason) {
    assertThatThrownBy(() -> tryToPromote(isForced))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining(reason);
  }

  private void assertAbandoned() {
    assertRepetitionFails(/* isForced= */ false, "was abandoned");
    assertRepetitionFails(/* isForced= */ true, "was abandoned");
    assertThat(standby().problems(Optional.empty()))
        .singleElement()
        .asString()
        .contains("abandoned");
  }

  private static void assertCannotRun(Node node, String reason) {
    node.close();
    node.start();
    assertThatThrownBy(node::work).hasMessageContaining(reason);
    node.close();
  }

  private void denyWrites() {
    store.upload =
        upload -> {
          throw store.failure("", new IOException("access denied"));
        };
  }

  private void deleteCoordination() throws IOException {
    DataDirectory.deleteTree(directory.resolve("coordination"));
  }

  @Test
  @DisplayName("after `ctl open --force`, only a new standby is promoted, and it has all writes")
  void secondFailover() throws IOException {
    var node = start(1);
    stopCluster();
    promote(/* isForced= */ false);
    openByForce();
    var content = writeSegment();
    stopCluster();

    assertAbandoned();
    assertCannotRun(node, "was abandoned");
    deleteCoordination();
    assertCannotRun(node, "was abandoned");

    node.loseDisk();
    node.start();
    work();
    work();
    assertThat(promote(/* isForced= */ false).losses()).isEmpty();
    node.assertHas(content);
  }

  @Test
  @DisplayName("no node carries out a void decision, whether it runs, restarts or has a new disk")
  void unfinishedNodes() throws IOException {
    start(3);
    stopCluster();
    tryToPromote(/* isForced= */ false);
    openByForce();

    assertThatThrownBy(nodes.get(0)::work).hasMessageContaining("was abandoned");
    assertCannotRun(nodes.get(1), "was abandoned");
    nodes.get(2).loseDisk();
    assertCannotRun(nodes.get(2), "was abandoned");
  }

  @Test
  @DisplayName("a directory that a promotion has begun to finish does not follow the archive again")
  void halfFinishedDirectory() throws IOException {
    var node = start(1);
    stopCluster();
    tryToPromote(/* isForced= */ false);
    // A directory in place of this file makes one of the last steps fail.
    DataDirectory.create(node.path().resolve("promoted-by/obstacle"));
    assertThatThrownBy(node::work).hasMessageContaining("can't be used");
    openByForce();
    deleteCoordination();

    assertCannotRun(node, "earlier promotion");
  }

  @Test
  @DisplayName("a decision that could not shut the former cluster out is void after `ctl open`")
  void unfencedAndOpened() {
    start(1);
    var stop = stopCluster();
    denyWrites();
    tryToPromote(/* isForced= */ true);
    store.upload = Runnable::run;

    stops().resume(stop);

    assertAbandoned();
  }

  @Test
  @DisplayName("a decision that was made without the archive is void after `ctl open --force`")
  void decidedWithoutArchive() {
    start(1);
    loseArchive();
    tryToPromote(/* isForced= */ true);
    store.hook = () -> {};

    openByForce();

    assertAbandoned();
  }

  @Test
  @DisplayName("an earlier `ctl open --force` does not void a later decision")
  void earlierReopening() {
    var node = start(1);
    openByForce();
    denyWrites();

    promote(/* isForced= */ true);

    node.assertHas(content());
  }

  @Test
  @DisplayName("a decision is void when a setting has opened the former cluster")
  void overridden() {
    start(1);
    var former = new ClosingNode(store);
    var stop = stops().begin(List.of()).orElseThrow();
    var last = catalog().segmentId();
    former.durableGate.closeFor(stop);
    stops()
        .declare(new FinalSegment(stop.number(), last.segment(), last.object(), Optional.empty()));
    tryToPromote(/* isForced= */ false);

    // The setting opens only a node that cannot read the decision.
    former.restart(Optional.empty(), /* isEnabled= */ false);
    assertThat(former.isOpen()).isTrue();
    former.restart(Optional.of(store), /* isEnabled= */ false);

    assertThat(former.isOpenAfterCheck()).as("once it has found the promotion").isFalse();
    assertAbandoned();
  }

  @Test
  @DisplayName("without the archive, an earlier decision is not reported as lossless")
  void unreadableArchive() {
    start(1);
    stopCluster();
    promote(/* isForced= */ false);
    openByForce();
    loseArchive();

    assertRepetitionFails(/* isForced= */ false, "does not confirm");
    var repeated = tryToPromote(/* isForced= */ true);

    assertThat(repeated.losses()).isNotEmpty();
    assertThat(repeated.isFormerShutOut()).isFalse();
  }

  @Test
  @DisplayName("without the archive, a node carries out a lossless decision only after --force")
  void unconfirmedDecision() {
    var node = start(1);
    stopCluster();
    tryToPromote(/* isForced= */ false);
    loseArchive();

    node.work();
    assertThat(node.hasEnded).isFalse();
    assertThat(node.lines).anyMatch(it -> it.contains("backup promote --force"));

    assertThat(tryToPromote(/* isForced= */ true).losses()).isNotEmpty();
    cluster.pass(MINUTE);
    node.work();
    node.assertHas(content());
  }

  @Test
  @DisplayName("a repeated promotion shuts the former cluster out once the archive is writable")
  void lateFence() {
    start(1);
    denyWrites();
    promote(/* isForced= */ true);
    store.upload = Runnable::run;

    assertRepetitionFails(/* isForced= */ false, "add --force");
    assertThat(tryToPromote(/* isForced= */ true).isFormerShutOut()).isTrue();

    assertThat(stops().promotion()).isPresent();
    openByForce();
    assertAbandoned();
  }

  private void whileFreezing(Runnable task) {
    store.hook =
        () -> {
          if (isIn("freeze")) {
            store.hook = () -> {};
            task.run();
          }
        };
  }

  @Test
  @DisplayName("a promotion that is abandoned while it runs decides nothing, and thaws the nodes")
  void abandonedWhileRunning() {
    start(1);
    stopCluster();
    whileFreezing(this::openByForce);

    assertRefused(/* isForced= */ false, "has just been opened");

    assertThat(standby().isFrozen()).isFalse();
  }

  @Test
  @DisplayName("a standby that an abandoned command has left frozen gets all later writes")
  void crashedAndAbandoned() {
    var node = start(1);
    stopCluster();
    whileFreezing(() -> {
      throw new CancellationException("The command was killed.");
    });
    assertThatThrownBy(() -> tryToPromote(/* isForced= */ false)).hasMessageContaining("killed");
    openByForce();
    var content = writeSegment();
    work();
    assertRefused(/* isForced= */ false, "no final segment");

    stopCluster();

    assertThat(promote(/* isForced= */ false).losses()).isEmpty();
    node.assertHas(content);
  }
}
