package io.pekkoraft.internal.admin.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaExport;
import io.pekkoraft.internal.eventstore.scrub.ExportCheck;
import io.pekkoraft.internal.eventstore.scrub.Scrub;
import io.pekkoraft.internal.eventstore.writer.EventWriter;
import io.pekkoraft.internal.placement.Placement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The pauses and views that this node holds for one cut. Both end by themselves, because the node
 * that makes the backup may die at any time. Thread-safe.
 */
final class HeldViews {
  /** The longest pause of a writer. */
  static final Duration MAX_PAUSE = Duration.ofMillis(800);

  /** Views are closed when their cut has had no request for this long. */
  static final Duration LEASE = Duration.ofSeconds(60);

  private final ActorSystem<?> system;
  private final Optional<Scrub> scrub;
  private final Map<Integer, ExportCheck> checks = new ConcurrentHashMap<>();
  private final List<Runnable> pauses = new ArrayList<>();
  private final Map<Integer, ReplicaExport> views = new HashMap<>();
  private volatile long lastUseNanos = System.nanoTime();
  private boolean isReleased;

  HeldViews(ActorSystem<?> system, Optional<Scrub> scrub) {
    this.system = system;
    this.scrub = scrub;
  }

  /** Completes with the last batch of the view. */
  synchronized CompletionStage<Long> hold(int group, PeerId peer, EventWriter writer) {
    scrub.flatMap(it -> it.exportCheck(group, peer)).ifPresent(check -> checks.put(group, check));
    var drained = new CompletableFuture<Void>();
    pauses.add(writer.pause(MAX_PAUSE, () -> drained.complete(null)));
    return drained
        .orTimeout(MAX_PAUSE.toMillis(), TimeUnit.MILLISECONDS)
        .thenApplyAsync(
            done -> keep(group, NodeStore.get(system).export(Placement.groupName(group), peer)),
            RaftDispatchers.blocking(system));
  }

  private synchronized long keep(int group, ReplicaExport view) {
    if (isReleased || views.putIfAbsent(group, view) != null) {
      view.close();
      throw released();
    }
    return view.lastBatch();
  }

  synchronized void resume() {
    lastUseNanos = System.nanoTime();
    pauses.forEach(Runnable::run);
    pauses.clear();
  }

  /** The next page of a view; empty after the last, which also closes the view. Blocks. */
  byte[] nextPage(int group) {
    lastUseNanos = System.nanoTime();
    var view = viewOf(group);
    var page = view.nextPage().bytes();
    Optional.ofNullable(checks.get(group)).ifPresent(check -> check.compareThrough(view.nextKey()));
    if (page.size() == 0) {
      view.close();
    }
    return Arrays.copyOfRange(page.array(), page.offset(), page.offset() + page.size());
  }

  private synchronized ReplicaExport viewOf(int group) {
    return Optional.ofNullable(views.get(group)).orElseThrow(HeldViews::released);
  }

  boolean hasExpired() {
    return System.nanoTime() - lastUseNanos >= LEASE.toNanos();
  }

  synchronized void release() {
    isReleased = true;
    resume();
    views.values().forEach(view -> RaftDispatchers.blocking(system).execute(view::close));
    views.clear();
  }

  static IllegalStateException released() {
    return new IllegalStateException(
        "it has restarted, or the backup has stood still for " + LEASE.toSeconds() + " s");
  }
}
