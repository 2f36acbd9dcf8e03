package io.pekkoraft.tool.dashboard;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.MessageListeners;
import io.pekkoraft.javadsl.RaftAdmin;
import io.pekkoraft.tool.dashboard.GroupStateJson.ObservedPeer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.stream.BoundedSourceQueue;
import org.apache.pekko.stream.QueueOfferResult;

/**
 * The actor that observes a Raft group and sends updates to the browser pages that are connected to
 * the {@link Dashboard}. Apart from control messages, such as a notice that a page has missed
 * updates, there are three kinds of update: Raft events such as role changes, periodic frames with
 * the states of the peers, and samples of the messages between the peers.
 *
 * <p>The actor polls the peers and samples their messages only while at least one page is
 * connected. It records the Raft events even while no page is connected, so that a page that
 * connects later can show the recent ones.
 */
final class GroupObserver extends AbstractBehavior<GroupObserver.Message> {
  /**
   * The time to wait for a peer's status together with its last log entries. If no reply arrives in
   * this time, the observer requests only the status.
   */
  private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(1);

  private final RaftAdmin admin;
  private final String groupName;
  private final DashboardSettings settings;
  private final TimerScheduler<Message> timers;
  private final EntryLabels labels;
  private final ServerSentEvent hello;
  private final MessageSampler messageSampler;
  private final EventHistory history;
  private final List<ConnectedPage> pages = new ArrayList<>();
  private final SortedMap<PeerId, ObservedPeer> observedPeers = new TreeMap<>();
  private final Set<PeerId> pendingPolls = new HashSet<>();

  sealed interface Message {}

  /**
   * Connects a browser page, which receives its updates through {@code queue}.
   *
   * @param lastEventId the id of the last event that the page received before it reconnected, or
   *     empty if that id is unknown, as it is for a new page
   */
  record ConnectPage(BoundedSourceQueue<List<ServerSentEvent>> queue, Optional<String> lastEventId)
      implements Message {}

  private record EventPublished(RaftEvent event) implements Message {}

  private record Poll() implements Message {}

  private record PublishSamples() implements Message {}

  private record Polled(ObservedPeer observedPeer) implements Message {}

  private GroupObserver(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      Dashboard.Setup setup,
      EntryLabels labels) {
    super(context);
    this.timers = timers;
    this.admin = setup.group().admin();
    this.groupName = admin.name();
    this.settings = setup.settings();
    this.labels = labels;
    this.hello = DashboardMessages.hello(groupName, setup.peerControls(), setup.raft(), settings);
    this.messageSampler = new MessageSampler(groupName, settings.maxMessages());
    this.history =
        new EventHistory(Long.toString(System.currentTimeMillis(), 36), settings.keptEvents());
    var events = context.messageAdapter(RaftEvent.class, EventPublished::new);
    context.getSystem().eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, events));
  }

  static Behavior<Message> create(Dashboard.Setup setup, EntryLabels labels) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new GroupObserver(context, timers, setup, labels)));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(ConnectPage.class, this::onConnectPage)
        .onMessage(EventPublished.class, this::onEventPublished)
        .onMessage(Poll.class, poll -> onPoll())
        .onMessage(Polled.class, this::onPolled)
        .onMessage(PublishSamples.class, publish -> onPublishSamples())
        .build();
  }

  private Behavior<Message> onConnectPage(ConnectPage connect) {
    var page = new ConnectedPage(connect.queue());
    if (pages.size() >= settings.maxPages()) {
      // Send a heartbeat to detect and remove the pages that have disconnected.
      tellAll(ServerSentEvent.heartbeat());
    }
    if (pages.size() >= settings.maxPages()) {
      page.tell(DashboardMessages.tooManyPages());
      page.close();
      return this;
    }
    var firstUpdate = new ArrayList<>(List.of(hello));
    var replay = history.since(connect.lastEventId());
    if (replay.missed() > 0) {
      firstUpdate.add(DashboardMessages.lost(replay.missed()));
    }
    firstUpdate.addAll(replay.events());
    page.tell(firstUpdate);
    pages.add(page);
    if (pages.size() == 1) {
      startObserving();
    }
    return this;
  }

  private void startObserving() {
    observedPeers.clear();
    // Discard the sampler's measurements that are left over from the last time that a page was
    // connected.
    messageSampler.takeSamples();
    messageSampler.takeLatencies();
    MessageListeners.get(getContext().getSystem()).add(messageSampler);
    timers.startTimerAtFixedRate(new Poll(), Duration.ZERO, settings.frameInterval());
    timers.startTimerAtFixedRate(new PublishSamples(), settings.messagesInterval());
  }

  private void stopObserving() {
    MessageListeners.get(getContext().getSystem()).remove(messageSampler);
    timers.cancelAll();
  }

  /**
   * Sends an event to all pages, and removes the pages that have disconnected. When the last page
   * is removed, polling and sampling stop.
   */
  private void tellAll(ServerSentEvent event) {
    var before = pages.size();
    pages.removeIf(page -> !page.tell(event));
    if (before > 0 && pages.isEmpty()) {
      stopObserving();
    }
  }

  private Behavior<Message> onEventPublished(EventPublished eventPublished) {
    if (eventPublished.event().group().equals(groupName)) {
      var json = DashboardMessages.event(eventPublished.event(), System.currentTimeMillis());
      tellAll(history.add(json.toString()));
    }
    return this;
  }

  private Behavior<Message> onPublishSamples() {
    var samples = messageSampler.takeSamples();
    if (samples.total() > 0) {
      tellAll(DashboardMessages.messageSamples(samples, isolated()));
    }
    return this;
  }

  private TreeSet<PeerId> isolated() {
    return new TreeSet<>(FaultInjection.get(getContext().getSystem()).isolated(groupName));
  }

  /**
   * Requests the state of each peer that has no poll in flight. If any peer has not answered the
   * previous poll, the known states are published first, so that one slow peer does not delay the
   * updates of the pages.
   */
  private Behavior<Message> onPoll() {
    if (!pendingPolls.isEmpty()) {
      publishState();
    }
    var peers = admin.peers();
    // Forget the states of former peers.
    observedPeers.keySet().retainAll(peers);
    for (var peer : peers) {
      if (pendingPolls.add(peer)) {
        getContext()
            .pipeToSelf(
                poll(peer),
                (observedPeer, failure) ->
                    new Polled(
                        failure == null ? observedPeer : ObservedPeer.of(peer, Optional.empty())));
      }
    }
    return this;
  }

  private CompletionStage<ObservedPeer> poll(PeerId peer) {
    return GroupPeers.inspect(
            getContext().getSystem(), groupName, peer, settings.logEntries(), INSPECT_TIMEOUT)
        .thenCompose(details ->
            details
                .<CompletionStage<ObservedPeer>>map(
                    found -> CompletableFuture.completedStage(ObservedPeer.of(peer, found)))
                .orElseGet(
                    () -> admin.status(peer).thenApply(status -> ObservedPeer.of(peer, status))));
  }

  private Behavior<Message> onPolled(Polled polled) {
    pendingPolls.remove(polled.observedPeer().peer());
    observedPeers.put(polled.observedPeer().peer(), polled.observedPeer());
    if (pendingPolls.isEmpty()) {
      publishState();
    }
    return this;
  }

  private void publishState() {
    if (!pages.isEmpty() && !observedPeers.isEmpty()) {
      var now = System.currentTimeMillis();
      var frame =
          new GroupStateJson(
              groupName, now, observedPeers.values(), isolated(), messageSampler.takeLatencies());
      tellAll(DashboardMessages.message("frame", frame.json(labels)));
    }
  }

  /**
   * A browser page that is connected to the dashboard. An update that does not fit into the page's
   * buffer is dropped, and the next update that fits tells the page how many updates were dropped.
   */
  static final class ConnectedPage {
    private final BoundedSourceQueue<List<ServerSentEvent>> queue;
    private long droppedUpdates;

    ConnectedPage(BoundedSourceQueue<List<ServerSentEvent>> queue) {
      this.queue = queue;
    }

    /**
     * Sends an event to the page, or drops the event if the page's buffer is full.
     *
     * @return false if the page has disconnected
     */
    boolean tell(ServerSentEvent event) {
      return tell(
          droppedUpdates == 0
              ? List.of(event)
              : List.of(DashboardMessages.lost(droppedUpdates), event));
    }

    /**
     * Sends several events as one update, which occupies only one slot in the buffer. Returns false
     * if the page has disconnected.
     */
    private boolean tell(List<ServerSentEvent> events) {
      var result = queue.offer(events);
      droppedUpdates = result.isEnqueued() ? 0 : droppedUpdates + 1;
      return result.isEnqueued() || result.equals(QueueOfferResult.dropped());
    }

    void close() {
      queue.complete();
    }
  }
}
