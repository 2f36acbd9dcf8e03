package io.pekkoraft.tool.demo;

import static io.pekkoraft.internal.node.http.AdminDirectives.withToken;
import static io.pekkoraft.tool.demo.KeyValueRoute.badRequest;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.internal.node.http.RaftJson;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.dashboard.ServerSentEvents;
import io.pekkoraft.tool.demo.KeyValue.Change;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The HTTP route with which a client of the key-value demo watches keys for changes. {@code GET
 * /watch?key=K} and {@code GET /watch?prefix=P} stream the changes as server-sent events, in the
 * order of the Raft log. The event for a change has the log index of that change as its id.
 *
 * <p>The stream starts after the index in the {@code Last-Event-ID} header. Without that header, it
 * starts after the index in {@code ?after=}, and without either, at the current index. The stream
 * never skips a change: if the Raft group cannot supply the next change, the stream sends an event
 * of type {@code failed} and completes.
 */
final class WatchRoute extends AllDirectives {
  /**
   * The maximum time for which an event may wait for the client to read it. After this time, the
   * stream is terminated.
   */
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(30);

  private final RaftGroup group;

  WatchRoute(RaftGroup group) {
    this.group = group;
  }

  Route route() {
    return path("watch", () -> get(() -> withToken(() -> extractRequest(this::watch))));
  }

  private Route watch(HttpRequest request) {
    var parameters = KeyValueRoute.parameters(request, "key", "prefix", "after");
    var isWatched = watchedKeys(parameters);
    var after =
        request
            .getHeader("Last-Event-ID")
            .map(header -> header.value())
            .or(() -> Optional.ofNullable(parameters.get("after")))
            .map(WatchRoute::index);
    return onSuccess(
        after
            .<CompletionStage<LogIndex>>map(CompletableFuture::completedStage)
            .orElseGet(this::now),
        start ->
            ServerSentEvents.route(
                ServerSentEvents.live(events(isWatched, start), CLIENT_TIMEOUT)));
  }

  private static Predicate<String> watchedKeys(Map<String, String> parameters) {
    var key = parameters.get("key");
    var prefix = parameters.get("prefix");
    if ((key == null) == (prefix == null)) {
      throw badRequest("A watch needs either ?key=KEY or ?prefix=PREFIX. The prefix may be empty.");
    }
    return key != null ? key::equals : changed -> changed.startsWith(prefix);
  }

  private static LogIndex index(String text) {
    if (!text.matches("\\d{1,18}")) {
      throw badRequest(
          "The parameter ?after= and the header Last-Event-ID must be a log index: the id of an"
              + " event, or the Raft-Index header of a response.");
    }
    return LogIndex.of(Long.parseLong(text));
  }

  private CompletionStage<LogIndex> now() {
    return group.readWithIndex(new KeyValue.Get("")).thenApply(IndexedResult::index);
  }

  private Source<ServerSentEvent, NotUsed> events(Predicate<String> isWatched, LogIndex start) {
    return group
        .subscribe(Change.class, start)
        .statefulMapConcat(() -> new Selection(isWatched)::eventsOf)
        .prepend(Source.single(position(start)))
        .recover(
            new PFBuilder<Throwable, ServerSentEvent>()
                .match(RaftException.class, WatchRoute::failed)
                .build());
  }

  /**
   * Selects the changes of the keys that one client watches. While only other keys change, this
   * class occasionally emits a {@code position} event with the log index that the watch has
   * reached, which advances the client's last event id. The peers keep only a limited buffer of
   * recent changes, which all keys share. Without the {@code position} events, a client that
   * watches a rarely changed key might be unable to resume, because the peers might already have
   * discarded the changes that follow the client's last event id.
   */
  private static final class Selection {
    private static final int SKIPPED_BYTES_PER_POSITION = 64 * 1024;

    /**
     * The approximate size of a change in the peers' buffers of recent changes, excluding its key
     * and its value.
     */
    private static final int OVERHEAD_BYTES = 128;

    private final Predicate<String> isWatched;
    private int skippedBytes;

    private Selection(Predicate<String> isWatched) {
      this.isWatched = isWatched;
    }

    private List<ServerSentEvent> eventsOf(Notification<Change> notification) {
      var change = notification.values().get(0); // Each command changes one key.
      if (isWatched.test(change.key())) {
        skippedBytes = 0;
        return List.of(changed(notification.index(), change));
      }
      skippedBytes += OVERHEAD_BYTES + change.key().length() + change.value().orElse("").length();
      if (skippedBytes < SKIPPED_BYTES_PER_POSITION) {
        return List.of();
      }
      skippedBytes = 0;
      return List.of(position(notification.index()));
    }
  }

  private static ServerSentEvent changed(LogIndex index, Change change) {
    var data = RaftJson.object().put("key", change.key());
    change.value().ifPresent(value -> data.put("value", value));
    var type = change.kind().name().toLowerCase(Locale.ROOT);
    return ServerSentEvent.create(data.toString(), type, Long.toString(index.value()));
  }

  private static ServerSentEvent position(LogIndex index) {
    return ServerSentEvent.create("{}", "position", Long.toString(index.value()));
  }

  private static ServerSentEvent failed(RaftException failure) {
    var reason =
        failure instanceof SubscriptionFailed failed
            ? failed.reason()
            : SubscriptionFailed.Reason.UNAVAILABLE;
    var readAgain =
        " Read the keys again, and start a new watch with ?after= set to the Raft-Index header of"
            + " that response.";
    var detail =
        switch (reason) {
          case UNAVAILABLE, TOO_MANY_SUBSCRIBERS ->
              "No peer is available to serve the watch, or there are too many watches. Resume the"
                  + " watch later.";
          case VALUES_DISCARDED ->
              "The peers no longer have the changes that this watch needs next." + readAgain;
          case NO_SUCH_INDEX ->
              "The store has not reached the log index after which the watch should start."
                  + readAgain;
          case OTHER_GROUP ->
              "The store was restored or re-created, so the log index of this watch refers to a"
                  + " different log."
                  + readAgain;
          case NOT_DESERIALIZABLE ->
              "This node can't deserialize a change. Watch on a node that runs a newer release.";
        };
    var data = RaftJson.object().put("reason", reason.name()).put("detail", detail);
    return ServerSentEvent.create(data.toString(), "failed");
  }
}
