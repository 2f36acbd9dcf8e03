package io.pekkoraft.model;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.HttpTestClient;
import io.pekkoraft.Marker;
import io.pekkoraft.Repairs;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureReport;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.ops.erasure.ClusterErasure;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.model.Entity.Type;
import io.pekkoraft.model.Run.Medium;
import io.pekkoraft.model.Run.RestorePoint;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * One step of the model test: a fault or an operator's action. A step starts on a healthy cluster,
 * and leaves all nodes running when it completes.
 */
sealed interface Step {
  void apply(Run run) throws Exception;

  /** What happens to a node before it starts again. */
  enum Fault {
    STOP,
    KILL,
    LOSE_DISK
  }

  record FoundCluster() implements Step {
    @Override
    public void apply(Run run) throws Exception {
      run.nodes().startAll();
      run.nodes().startProjections();
      run.writeEachEntity();
    }
  }

  /**
   * One node is down while the others write.
   *
   * @param afterLeader 0 for the leader of the first group, 1 for the next node, and so on
   */
  record Restart(Fault fault, int afterLeader) implements Step {
    @Override
    public void apply(Run run) throws Exception {
      run.underLoad(clients -> inject(run.nodes(), clients));
    }

    private void inject(Nodes nodes, Clients clients) throws Exception {
      var node = (nodes.leader() + afterLeader) % Nodes.COUNT;
      if (fault == Fault.STOP) {
        nodes.stop(node);
      } else {
        nodes.kill(node);
      }
      if (fault == Fault.LOSE_DISK) {
        nodes.deleteDisk(node);
      }
      clients.awaitProgress();
      nodes.start(node);
    }
  }

  record RestartAll() implements Step {
    @Override
    public void apply(Run run) throws Exception {
      run.underLoad(clients -> {
        run.nodes().killAll();
        run.nodes().startAll();
      });
    }
  }

  /** The scrub runs all the time. This step waits for a whole pass, which must find nothing. */
  record Scrub() implements Step {
    @Override
    public void apply(Run run) throws Exception {
      var servers = new HashMap<ActorSystem<?>, HttpTestClient>();
      var passesBefore = new HashMap<ActorSystem<?>, Double>();
      Nodes.Request<Double> newPasses =
          node -> {
            var server =
                servers.computeIfAbsent(
                    node, it -> HttpTestClient.serve(it, RaftManagement.route(it)));
            var metrics = server.get("/metrics").text();
            assertThat(counter(metrics, "findings"))
                .as("the findings of %s", node.address())
                .isZero();
            passesBefore.putIfAbsent(node, counter(metrics, "passes"));
            return counter(metrics, "passes") - passesBefore.get(node);
          };
      run.underLoad(clients -> {
        run.nodes().awaitOnEach(newPasses, passes -> passes >= 0);
        // The first pass to end may have begun earlier.
        run.nodes().awaitOnEach(newPasses, passes -> passes >= 2);
      });
    }

    private static double counter(String metrics, String name) {
      return metrics
          .lines()
          .filter(line -> line.startsWith("pekko_raft_scrub_" + name + "_total"))
          .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' '))))
          .findFirst()
          .orElseThrow(() -> new IllegalStateException("The metrics lack the scrub: " + metrics));
    }
  }

  /** Deletes one entity of each type. Later writes create it anew. */
  record Delete(int index) implements Step {
    @Override
    public void apply(Run run) throws Exception {
      for (var type : Type.values()) {
        var history = run.model().histories(type).get(index);
        var begin = Interval.now();
        run.nodes()
            .ask(node ->
                await(
                    RaftStore.get(node).storedEntities().delete(history.entity().persistenceId())));
        history.deleted(Interval.since(begin));
      }
    }
  }

  /**
   * Like {@link Delete}, by prefix and with a preview. The view has caught up, so nothing is
   * refused.
   */
  record CleanUp(int index) implements Step {
    @Override
    public void apply(Run run) throws Exception {
      for (var type : Type.values()) {
        var history = run.model().histories(type).get(index);
        var prefix = history.entity().persistenceId().replaceFirst("..$", "");
        var cleanup =
            CleanupScope.ofPrefix(CleanupScope.Data.ENTITIES, prefix).with(RepairOption.IN_USE);
        var begin = Interval.now();
        run.nodes()
            .ask(node -> {
              var report =
                  await(
                      new Repairs(node)
                          .cleanUp(cleanup, await(new Repairs(node).preview(cleanup))));
              assertThat(report.with(RepairReport.Status.REFUSED)).isEmpty();
              Nodes.retryUnless(report.with(RepairReport.Status.SKIPPED).isEmpty(), report);
              return report;
            });
        history.deleted(Interval.since(begin));
      }
    }
  }

  /** Replaces the first event of each ledger twice, so that an erasure has a payload to remove. */
  record Replace() implements Step {
    @Override
    public void apply(Run run) throws Exception {
      run.writeEachEntity();
      var ledgers = run.model().histories(Type.LEDGER);
      for (var i = 0; i < ledgers.size(); i++) {
        // Each combination of small and large payloads.
        replace(run.nodes(), ledgers.get(i), i % 2 * 100_000);
        replace(run.nodes(), ledgers.get(i), i / 2 * 100_000);
      }
      run.writeEachEntity();
    }

    private static void replace(Nodes nodes, History history, int padding) throws Exception {
      var first = history.events().keySet().iterator().next();
      var event =
          ((Entity.Event) first.event()).withRemark(Marker.random().text() + " ".repeat(padding));
      nodes.ask(node -> {
        var entities = EntityReader.of(node);
        var old = await(entities.events(first.persistenceId(), first.sequenceNr(), 1)).get(0);
        var report = await(new Repairs(node).replaceEvent(old, event, RepairOption.FORCE));
        // No view uses the remark, so that is the only kind of risk that may be forced.
        assertThat(report.changes().stream().flatMap(it -> it.risks().stream()))
            .allMatch(risk -> risk.startsWith("View "));
        return report;
      });
      history.replaced(first.sequenceNr(), event.remark());
    }
  }

  /**
   * Erases, and then searches all files for the payloads that were deleted or replaced before. The
   * erasure has to wait for a paused view.
   *
   * @param first gives it work even if a restore has undone the earlier deletions
   */
  record Erase(Delete first) implements Step {
    @Override
    public void apply(Run run) throws Exception {
      first.apply(run);
      run.holdBackDeletions();
      var deleted = new LinkedHashMap<String, Entity>();
      for (var history : run.model().histories()) {
        history.deletedSecrets().forEach(secret -> deleted.put(secret, history.entity()));
        history.replacedRemarks().forEach(remark -> deleted.put(remark.strip(), history.entity()));
      }
      var isErased = new AtomicBoolean();
      run.underLoad(
          clients -> isErased.set(run.nodes().ask(node -> tryToErase(run, clients, node))));
      if (!isErased.get()) {
        run.checks().all(); // The views have caught up, so the force makes them miss nothing.
        var forced =
            new ErasureRequest(UUID.randomUUID(), Optional.empty(), Optional.empty(), true);
        run.nodes()
            .ask(
                node -> await(erasureOf(node).erase(forced, Duration.ofMinutes(1), Runnable::run)));
      }
      for (var secret : deleted.keySet()) {
        assertThat(run.checks().filesWith(secret))
            .as("files with the erased %s of %s", secret, deleted.get(secret))
            .isEmpty();
      }
      var control =
          run.model().histories().stream().filter(History::exists).findFirst().orElseThrow();
      assertThat(run.checks().filesWith(control.current().state().secret()))
          .as("files with a payload that is not deleted")
          .isNotEmpty();
    }

    /** Returns false if the erasure waits because the view has skipped a deleted event. */
    private static boolean tryToErase(Run run, Clients clients, ActorSystem<?> node)
        throws Exception {
      var request = ErasureRequest.ofAll();
      await(erasureOf(node).begin(request));
      clients.awaitProgress();
      run.resumeTrails();
      Predicate<ErasureReport> hasSkipped =
          report ->
              report.erasing().stream()
                  .anyMatch(it -> it.progress().detail().contains("has skipped"));
      var report =
          awaitValue(
              () -> await(erasureOf(node).progress(request)),
              it -> it.erasing().isEmpty() || hasSkipped.test(it));
      Nodes.retryUnless(report.remaining().isEmpty() || hasSkipped.test(report), report);
      return report.remaining().isEmpty();
    }

    private static ClusterErasure erasureOf(ActorSystem<?> node) {
      return JournalNode.get(node).maintenance().erasure();
    }
  }

  /**
   * One node after the other gets a release with another number of instances, and a new version of
   * the rows. Each write is read meanwhile.
   */
  record Deploy(int instances) implements Step {
    @Override
    public void apply(Run run) throws Exception {
      var release = new Trail.Release(run.nodes().release().version() + 1, instances);
      for (var node = 0; node < Nodes.COUNT; node++) {
        run.nodes().deploy(node, release);
        for (var sensor : run.writeEachSensor()) {
          run.checks().trails().hasNoOtherEvents(sensor);
        }
      }
    }
  }

  /** Rebuilds a view that has lost events to retention. Each write is waited for, and read. */
  record Rebuild() implements Step {
    @Override
    public void apply(Run run) throws Exception {
      var begin = Interval.now();
      run.nodes().ask(node -> await(RaftStore.get(node).projections().rebuild(Trail.NAME, true)));
      for (var sensor : run.model().histories(Type.SENSOR)) {
        run.model().giveUp(sensor.deletableEvents(), Interval.since(begin));
      }
      do {
        for (var sensor : run.writeEachSensor()) {
          run.checks().trails().lastWrite(sensor);
        }
      } while (run.checks().trails().status().rebuild().isPresent());
    }
  }

  /** The backup has deletions that wait for a view. */
  record BackUp() implements Step {
    @Override
    public void apply(Run run) throws Exception {
      run.holdBackDeletions();
      run.underLoad(clients -> {
        run.save(Medium.BACKUP, run.nodes().ask(node -> backUp(node, run.newDirectory("backup"))));
        clients.awaitProgress();
      });
      run.checks().eventsById();
      run.resumeTrails();
    }

    private static RestorePoint backUp(ActorSystem<?> node, Path backup) throws Exception {
      var begin = Interval.now();
      await(RaftStore.get(node).backups().create(backup));
      return new RestorePoint(Interval.since(begin), target -> Backups.restore(backup, target));
    }
  }

  /**
   * Chooses an instant amid writes, at which a view catches up with deleted events, and waits until
   * the archive has gone past it.
   */
  record ChooseInstant() implements Step {
    /** The precision that {@link Backups#restoreArchive} promises. */
    private static final Duration SKEW = Duration.ofSeconds(1);

    @Override
    public void apply(Run run) throws Exception {
      var archive = run.nodes().archive();
      run.holdBackDeletions();
      run.underLoad(clients -> {
        run.resumeTrails();
        // An instant before the first base, or one that is uncertain, is not offered.
        var instant =
            awaitValue(
                () -> archivedInstant(run.nodes(), clients),
                time ->
                    Backups.listArchive(archive).stream().anyMatch(range -> range.contains(time)));
        run.save(
            Medium.ARCHIVE,
            new RestorePoint(
                new Interval(instant.minus(SKEW), instant.plus(SKEW)),
                target ->
                    Backups.restoreArchive(archive, Optional.of(instant), target, progress -> {})));
      });
    }

    /** The archive then also has writes that a restore must leave out. */
    private static Instant archivedInstant(Nodes nodes, Clients clients) throws Exception {
      var instant = Interval.now();
      awaitArchived(nodes, instant.plus(SKEW));
      clients.awaitProgress();
      awaitArchived(nodes, Interval.now());
      return instant;
    }

    private static void awaitArchived(Nodes nodes, Instant time) throws Exception {
      nodes.awaitOnEach(
          node -> RaftStore.get(node).backups().archive().orElseThrow(),
          status -> status.newest().filter(time::isBefore).isPresent());
    }
  }

  /** Goes on with a new cluster from the last {@link BackUp} or {@link ChooseInstant}. */
  record Restore(Medium medium, int groups) implements Step {
    @Override
    public void apply(Run run) throws Exception {
      run.restore(medium, groups);
      run.checks().viewUpToItsOffsets();
      for (var sensor : run.model().histories(Type.SENSOR)) {
        run.checks().trails().hasNoOtherEvents(sensor);
      }
      run.checks().eventsById();
      run.nodes().startProjections();
      run.resumeTrails();
      run.checks().all();
      run.writeEachEntity();
    }
  }
}
