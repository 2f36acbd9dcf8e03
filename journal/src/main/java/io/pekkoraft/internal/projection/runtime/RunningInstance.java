package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.view.OffsetInspector;
import io.pekkoraft.internal.projection.view.OffsetMove;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.RunningProjection;
import org.apache.pekko.projection.RunningProjectionManagement;
import org.apache.pekko.projection.internal.ManagementState;
import scala.Option;
import scala.concurrent.ExecutionContextExecutor;
import scala.concurrent.Future;
import scala.jdk.javaapi.OptionConverters;

/**
 * A started projection instance, with the interfaces through which Pekko's {@code
 * ProjectionBehavior} and {@code ProjectionManagement} control it.
 *
 * <p>The envelopes are processed by {@link InstanceActor}s that this class spawns. The management
 * methods of this class only read and write the event store and do not involve those actors, so
 * they also respond while a handler is blocked. A <em>view</em> is a set of tables in the event
 * store that a projection fills, and a <em>rebuild</em> fills new rows from the first event while
 * readers are still served the old rows. This class is thread-safe.
 */
final class RunningInstance<O, E> implements RunningProjection, RunningProjectionManagement<O> {

  private final ActorSystem<?> system;
  private final StoreProjection<O, E> projection;
  private final ProjectionId id;
  private final Optional<String> key;
  private final PluginStore store;
  private final StoredProjection stored;
  private final ExecutionContextExecutor executor;

  /**
   * The actors of the instance. A projection without a view has one actor per instance. With a
   * view, there are two actors, so that one can run a rebuild while the other keeps the served rows
   * up to date; see {@link BuildSelector}.
   */
  private final List<InstanceActor.Handle> actors;

  RunningInstance(
      ActorSystem<?> system, StoreProjection<O, E> projection, StoredProjection stored) {
    this.system = system;
    this.projection = projection;
    this.id = projection.projectionId();
    this.key = Optional.of(id.key());
    this.store = PluginStore.get(system);
    this.stored = stored;
    this.executor = RaftDispatchers.clients(system);
    this.actors =
        BuildSelector.of(projection.processing).stream()
            .map(selector -> InstanceActor.spawn(system, projection, stored, selector))
            .toList();
  }

  @Override
  public Future<Done> stop() {
    var stopped = CompletionStages.all(actors.stream().map(InstanceActor.Handle::stop).toList());
    return PluginStore.toScala(stopped.thenApply(all -> Done.done()));
  }

  @Override
  public Future<Option<O>> getOffset() {
    return PluginStore.toScala(
        stored
            .state(key)
            .thenApplyAsync(
                state -> OptionConverters.toScala(offsetsIn(state).<O>latest()), executor));
  }

  /**
   * Sets or clears the stored offset. The operation is rejected if the projection has a view. If
   * the returned future fails, {@code ProjectionBehavior} logs the reason, and the caller of {@code
   * ProjectionManagement} receives no response.
   */
  @Override
  public Future<Done> setOffset(Option<O> offset) {
    if (projection.processing.indexes().isPresent()) {
      return PluginStore.toScala(
          CompletableFuture.failedStage(
              new IllegalStateException(
                  "The offset of "
                      + PrintableText.line(id.toString())
                      + " is not changed, because its view would lack events or count them twice."
                      + " Use rebuild, skip or setOffset of ProjectionAdmin, or of `pekko-raft"
                      + " ctl`.")));
    }
    return PluginStore.toScala(
        stored.state(Optional.empty()).thenComposeAsync(state -> move(state, offset), executor));
  }

  private CompletionStage<Done> move(ProjectionState state, Option<O> offset) {
    var move = new OffsetMove(system, stored, state, id.key());
    if (offset.isDefined() && offset.get() instanceof Sequence number && move.readsThisStore()) {
      return move.toOffset(number.value());
    }
    var buildNumber = state.header().buildNumber();
    return stored
        .write(new Register(id.name(), buildNumber, id.key(), Optional.empty(), List.of()))
        .thenCompose(registration -> stored.state(key))
        .thenApplyAsync(this::offsetsIn, executor)
        .thenComposeAsync(
            known ->
                offset.isEmpty()
                    ? move.commit(known.cleared(), "(cleared)")
                    : move.commit(
                        known.after(Stream.of(offset.get()), 0),
                        OffsetInspector.textOf(offset.get(), /* showsData= */ true)),
            executor);
  }

  private KnownOffsets offsetsIn(ProjectionState state) {
    var offsets = new KnownOffsets(store, id.key(), true);
    offsets.learn(state);
    return offsets;
  }

  @Override
  public Future<Option<ManagementState>> getManagementState() {
    return PluginStore.toScala(
        stored
            .state(key)
            .thenApply(state -> Option.apply(new ManagementState(state.pauseOf(key).isPaused()))));
  }

  @Override
  public Future<Done> setPaused(boolean isPaused) {
    return PluginStore.toScala(stored.setPaused(key, isPaused));
  }
}
