package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.view.HandlerCall.Step;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.ApplicationValues;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.projection.View;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * An in-memory implementation of a view (a read model in the event store), for unit tests of the
 * projection handler that fills the view. The public class {@code InMemoryTables} delegates to this
 * class. Reads and writes follow the same rules as in the real event store, but run on a sorted
 * map, without Raft or a disk.
 */
public final class MemoryView<R> {
  /**
   * The maximum size of a batch, which is the set of writes that the event store puts into one Raft
   * command. The value is close to the limit that the real store derives from the default of {@code
   * pekko-raft.proposals.max-command-size}.
   */
  private static final int BATCH_BYTES = 190 << 10;

  private static final String INSTANCE = "test";

  private final ViewWriter writer;
  private final ViewReads<R> reads;

  private static final class Client implements EventClient {
    private final InMemoryEventGroup group =
        new InMemoryEventGroup(ProjectionRules.DECIDER, BATCH_BYTES, () -> 0);

    @Override
    public CompletionStage<DeletionHolds> holds(boolean mayBeStale, Duration timeout) {
      return ProjectionCalls.PROTOCOL.holds(this, mayBeStale, timeout);
    }

    @Override
    public GroupLayout layout() {
      return new GroupLayout(1);
    }

    @Override
    public synchronized <T> CompletionStage<T> ask(EventRequest<T> request, Duration timeout) {
      return CompletableFuture.completedStage(request).thenApply(group::execute);
    }
  }

  /**
   * Serializes the view's rows directly with a {@link PayloadCodec}. The journal plugin's
   * implementation of {@code ApplicationValues} needs the plugin's settings, which a unit test
   * should not have to provide.
   */
  record Values(PayloadCodec codec) implements ApplicationValues {
    @Override
    public CompletableFuture<Payload> encode(Object value, Consumer<Object> onReadBack) {
      return codec.encodeAsync(value, onReadBack);
    }

    @Override
    public CompletionStage<Object> decode(Payload payload) {
      return codec.decodeAsync(payload);
    }

    @Override
    public Optional<String> differenceOfRow(Object row, Object readBack) {
      return codec.differenceOfRow(row, readBack);
    }

    @Override
    public boolean hasAsyncSerializerFor(Object value) {
      return codec.hasAsyncSerializerFor(value);
    }

    @Override
    public <T> CompletionStage<T> forCaller(CompletionStage<T> stage) {
      return stage.toCompletableFuture();
    }
  }

  public MemoryView(ClassicActorSystemProvider system, View<R> view) {
    var stored = new StoredProjection(view.name(), new Client(), Duration.ZERO);
    var register =
        new Register(
            view.name(),
            0,
            INSTANCE,
            Optional.of(ViewWriter.indexIdsOf(view)),
            List.of(),
            ViewWriter.releaseOf(view),
            ViewWriter.tablesOf(view));
    var run = new InstanceRun(stored, INSTANCE, 0, CompletionStages.await(stored.write(register)));
    var typed = Adapter.toTyped(system.classicSystem());
    var codec = new ViewCodec(new Values(new PayloadCodec(typed)), view);
    this.writer = new ViewWriter(typed, run, codec);
    this.reads =
        new ViewReads<>(
            system, stored, codec, Optional.empty(), Optional.empty(), Namespace.DEFAULT);
  }

  /**
   * Runs a step, which is the application's handler applied to one envelope, and commits its
   * changes. If the step fails, this method throws the failure.
   */
  public synchronized void commit(Step step) {
    var result =
        CompletionStages.await(
            writer.commitSome(List.of(step), count -> List.of(), count -> List.of()));
    result
        .failure()
        .ifPresent(cause -> CompletionStages.await(CompletableFuture.failedFuture(cause)));
  }

  public ViewReads<R> reads() {
    return reads;
  }
}
