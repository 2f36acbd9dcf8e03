package io.pekkoraft.internal.core.group;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.SubscriberActor;
import io.pekkoraft.internal.core.group.client.SubscriberActor.Message;
import io.pekkoraft.internal.core.group.client.SubscriptionStart;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.stage.AbstractGraphStageWithMaterializedValue;
import org.apache.pekko.stream.stage.AbstractOutHandler;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStageLogic;

/**
 * The Pekko Streams source of a subscription to a group's notifications. A notification contains
 * the values that the state machine published while it applied one command.
 *
 * <p>Each materialization normally starts a {@link SubscriberActor}, which fetches the next page of
 * notifications when the stream has demand and has emitted the previous page. The values are
 * deserialized one notification at a time, on the stream's thread. The subscription is
 * <em>open</em> once the group has answered the actor's initial request. The materialized value
 * then completes with the log index after which notifications are delivered.
 */
public final class NotificationSource<T>
    extends AbstractGraphStageWithMaterializedValue<
        SourceShape<Notification<T>>, CompletionStage<LogIndex>> {
  private final Outlet<Notification<T>> out = Outlet.create("NotificationSource.out");
  private final SourceShape<Notification<T>> shape = SourceShape.of(out);
  private final GroupTransport peers;
  private final PeerSettings settings;
  private final Class<T> type;
  private final Supplier<SubscriptionStart> start;

  /**
   * Creates the source.
   *
   * @param start supplies the starting point of the subscription. It is called once for each
   *     materialization
   */
  public NotificationSource(
      GroupTransport peers,
      PeerSettings settings,
      Class<T> type,
      Supplier<SubscriptionStart> start) {
    this.peers = peers;
    this.settings = settings;
    this.type = type;
    this.start = start;
  }

  @Override
  public SourceShape<Notification<T>> shape() {
    return shape;
  }

  @Override
  public Pair<GraphStageLogic, CompletionStage<LogIndex>> createLogicAndMaterializedValuePair(
      Attributes attributes) {
    var logic = new Logic();
    // Subscribe here rather than in preStart, which runs later. SubscriptionRegistry must know of
    // the subscription when the stream's run() returns. If the subscription has no start index, the
    // registry then normally delays newly proposed commands until the subscription is open, so that
    // the subscriber does not miss their notifications.
    logic.subscribe(start.get());
    return Pair.create(logic, logic.opened.copy());
  }

  private final class Logic extends GraphStageLogic implements SubscriberActor.Listener {
    private final SubscriptionRegistry subscriptions = SubscriptionRegistry.get(peers.system());
    private final CommandCodec codec =
        new PekkoCommandCodec(SerializationExtension.get(peers.system()));
    private final CompletableFuture<LogIndex> opened = new CompletableFuture<>();
    private final Queue<SerializedNotification> page = new ArrayDeque<>();
    private final AsyncCallback<List<SerializedNotification>> onPage =
        createAsyncCallback(this::onPage);
    private final AsyncCallback<RaftException> onFailure = createAsyncCallback(this::failStage);
    private Optional<ActorRef<Message>> actor = Optional.empty();

    private Logic() {
      super(shape);
      setHandler(
          out,
          new AbstractOutHandler() {
            @Override
            public void onPull() {
              emitOrFetch();
            }
          });
    }

    private void subscribe(SubscriptionStart from) {
      var system = peers.system();
      if (!subscriptions.tryAdd(settings.notifications().maxSubscribers())) {
        fail(tooManySubscribers());
        return;
      }
      var setup =
          new ClientSetup(
              peers.group(),
              peers::all,
              settings,
              peers,
              SystemClock.of(system)::nanoTime,
              new SplittableRandom(ThreadLocalRandom.current().nextLong()));
      actor =
          Optional.of(
              system.systemActorOf(
                  SubscriberActor.create(setup, from, this, SystemClock.of(system).isManual()),
                  "raft-subscriber-" + subscriptions.nextNumber(),
                  RaftDispatchers.CLIENTS));
      if (from.after().isEmpty()) {
        subscriptions.holdCommandsUntil(peers.group(), opened);
      }
    }

    private void onPage(List<SerializedNotification> notifications) {
      page.addAll(notifications);
      emitOrFetch();
    }

    private void emitOrFetch() {
      while (!page.isEmpty()) {
        var notification = page.remove().decode(type, codec);
        if (notification.isPresent()) {
          push(out, notification.get());
          return;
        }
      }
      actor.ifPresent(subscriber -> subscriber.tell(Message.FETCH));
    }

    @Override
    public void postStop() {
      actor.ifPresent(subscriber -> subscriber.tell(Message.CANCEL));
    }

    // The SubscriberActor calls the following methods on its own thread, not on the stream's
    // thread.

    @Override
    public void opened(LogIndex after) {
      opened.completeAsync(() -> after, RaftDispatchers.clients(peers.system()));
    }

    @Override
    public void received(List<SerializedNotification> notifications) {
      onPage.invoke(notifications);
    }

    @Override
    public void ended(Optional<RaftException> failure) {
      subscriptions.remove();
      fail(failure.orElseGet(NotificationSource.this::stopped));
    }

    private void fail(RaftException failure) {
      onFailure.invoke(failure);
      RaftDispatchers.clients(peers.system()).execute(() -> opened.completeExceptionally(failure));
    }
  }

  private SubscriptionFailed tooManySubscribers() {
    return new SubscriptionFailed(
        SubscriptionFailed.Reason.TOO_MANY_SUBSCRIBERS,
        "This actor system has "
            + settings.notifications().maxSubscribers()
            + " subscriptions, which is its limit. Cancel some, or share one with a BroadcastHub.");
  }

  private SubscriptionFailed stopped() {
    return new SubscriptionFailed(
        SubscriptionFailed.Reason.UNAVAILABLE,
        "The subscription to group "
            + peers.group()
            + " was cancelled, or its actor system is terminating.");
  }
}
