package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.time.Duration;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Lets the readers of a view (a read model in the event store) wait until the view includes a given
 * write. A write can be acknowledged before the view's projection has processed it, so a read
 * immediately after the write might not reflect it.
 *
 * <p>This class validates the arguments and schedules the timeout. It creates a {@link ViewWait}
 * for each call, which decides when the view has caught up. This class is thread-safe.
 */
final class ViewWaits {
  /**
   * The maximum timeout of a wait. A limit is needed because Pekko's scheduler rejects much longer
   * delays.
   */
  private static final Duration MAX_WAIT = Duration.ofDays(30);

  private final ActorSystem<?> system;
  private final Namespace namespace;
  private final PluginStore store;
  private final StoredProjection stored;

  ViewWaits(ClassicActorSystemProvider system, StoredProjection stored, String journalPluginId) {
    this.system = Adapter.toTyped(system.classicSystem());
    this.store = PluginStore.get(system);
    this.namespace = PluginStore.of(system, journalPluginId).namespace();
    this.stored = stored;
  }

  CompletionStage<Done> awaitEvent(String persistenceId, long sequenceNr, Duration timeout) {
    var id =
        namespace.qualify(Objects.requireNonNull(persistenceId, "persistenceId must not be null"));
    if (sequenceNr < 1) {
      throw new IllegalArgumentException(
          "sequenceNr must be positive, but was " + sequenceNr + ".");
    }
    return await(timeout, clock -> ViewWait.forEvent(stored, id, sequenceNr, timeout, clock));
  }

  CompletionStage<Done> awaitCurrent(Collection<String> sources, Duration timeout) {
    if (sources.isEmpty()) {
      throw new IllegalArgumentException(
          "Name the tags or the entity types that the view reads. Otherwise the wait could end"
              + " before an instance of its projection has started.");
    }
    var names = sources.stream().map(namespace::qualify).toList();
    return await(timeout, clock -> ViewWait.forCurrent(stored, names, timeout, clock));
  }

  private CompletionStage<Done> await(Duration timeout, Function<LongSupplier, ViewWait> begin) {
    if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(MAX_WAIT) > 0) {
      throw new IllegalArgumentException(
          "timeout must be positive and at most 30 days, but was " + timeout + ".");
    }
    var wait = begin.apply(LocalAsk.in(system)::nanoTime);
    var timer =
        SchedulerTimers.once(
            system.scheduler(), timeout, wait::expire, RaftDispatchers.clients(system));
    var result = store.forCaller(wait.result);
    result.whenComplete((done, failure) -> {
      timer.cancel();
      wait.result.cancel(false); // Stop the wait if the caller has cancelled the result.
    });
    return result;
  }
}
