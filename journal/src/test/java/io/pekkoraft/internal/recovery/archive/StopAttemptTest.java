package io.pekkoraft.internal.recovery.archive;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.recovery.archive.ClosingNodes.Progress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link StopAttempt} closes three nodes for writes so that a standby can take over, and
 * which archive segment it then declares final (complete with all acknowledged writes). Also tests
 * that a shutdown of all nodes archives the last writes without closing the nodes.
 */
class StopAttemptTest {
  private static final PeerId S1 = PeerId.of("s1");
  private static final PeerId S2 = PeerId.of("s2");
  private static final PeerId S3 = PeerId.of("s3");

  private final MemoryStore store = new MemoryStore();
  private final ArchivedStops stops = new ArchivedStops(new Archive(store));
  private final Map<PeerId, ClosingNode> nodes =
      Map.of(S1, new ClosingNode(store), S2, new ClosingNode(store), S3, new ClosingNode(store));

  /** Of the nodes that answer. */
  private final SortedMap<PeerId, Progress> progress =
      new TreeMap<>(Map.of(S1, Progress.RUNNING, S2, Progress.RUNNING, S3, Progress.RUNNING));

  private List<PeerId> members = List.of(S1, S2, S3);
  private Runnable onClose = () -> {};
  private boolean isDrained = true;
  private boolean archiveFails;
  private long segments;
  private long nanos;

  private final class Cluster implements ClosingNodes {
    private final PeerId self;

    Cluster(PeerId self) {
      this.self = self;
    }

    @Override
    public Map<String, List<PeerId>> peersByGroup() {
      return Map.of("events", members);
    }

    private Report reportOf(PeerId peer) {
      return new Report(
          Optional.of(peer.value()),
          List.of(peer),
          progress.get(peer),
          nodes.get(peer).gate.refusal());
    }

    @Override
    public CompletableFuture<List<Report>> survey() {
      return completedFuture(progress.keySet().stream().map(this::reportOf).toList());
    }

    @Override
    public boolean isThisNode(Report report) {
      return report.peers().contains(self);
    }

    @Override
    public CompletableFuture<List<Report>> close(List<Report> some, CloseAttempt stop) {
      onClose.run();
      some.forEach(it -> nodes.get(it.peers().get(0)).durableGate.closeFor(stop));
      return completedFuture(some);
    }

    @Override
    public CompletableFuture<Boolean> areDrained(List<Report> some) {
      return completedFuture(isDrained);
    }

    @Override
    public CompletableFuture<Optional<Archived>> archiveAll(List<Report> some) {
      return archiveFails
          ? CompletableFuture.failedFuture(new IllegalStateException("The upload has failed."))
          : completedFuture(Optional.of(new Archived(++segments, "", Optional.of("machines/"))));
    }

    @Override
    public CompletableFuture<List<Report>> announceEnd() {
      progress.keySet().forEach(peer -> nodes.get(peer).isOpenAfterCheck());
      return survey();
    }

    @Override
    public CompletableFuture<List<Report>> releaseShutdowns() {
      progress.replaceAll((peer, now) -> now == Progress.WAITING ? Progress.LEAVING : now);
      return survey();
    }
  }

  private StopAttempt attempt(PeerId on) {
    return new StopAttempt(new Cluster(on), stops, () -> nanos);
  }

  /** Returns "waits", "ends", or the failure. */
  private String run(BackgroundJob job, CompletableFuture<?> result, Duration limit) {
    for (var deadline = nanos + limit.toNanos(); nanos < deadline; ) {
      if (!(job.step() instanceof BackgroundJob.Next.After after)) {
        break;
      }
      nanos += after.delay().toNanos();
    }
    return result
        .handle((done, e) -> e == null ? "ends" : ExceptionCauses.reasonOf(e))
        .getNow("waits");
  }

  private String run(StopAttempt attempt) {
    return run(attempt, attempt.result(), Duration.ofMinutes(1));
  }

  private String run(ShutdownUpload upload) {
    return run(upload, upload.result(), Duration.ofMinutes(1));
  }

  private ShutdownUpload shutdown(PeerId on) {
    return new ShutdownUpload(new Cluster(on));
  }

  private String closeByOperator() {
    return run(attempt(S2));
  }

  private List<PeerId> closedNodes() {
    return nodes.keySet().stream().filter(peer -> !nodes.get(peer).isOpen()).sorted().toList();
  }

  private void assertNothingClosed() {
    assertThat(closedNodes()).isEmpty();
    assertThat(stops.finalSegment()).isEmpty();
  }

  @Test
  @DisplayName("the final segment begins after all nodes are closed, and their writes have ended")
  void closes() {
    isDrained = false;
    var attempt = attempt(S2);
    assertThat(run(attempt, attempt.result(), Duration.ofSeconds(1))).isEqualTo("waits");
    assertThat(closedNodes()).containsExactly(S1, S2, S3);
    assertThat(stops.finalSegment()).isEmpty();

    var before = segments;
    isDrained = true;
    assertThat(run(attempt)).isEqualTo("ends");
    assertThat(stops.finalSegment())
        .contains(new FinalSegment(1, before + 1, "", Optional.of("machines/")));
  }

  @Test
  @DisplayName("a majority suffices, and then keeps away from the node that was down")
  void majority() {
    progress.remove(S3);
    assertThat(closeByOperator()).isEqualTo("ends");
    assertThat(stops.finalSegment()).isPresent();
    assertThat(members).filteredOn(nodes.get(S1).gate::maySendTo).containsExactly(S1, S2);
  }

  @Test
  @DisplayName("half of the nodes of a group close nothing")
  void half() {
    members = List.of(S1, S2, S3, PeerId.of("s4"));
    progress.remove(S3);
    assertThat(closeByOperator()).contains("No majority of the nodes of group events");
    assertNothingClosed();
  }

  @Test
  @DisplayName("the nodes open again if their replicas have moved away while they closed")
  void moved() {
    progress.remove(S3);
    onClose = () -> members = List.of(S1, S3, PeerId.of("s4"));
    assertThat(closeByOperator()).contains("No majority");
    assertNothingClosed();
  }

  @Test
  @DisplayName("no node is closed for an archive that fails")
  void failingArchive() {
    archiveFails = true;
    assertThat(closeByOperator()).contains("The upload has failed.");
    assertThat(store.objects).isEmpty();
    assertNothingClosed();
  }

  @Test
  @DisplayName("an attempt that fails opens the nodes again, unless they were closed before")
  void givesUp() {
    isDrained = false;
    assertThat(closeByOperator()).contains("has no leader").doesNotContain("may be closed");
    assertNothingClosed();

    isDrained = true;
    assertThat(closeByOperator()).isEqualTo("ends");
    isDrained = false;
    assertThat(closeByOperator()).contains("may be closed");
    assertThat(closedNodes()).hasSize(3);
  }

  @Test
  @DisplayName("an attempt fails if an operator opens the cluster meanwhile")
  void resumedMeanwhile() {
    onClose = () -> stops.resume(stops.newest());
    assertThat(closeByOperator()).contains("was opened");
    assertNothingClosed();
  }

  @Test
  @DisplayName("a shutdown closes nothing and does not wait while another node keeps running")
  void rollingRestart() {
    progress.put(S1, Progress.WAITING);
    progress.put(S2, Progress.WAITING);
    assertThat(run(shutdown(S1))).isEqualTo("ends");
    assertNothingClosed();
  }

  @Test
  @DisplayName("an archive that fails does not keep the nodes from stopping")
  void shutdownWithFailingArchive() {
    progress.replaceAll((peer, running) -> Progress.WAITING);
    archiveFails = true;

    assertThat(run(shutdown(S1))).isEqualTo("ends");

    assertThat(progress.values()).containsOnly(Progress.LEAVING);
    assertNothingClosed();
  }

  @Test
  @DisplayName("the shutdown of a node that reaches no other closes nothing")
  void lastNode() {
    progress.putAll(Map.of(S1, Progress.WAITING, S2, Progress.LEAVING));
    progress.remove(S3);
    assertThat(run(shutdown(S1))).isEqualTo("ends");
    assertNothingClosed();
  }

  @Test
  @DisplayName(
      "a shutdown of all nodes archives the writes of the last application, and closes nothing")
  void shutdown() {
    progress.putAll(Map.of(S1, Progress.WAITING, S2, Progress.WAITING, S3, Progress.STOPPING));
    var first = shutdown(S1);
    assertThat(run(first)).isEqualTo("waits");

    progress.put(S3, Progress.WAITING);
    assertThat(run(shutdown(S2))).isEqualTo("waits");
    assertThat(segments).isZero();

    assertThat(run(first)).isEqualTo("ends");
    assertThat(segments).isOne();
    assertThat(progress.values()).containsOnly(Progress.LEAVING);
    assertThat(store.objects).isEmpty();
    assertNothingClosed();
  }
}
