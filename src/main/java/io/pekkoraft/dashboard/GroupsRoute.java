package io.pekkoraft.dashboard;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.RaftStatus.FollowerStatus;
import io.pekkoraft.http.RaftJson;
import io.pekkoraft.internal.runtime.LocalPeerStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.coding.Coder;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * {@code GET /raft/groups} returns the groups that have a responding peer in this actor system,
 * sorted by name. Values that are unknown in this actor system are {@code null}.
 */
final class GroupsRoute extends AllDirectives {
  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MAX_CACHE_AGE = Duration.ofSeconds(1);

  /** Finds gzip in an {@code Accept-Encoding} header, unless its quality value is 0. */
  private static final Pattern GZIP =
      Pattern.compile("(?i)\\bgzip\\b(?!\\s*;\\s*q=0(\\.0*)?\\s*(,|$))");

  private final ActorSystem<?> system;
  private final AtomicReference<CachedResponse> cache = new AtomicReference<>();

  /**
   * @param askedAtNanos the time at which the peers were asked, by {@link System#nanoTime}
   */
  private record CachedResponse(long askedAtNanos, CompletionStage<String> json) {}

  GroupsRoute(ActorSystem<?> system) {
    this.system = system;
  }

  Route route() {
    return path(
        PathMatchers.segment("raft").slash("groups"),
        () ->
            get(
                () ->
                    optionalHeaderValueByName(
                        "Accept-Encoding", acceptEncoding -> respond(acceptEncoding))));
  }

  /**
   * Compresses the response if the client accepts gzip. Pekko HTTP can't negotiate the encoding
   * itself, because {@code RaftHttp} turns off the parsing of headers.
   */
  private Route respond(Optional<String> acceptEncoding) {
    Supplier<Route> uncompressedRoute =
        () -> completeWithFuture(groupsJson().thenApply(GroupsRoute::ok));
    return acceptEncoding.filter(GZIP.asPredicate()).isPresent()
        ? encodeResponseWith(List.of(Coder.Gzip), uncompressedRoute)
        : uncompressedRoute.get();
  }

  private static HttpResponse ok(String json) {
    return HttpResponse.create()
        .addHeader(RawHeader.create("Cache-Control", "no-store"))
        .withEntity(HttpEntities.create(ContentTypes.APPLICATION_JSON, json));
  }

  /** Asks the peers, unless the cached response is younger than {@link #MAX_CACHE_AGE}. */
  private CompletionStage<String> groupsJson() {
    var cachedResponse = cache.get();
    var now = System.nanoTime();
    if (cachedResponse == null || now - cachedResponse.askedAtNanos() > MAX_CACHE_AGE.toNanos()) {
      var json = LocalPeerStatus.ask(system, PEER_TIMEOUT).thenApply(GroupsRoute::json);
      var newResponse = new CachedResponse(now, json);
      return cache.compareAndSet(cachedResponse, newResponse) ? json : cache.get().json();
    }
    return cachedResponse.json();
  }

  private static String json(List<LocalPeerStatus.PeerReport> reports) {
    var statuses = reports.stream().flatMap(peerReport -> peerReport.status().stream()).toList();
    return json(statuses).toString();
  }

  static ObjectNode json(Collection<RaftStatus> statuses) {
    var groups =
        statuses.stream()
            .collect(Collectors.groupingBy(RaftStatus::group, TreeMap::new, Collectors.toList()));
    var json = RaftJson.object();
    var list = json.putArray("groups");
    groups.forEach((name, peers) -> addGroup(list, name, peers));
    return json;
  }

  private static void addGroup(ArrayNode list, String name, List<RaftStatus> peers) {
    var bestInformed =
        peers.stream()
            .max(
                Comparator.comparing(RaftStatus::isLeader)
                    .thenComparing(RaftStatus::term)
                    .thenComparing(status -> status.leader().isPresent()))
            .orElseThrow();
    var group =
        list.addObject()
            .put("group", name)
            .put("leader", bestInformed.leader().map(PeerId::value).orElse(null))
            .put("leads", bestInformed.isLeader())
            .put("quiescent", bestInformed.quiescent())
            .put("term", bestInformed.term().value())
            .put("commit", bestInformed.commitIndex().value())
            .put("last", bestInformed.lastIndex().value());
    if (bestInformed.isLeader()) {
      group.put("lag", lag(bestInformed));
    } else {
      group.putNull("lag");
    }
    var localPeers = group.putArray("localPeers");
    peers.stream().map(RaftStatus::id).sorted().forEach(id -> localPeers.add(id.value()));
  }

  /** The number of entries that the slowest follower has not acknowledged. */
  private static long lag(RaftStatus leader) {
    return leader.followers().values().stream()
        .map(FollowerStatus::matchIndex)
        .mapToLong(match -> leader.lastIndex().value() - match.value())
        .max()
        .orElse(0);
  }
}
