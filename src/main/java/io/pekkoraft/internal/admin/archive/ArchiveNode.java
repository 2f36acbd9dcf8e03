package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.backup.ArchiveStatus;
import io.pekkoraft.internal.admin.backup.BackupNode;
import io.pekkoraft.internal.admin.backup.EntityData;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.CopyThrottle;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this node's part in the archive, on two threads of its own, for which no write ever waits.
 * Thread-safe.
 */
public final class ArchiveNode implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveNode.class);
  private static final ExtensionKey<ArchiveNode> ID = new ExtensionKey<>(ArchiveNode::new);
  private static final int SEGMENT_BYTES = 8 << 20;

  /** A base that keeps failing is repeated after so many intervals at most. */
  private static final int MAX_BASE_BACKOFF = 64;

  private final ActorSystem<?> system;
  private final Instant started = Instant.now();
  private final CountDownLatch stopped = new CountDownLatch(1);

  /** By the name of the loop that has failed. */
  private final Map<String, String> problems = new ConcurrentHashMap<>();

  private volatile Optional<Running> running = Optional.empty();

  private record Running(Archive archive, Archiver archiver, ArchiveReads reads) {}

  private ArchiveNode(ActorSystem<?> system) {
    this.system = system;
  }

  public static ArchiveNode get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Call it once, if the archive is on. The rounds begin when the node is ready. */
  public void start(
      ArchiveSettings settings, EntityData data, EventClient client, CompletionStage<?> ready) {
    var archive = Archive.at(settings.location());
    var groups = new ClusterGroups(system, data, client);
    var throttle =
        new CopyThrottle(
            system.settings().config().getBytes("pekko-raft.event-store.copy-rate"),
            System::nanoTime,
            this::pause);
    var bases = new BaseBackups(archive, groups, settings, InstantSource.system(), throttle);
    var archiver = new Archiver(archive, groups, bases, InstantSource.system(), SEGMENT_BYTES);
    running =
        Optional.of(
            new Running(
                archive,
                archiver,
                new ArchiveReads(archive, client, RaftDispatchers.clients(system))));
    system.classicSystem().registerOnTermination((Runnable) stopped::countDown);
    Runnable rounds =
        () -> {
          while (archiver.round()) {
            problems.remove("segments");
          }
        };
    Runnable maintenance = () -> bases.maintain(archiver::written);
    ready.thenRun(
        () ->
            repeat("segments", rounds, settings.interval(), 1)
                .runAfterBoth(
                    repeat("bases", maintenance, settings.interval(), MAX_BASE_BACKOFF),
                    archive::close));
  }

  private CompletableFuture<Void> repeat(
      String name, Runnable task, Duration interval, int maxBackoff) {
    Runnable loop =
        () -> {
          var intervals = 1;
          while (stopped.getCount() > 0) {
            var began = System.nanoTime();
            intervals = succeeds(name, task) ? 1 : Math.min(2 * intervals, maxBackoff);
            pause(began + intervals * interval.toNanos() - System.nanoTime());
          }
        };
    return CompletableFuture.runAsync(
        loop,
        body -> {
          var thread = new Thread(body, system.name() + "-pekko-raft.archive-" + name);
          thread.setDaemon(true);
          thread.start();
        });
  }

  private boolean succeeds(String name, Runnable task) {
    try {
      task.run();
      if (problems.remove(name) != null) {
        LOG.info("The archive's {} continue.", name);
      }
      return true;
    } catch (RuntimeException | LinkageError | OutOfMemoryError e) {
      var reason = BackupNode.reasonOf(e);
      if (problems.put(name, reason) == null && stopped.getCount() > 0) {
        LOG.warn("The archive's {} are delayed; writes are not affected. {}", name, reason);
      }
      return false;
    }
  }

  private void pause(long nanos) {
    try {
      stopped.await(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      stopped.countDown();
    }
  }

  /** Empty if the archive is off. Does not block. */
  public Optional<ArchiveStatus> status() {
    return running.map(
        it -> {
          var newest = it.archiver().newest();
          var age =
              Duration.ofMillis(
                  Math.max(0, newest.orElse(started).until(Instant.now(), ChronoUnit.MILLIS)));
          return new ArchiveStatus(
              it.archive().store().toString(),
              newest,
              age,
              Optional.ofNullable(problems.getOrDefault("segments", problems.get("bases"))));
        });
  }

  /** Empty if the archive is off. */
  public Optional<ArchiveReads> reads() {
    return running.map(Running::reads);
  }
}
