package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.ops.repair.CleanupRun;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.EventReplacement;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Simulates an operator who repairs stored data on simulated hosts. The methods run the server-side
 * code of the {@code ctl} commands, and pass what the operator confirmed and what the command
 * reported to the {@link RepairOracle}.
 *
 * <p>The server-side code blocks a thread of the node, but the simulator has only one thread. The
 * scenario therefore calls that code directly, with a client that sends each request from the
 * serving node's process and runs the simulation until the reply arrives. If that process exits,
 * the command fails at the current request.
 */
final class RepairOperator {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(10);

  final Hosts hosts;
  final RepairOracle oracle;
  final RepairLoad load;
  private final ErasureOracle files;

  /** Runs before each request that changes the store. */
  private Runnable beforeWrite = () -> {};

  /** A preview, with the entities as they were when it was shown. */
  record Preview(CleanupScope cleanup, RepairReport report, Map<String, StoredEntity> entities) {}

  private RepairOperator(Hosts hosts) {
    this.hosts = hosts;
    this.oracle = new RepairOracle(hosts, RepairLoad.IDS);
    this.load = new RepairLoad(hosts, oracle);
    this.files = new ErasureOracle(hosts);
    files.expectFaults(); // Only a requested erasure is checked here, and no deadline.
  }

  /** Runs a scenario on three hosts, and compares their replicas afterwards. */
  static Hosts run(long seed, int groups, Consumer<RepairOperator> scenario) {
    return Hosts.run(
        seed,
        3,
        groups,
        hosts -> {
          var operator = new RepairOperator(hosts);
          hosts.settle();
          scenario.accept(operator);
          operator.load.stop();
          hosts.settle();
          operator.oracle.requireEqualReplicas();
        });
  }

  void beforeEachWrite(Runnable action) {
    beforeWrite = action;
  }

  /** The client of one process, whose methods return only when they have their result. */
  private final class BlockingClient implements EventClient {
    private final Node process;
    private final EventClient client;

    private BlockingClient(Host server) {
      this.process = server.process();
      this.client = nodeOf(server).client();
    }

    @Override
    public GroupLayout layout() {
      return client.layout();
    }

    @Override
    public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
      if (request instanceof EventRequest.Fenced || request instanceof Undelete) {
        beforeWrite.run();
      }
      return runOn(process, () -> client.ask(request, timeout));
    }

    @Override
    public CompletionStage<DeletionHolds> holds(boolean mayBeStale, Duration timeout) {
      return runOn(process, () -> client.holds(mayBeStale, timeout));
    }
  }

  private static JournalNode nodeOf(Host server) {
    return JournalNode.get(server.process().system());
  }

  private <R> CompletableFuture<R> runOn(Node process, Supplier<CompletionStage<R>> send) {
    var reply = CompletableFuture.supplyAsync(send, process::execute).thenCompose(it -> it);
    var deadline = hosts.time().plus(REPLY_TIMEOUT);
    try {
      hosts.world().runUntil(() -> reply.isDone() || !process.isAlive(), deadline.toNanos());
    } catch (RuntimeException failureOfRun) {
      throw new AssertionError(failureOfRun); // It must not pass for a failure of the command.
    }
    return reply.isDone()
        ? reply
        : CompletableFuture.failedFuture(new IllegalStateException(process + " does not answer."));
  }

  /** Empty if the command fails, which is no mistake while there are faults. */
  private <R> Optional<R> command(Host server, Object name, Function<EntityChanges, R> body) {
    if (!server.isRunning()) {
      return Optional.empty();
    }
    hosts.note(server.process(), () -> "OPERATOR " + name);
    var store =
        new EntityChanges(new BlockingClient(server), Host.REQUEST_TIMEOUT, Namespace.DEFAULT);
    try {
      var result = body.apply(store);
      hosts.note(server.process(), () -> "OPERATOR gets " + result);
      return Optional.of(result);
    } catch (RuntimeException failure) {
      if (LoggedErrors.isMistake(failure)) {
        throw failure;
      }
      hosts.note(server.process(), () -> "OPERATOR gets " + failure);
      return Optional.empty();
    }
  }

  /** The check for entities in use asks Cluster Sharding, which simulated hosts do not run. */
  private static CleanupRun runOf(Host server, CleanupScope cleanup, EntityChanges store) {
    return new CleanupRun(server.process().system(), cleanup, store, (entities, timeout) -> {});
  }

  Optional<Preview> preview(Host server, CleanupScope cleanup) {
    return command(
            server,
            "previews " + cleanup,
            store -> CleanupRun.previewAll(runOf(server, cleanup, store)::preview))
        .map(report ->
            new Preview(
                cleanup,
                report,
                RepairLoad.IDS.stream().collect(Collectors.toMap(id -> id, oracle::entity))));
  }

  Optional<RepairReport> confirm(Host server, Preview preview) {
    var cleanup = preview.cleanup();
    var permits = new LinkedHashMap<String, RepairOracle.Permit>();
    for (var change : preview.report().with(Status.PLANNED)) {
      var previewed = preview.entities().get(change.id());
      permits.put(change.id(), oracle.permitCleanup(change, previewed, cleanup));
    }
    var result =
        command(
            server,
            "confirms " + permits.values(),
            store -> CleanupRun.applyAll(preview.report(), runOf(server, cleanup, store)::apply));
    result.ifPresent(
        report -> permits.forEach((id, permit) -> oracle.ended(permit, isDone(report, id))));
    return result;
  }

  private static boolean isDone(RepairReport report, String id) {
    return report.with(Status.DONE).stream().anyMatch(it -> it.id().equals(id));
  }

  /**
   * Previews the replacement of a stored event, and confirms it unless it is refused.
   *
   * @param index of the event among those that the entity has now
   */
  Optional<RepairReport> replace(Host server, String id, int index, Set<RepairOption> options) {
    var history = oracle.entity(id).history();
    var old = history.events().get(index);
    var text = load.newText("correction");
    var replacement =
        new EventReplacement(
            id,
            old.sequenceNr(),
            history.offsets().get(index),
            old.payload().sha256(),
            stored -> StoredEntity.payloadOf(text),
            options);
    var system = server.process().system();
    var preview =
        command(
            server, "previews " + text, it -> replacement.run(system, it, /* isPreview= */ true));
    if (preview.filter(it -> !it.with(Status.PLANNED).isEmpty()).isEmpty()) {
      return preview;
    }
    var permit = oracle.permitReplacement(preview.get().changes().get(0), old, options);
    var result =
        command(
            server,
            "confirms " + permit,
            it -> replacement.run(system, it, /* isPreview= */ false));
    result.ifPresent(report -> oracle.ended(permit, isDone(report, id)));
    result.filter(report -> isDone(report, id)).ifPresent(done -> oracle.acknowledged(text));
    return result;
  }

  /**
   * @param copy the entity as the command line would read it from the archive
   * @return whether the command has reported success
   */
  boolean undelete(Host server, String id, StoredEntity copy) {
    return command(
            server,
            "undeletes " + id,
            store -> {
              var request = copy.undelete(id, store.await(store.inspect(id)).highest());
              var texts = oracle.permitUndeletion(request);
              store.await(store.write("undelete the entity", request));
              texts.forEach(oracle::acknowledged);
              return texts;
            })
        .isPresent();
  }

  /**
   * Runs {@code ctl erase}. If all nodes confirm it, none may have a payload that was deleted
   * before.
   *
   * @return whether all nodes have confirmed the erasure in time
   */
  boolean erase(Host server, Duration patience) {
    var deleted = oracle.deletedTexts();
    var process = server.process();
    var request = ErasureRequest.ofAll();
    var deadline = hosts.time().plus(patience);
    var isConfirmed =
        command(
                server,
                "erases",
                store -> {
                  var erasure = nodeOf(server).maintenance().erasure();
                  CompletionStages.await(runOn(process, () -> erasure.begin(request)));
                  while (hosts.time().compareTo(deadline) < 0) {
                    var progress =
                        CompletionStages.await(runOn(process, () -> erasure.progress(request)));
                    if (progress.remaining().isEmpty()) {
                      return true;
                    }
                    hosts.note(process, () -> "OPERATOR waits for " + progress.remaining());
                    hosts.runFor(Duration.ofSeconds(1));
                  }
                  return false;
                })
            .orElse(false);
    if (isConfirmed) {
      for (var host : hosts.running()) {
        assertThat(files.placesWithAny(deleted, host)).as("erased data on %s", host).isEmpty();
      }
    }
    return isConfirmed;
  }
}
