package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an outside client connected to the nodes of one group, as {@link GroupRoutes} advises.
 * Thread-safe.
 */
public final class GroupConnections {
  public static final Duration TICK = Duration.ofMillis(250);

  private static final Logger LOG = LoggerFactory.getLogger(GroupConnections.class);
  private static final int MAX_BACKOFF_TICKS = 8;
  private static final String CLOSED = "The client is closed.";

  private final String group;
  private final Dialer dialer;
  private final Serialization serialization;
  private final int maxFrameBytes;
  private final GroupRoutes rules;
  private final SequencedMap<Endpoint, Node> nodes = new LinkedHashMap<>();
  private volatile Reachable reachable = new Reachable(GroupId.NONE, List.of(), Map.of(), null);
  private volatile boolean hasLeaderAnswered;
  private long ticks;
  private boolean isClosed;

  /**
   * What requests need to know, as of the last change.
   *
   * @param whyReplaced the error for all requests while another group has taken the group's place.
   *     {@code peers} then lists peers of that group, so that a request is attempted and fails
   */
  record Reachable(
      GroupId groupId,
      List<PeerId> peers,
      Map<PeerId, NodeLink> links,
      @Nullable String whyReplaced) {}

  private static final class Node {
    private @Nullable NodeLink link;
    private String problem = "The connection is being opened.";
    private int backoffTicks = 1;
    private long nextDial;
  }

  /** Creates the connections of a client. The first {@link #tick} starts to open them. */
  public GroupConnections(
      String group,
      List<Endpoint> seeds,
      Dialer dialer,
      Serialization serialization,
      int maxFrameBytes) {
    this.group = group;
    this.dialer = dialer;
    this.serialization = serialization;
    this.maxFrameBytes = maxFrameBytes;
    this.rules = new GroupRoutes(seeds);
  }

  /** Must be called once every {@link #TICK}. */
  public void tick() {
    advance().forEach(NodeLink::tick);
    update();
  }

  private synchronized List<NodeLink> advance() {
    ticks++;
    if (hasLeaderAnswered) {
      hasLeaderAnswered = false;
      rules.forgetUnreported();
    }
    return nodes.values().stream()
        .flatMap(node -> Optional.ofNullable(node.link).stream())
        .toList();
  }

  /** Records that a peer has served a request that only the leader can serve. */
  void leaderAnswered() {
    if (!hasLeaderAnswered) {
      hasLeaderAnswered = true;
    }
  }

  /** Opens and closes connections outside the lock, because they call back into this class. */
  private void update() {
    plan().forEach(Runnable::run);
  }

  private synchronized List<Runnable> plan() {
    var actions = new ArrayList<Runnable>();
    rules.update(openViews());
    for (var each = nodes.entrySet().iterator(); each.hasNext(); ) {
      var node = each.next();
      if (isClosed || !rules.isKnown(node.getKey())) {
        Optional.ofNullable(node.getValue().link)
            .ifPresent(link -> actions.add(() -> link.closed("It is no longer needed.")));
        each.remove();
      }
    }
    for (var address : isClosed ? List.<Endpoint>of() : rules.nodesToDial()) {
      var node = nodes.computeIfAbsent(address, _ -> new Node());
      if (node.link == null && ticks >= node.nextDial) {
        var link = new NodeLink(address, group, serialization, maxFrameBytes, this::update);
        node.link = link;
        actions.add(() -> dialer.dial(address, link::opened, link));
      }
    }
    publish();
    return actions;
  }

  /** Returns the views of the open connections, and schedules new attempts for the closed ones. */
  private SequencedMap<Endpoint, GroupView> openViews() {
    var views = new LinkedHashMap<Endpoint, GroupView>();
    nodes.forEach((address, node) -> {
      var whyClosed = node.link == null ? null : node.link.whyClosed();
      var view = node.link == null ? null : node.link.view();
      if (whyClosed != null) {
        LOG.debug("The client of group {} has no connection to {}. {}", group, address, whyClosed);
        node.link = null;
        node.problem = whyClosed;
        node.nextDial = ticks + node.backoffTicks;
        node.backoffTicks = Math.min(2 * node.backoffTicks, MAX_BACKOFF_TICKS);
      } else if (view != null) {
        node.backoffTicks = 1;
        node.problem =
            view.groupId().equals(GroupId.NONE)
                ? "The node runs no peer of this group, or its peer is still starting."
                : "The node runs another group of this name.";
        views.put(address, view);
      }
    });
    return views;
  }

  private void publish() {
    var links = new TreeMap<PeerId, NodeLink>();
    rules
        .routes()
        .forEach((peer, address) ->
            Optional.ofNullable(nodes.get(address))
                .map(node -> node.link)
                .ifPresent(link -> links.put(peer, link)));
    var replacement = rules.replacement();
    var whyReplaced = replacement.map(this::whyReplaced).orElse(null);
    if (whyReplaced != null && reachable.whyReplaced() == null) {
      LOG.warn(whyReplaced);
    }
    var peers = replacement.map(other -> List.copyOf(other.here())).orElseGet(rules::peers);
    reachable = new Reachable(rules.groupId(), peers, links, whyReplaced);
  }

  private String whyReplaced(GroupView other) {
    return "This client uses group "
        + group
        + " with the id "
        + rules.groupId()
        + ", but its addresses now lead to a group with the id "
        + other.groupId()
        + ", which may lack acknowledged writes. If the group was restored, recovered or created"
        + " again on purpose, close this client and connect a new one. Otherwise, check whether"
        + " another cluster has taken over the addresses.";
  }

  Reachable reachable() {
    return reachable;
  }

  /** Returns the known peers, sorted by id. */
  public List<PeerId> peers() {
    return reachable.peers();
  }

  /** Explains why requests must wait for a peer, or returns empty if they need not. */
  public Optional<String> whyNoPeer() {
    var now = reachable;
    return now.links().isEmpty() && now.whyReplaced() == null
        ? Optional.of("The client reaches no peer. " + problems())
        : Optional.empty();
  }

  public Optional<String> whyUnreachable(PeerId peer) {
    return reachable.links().containsKey(peer)
        ? Optional.empty()
        : Optional.of("The client does not reach " + peer + ". " + problems());
  }

  private synchronized String problems() {
    return isClosed
        ? CLOSED
        : nodes.entrySet().stream()
            .filter(node -> !rules.routes().containsValue(node.getKey()))
            .map(node -> node.getKey() + ": " + node.getValue().problem)
            .collect(Collectors.joining(" "));
  }

  public void close() {
    markClosed();
    update();
  }

  private synchronized void markClosed() {
    isClosed = true;
  }
}
