package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.JournalDispatchers;
import io.pekkoraft.internal.projection.runtime.SourceOrder.Guarantee;
import io.pekkoraft.internal.projection.view.LocalInstances;
import io.pekkoraft.internal.store.client.PayloadCodec;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.projection.internal.ActorHandlerInit;
import org.apache.pekko.projection.internal.HandlerAdapter;
import org.apache.pekko.projection.scaladsl.Handler;
import org.apache.pekko.stream.javadsl.Flow;
import scala.Function0;

/**
 * The processing strategy for a projection whose handler has its effects outside the event store,
 * for example in another database.
 *
 * <p>These effects cannot be committed atomically with the offset, so a crash can occur between the
 * two. The {@link Mode} determines the consequence. If the offset is stored after the handler call,
 * the restarted projection processes the envelope again (at least once). If the offset is stored
 * before the call, the restarted projection omits the envelope (at most once).
 *
 * @param <A> the argument type of the handler: a single envelope, or a group of envelopes
 */
public final class HandlerProcessing<E, A> extends ProcessingStrategy<E> {
  /**
   * Determines when the offset is stored. {@code AT_LEAST_ONCE} stores it after the handler has
   * processed an envelope, possibly once for several envelopes. {@code AT_MOST_ONCE} stores it
   * before each call of the handler. {@code GROUPED} passes a group of envelopes to the handler,
   * and stores the offset afterwards.
   */
  public enum Mode {
    AT_LEAST_ONCE,
    AT_MOST_ONCE,
    GROUPED
  }

  private final Mode mode;
  private final Function<List<E>, A> argumentOf;

  private final Function0<Handler<A>> factory;

  public HandlerProcessing(
      Mode mode, Function0<Handler<A>> factory, Function<List<E>, A> argumentOf) {
    this.mode = mode;
    this.argumentOf = argumentOf;
    this.factory = factory;
  }

  public static <E> ProcessingStrategy<E> ofSingle(Mode mode, Function0<Handler<E>> factory) {
    return new HandlerProcessing<E, E>(mode, factory, envelopes -> envelopes.get(0));
  }

  public static <A> Function0<Handler<A>> adapt(
      Supplier<? extends org.apache.pekko.projection.javadsl.Handler<A>> factory) {
    return () -> HandlerAdapter.apply(factory.get());
  }

  @Override
  Guarantee guarantee() {
    return mode == Mode.AT_MOST_ONCE ? Guarantee.AT_MOST_ONCE : Guarantee.AT_LEAST_ONCE;
  }

  @Override
  Started<E> create(ProjectionRun<?, E> run, boolean isStepwise) {
    return new Calls(run, factory.apply());
  }

  private final class Calls implements Started<E> {
    final ProjectionRun<?, E> run;
    final Handler<A> handler;
    final HandlerRecovery<E> recovery;

    Calls(ProjectionRun<?, E> run, Handler<A> handler) {
      this.run = run;
      this.handler = handler;
      this.recovery = new HandlerRecovery<>(run, mayRepeat());
    }

    @Override
    public CompletionStage<Done> start() {
      if (handler instanceof ActorHandlerInit<?> withActor) {
        spawn(withActor);
      }
      return PayloadCodec.toJava(handler.start());
    }

    /**
     * Spawns the actor of an actor-based handler. Pekko Projection 1.0.0 cannot be left to do this,
     * because its code for spawning the actor calls a method that later versions of Pekko no longer
     * have.
     */
    <T> void spawn(ActorHandlerInit<T> withActor) {
      var supervised =
          Behaviors.supervise(withActor.behavior()).onFailure(SupervisorStrategy.restart());
      var name = LocalInstances.get(run.system).newActorName("raft-projection-handler");
      withActor.setActor(
          run.system.systemActorOf(supervised, name, JournalDispatchers.PROJECTIONS));
    }

    @Override
    public CompletionStage<Done> stop() {
      return PayloadCodec.toJava(handler.tryStop())
          .whenComplete((done, failure) -> {
            if (handler instanceof ActorHandlerInit<?> withActor) {
              Adapter.toClassic(withActor.getActor()).tell(PoisonPill.getInstance(), null);
            }
          });
    }

    @Override
    public Flow<ReceivedEnvelope<E>, Done, NotUsed> flow() {
      var envelopes = Flow.<ReceivedEnvelope<E>>create();
      return switch (mode) {
        case AT_LEAST_ONCE ->
            envelopes
                .mapAsync(1, one -> run.awaited(process(one)).thenApply(done -> one))
                .via(savingOffsets(run));
        case AT_MOST_ONCE ->
            envelopes.mapAsync(1, one -> run.awaited(processAtMostOnce(one.withFinalOffset())));
        case GROUPED ->
            envelopes
                .via(run.options.groups(run.system).<ReceivedEnvelope<E>>flow(any -> false))
                .mapAsync(
                    1,
                    group -> run.awaited(processGroup(group, run.skips.isOrdered(group.get(0)))));
      };
    }

    CompletionStage<Done> process(ReceivedEnvelope<E> one) {
      return recovery
          .apply(one, () -> call(List.of(one)))
          .thenApply(skip -> {
            skip.ifPresentOrElse(it -> run.skips.add(one, it), () -> processed(List.of(one)));
            return Done.done();
          });
    }

    /**
     * Stores the offset of an envelope, and then calls the handler. If the handler fails and the
     * envelope is skipped, a second commit is needed to add it to the stored list of skipped
     * envelopes, which is normally updated together with the offset.
     *
     * <p>The envelope remains pending until these steps have finished. Otherwise {@link
     * DroppedEntries} could write the offset at the same time as the second commit, and the store
     * would reject one of the two writes.
     */
    CompletionStage<Done> processAtMostOnce(ReceivedEnvelope<E> one) {
      return run.saveBefore(one)
          .thenCompose(saved ->
              process(one)
                  .thenCompose(done -> saveIfSkipped(one))
                  .whenComplete((done, failure) -> run.intake.committedUpTo(one)));
    }

    CompletionStage<Done> saveIfSkipped(ReceivedEnvelope<E> one) {
      return run.skips.has(one)
          ? run.save(Stream.of(one.offset()))
          : CompletableFuture.completedStage(Done.done());
    }

    /**
     * Processes a group of envelopes and stores its offset. A failing group is never skipped as a
     * whole. If Pekko's {@code HandlerRecoveryStrategy} would skip it, it is split in half
     * repeatedly, so that only the envelopes that fail on their own are skipped.
     *
     * <p>The failure of a group is reported at its first envelope. An operator therefore asks to
     * skip that envelope, even if a later envelope is the cause.
     *
     * @param isSearch true if an operator has asked to skip the first envelope of the original
     *     group. A failing group is then split regardless of the strategy, in order to find the
     *     envelope that fails. That envelope may turn out to be a later one, which the operator's
     *     request does not cover. The strategy then decides whether it is skipped or the projection
     *     instance fails
     */
    CompletionStage<Done> processGroup(List<ReceivedEnvelope<E>> group, boolean isSearch) {
      if (group.size() == 1) {
        return process(group.get(0)).thenCompose(done -> run.saveAfter(group));
      }
      CompletionStage<Boolean> succeeds =
          isSearch
              ? run.backOnExecutor(call(group)).thenApply(Optional::isEmpty)
              : recovery.apply(group.get(0), () -> call(group)).thenApply(Optional::isEmpty);
      return succeeds.thenCompose(isProcessed -> {
        if (isProcessed) {
          processed(group);
          return run.saveAfter(group);
        }
        var half = group.size() / 2;
        return processGroup(group.subList(0, half), isSearch)
            .thenCompose(done -> processGroup(group.subList(half, group.size()), isSearch));
      });
    }

    void processed(List<ReceivedEnvelope<E>> group) {
      group.forEach(it -> run.tell(observer -> observer.afterProcess(run.id, it.envelope())));
    }

    CompletionStage<Optional<Throwable>> call(List<ReceivedEnvelope<E>> group) {
      var argument = argumentOf.apply(group.stream().map(ReceivedEnvelope::envelope).toList());
      return CompletableFuture.completedFuture(argument)
          .thenCompose(it -> PayloadCodec.toJava(handler.process(it)))
          .handle((done, failure) -> Optional.ofNullable(ExceptionCauses.unwrapped(failure)));
    }
  }
}
