package io.pekkoraft.tool.demo;

import com.fasterxml.jackson.annotation.JsonValue;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.node.http.ProblemException;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.tool.demo.NodeObserver.ObservedNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and kills the three nodes of the ticket office demo, which all run in this process. Each
 * node keeps its address and its data directory, in which it stores its Raft logs and events,
 * across restarts. A node that terminates on its own, because the cluster has downed it, is
 * restarted automatically.
 */
final class TicketOfficeNodes {
  private static final Logger LOG = LoggerFactory.getLogger(TicketOfficeNodes.class);
  private static final List<String> IDS = List.of("n1", "n2", "n3");

  private final Config config;
  private final Executor blockingExecutor;
  private final Path data;
  private final Map<String, NodeSlot> slots = new LinkedHashMap<>();

  /**
   * The ports that have been assigned to the nodes. A port stays reserved while its node is down.
   */
  private final Set<Integer> reservedPorts = new HashSet<>();

  /**
   * Assigns an address and a data directory to each node, without starting the nodes.
   *
   * @param config the configuration that all nodes share. Each node stores its data in a
   *     subdirectory of {@code pekko-raft.data-dir}
   * @param blockingExecutor the executor on which nodes are started
   */
  TicketOfficeNodes(Config config, Executor blockingExecutor) {
    this.config = sharedConfig(config);
    this.blockingExecutor = blockingExecutor;
    this.data = Path.of(config.getString("pekko-raft.data-dir"));
    IDS.forEach(this::addSlot);
  }

  private static Config sharedConfig(Config config) {
    return ConfigFactory.defaultOverrides()
        .withFallback(config.getConfig(TicketOfficeConfig.DEMO_NODES))
        .withFallback(config);
  }

  private void addSlot(String id) {
    var address =
        new Address("pekko", TicketOfficeNode.SYSTEM_NAME, TicketOfficeNode.HOST, freePort());
    // The web console of node nX uses the demo's HTTP port plus X, so that its URL stays the same
    // when the node restarts. If that port is in use, or the demo's port is 0, the console takes
    // any free port.
    var demoPort = config.getInt("pekko-raft.demo.port");
    var adminPort = demoPort == 0 ? 0 : demoPort + 1 + IDS.indexOf(id);
    slots.put(id, new NodeSlot(id, address, adminPort, data.resolve(id)));
  }

  /**
   * Finds a free Artery port for a node. The library sends its Raft messages over its own TCP
   * transport, which listens on the Artery port plus the setting {@code port-offset}, so that port
   * must be free too.
   */
  private int freePort() {
    var offset = config.getInt("pekko-raft.node.tcp.port-offset");
    try (var artery = new ServerSocket(0, 1, InetAddress.getByName(TicketOfficeNode.HOST))) {
      var port = artery.getLocalPort();
      return isFree(port + offset) && reservedPorts.add(port) && reservedPorts.add(port + offset)
          ? port
          : freePort(); // The rejected port is still bound, so the retry finds a different port.
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Can't find a free port on " + TicketOfficeNode.HOST + ": " + e, e);
    }
  }

  private static boolean isFree(int port) throws IOException {
    try (var socket = new ServerSocket(port, 1, InetAddress.getByName(TicketOfficeNode.HOST))) {
      return socket.isBound();
    } catch (BindException | IllegalArgumentException taken) {
      return false;
    }
  }

  private Config configOf(NodeSlot slot) {
    Map<String, Object> nodeSettings = new LinkedHashMap<>();
    nodeSettings.put("pekko.remote.artery.canonical.hostname", TicketOfficeNode.HOST);
    nodeSettings.put("pekko.remote.artery.canonical.port", slot.address().port().get());
    nodeSettings.put("pekko-raft.data-dir", slot.data().toString());
    // The setting probes-port opens a second HTTP port for health checks and metrics. Disable it on
    // the nodes, because the demo's HTTP server in this process uses that port if it is configured.
    nodeSettings.put("pekko-raft.http.probes-port", 0);
    return ConfigFactory.parseMap(nodeSettings, "the node")
        .withFallback(TicketOfficeConfig.cluster(addresses().toList(), slot.id()))
        .withFallback(config)
        .resolve();
  }

  /** Returns the ids of all nodes, including nodes that are down, in ascending order. */
  List<String> ids() {
    return List.copyOf(slots.keySet());
  }

  /**
   * Returns the current state of all nodes, including nodes that are down, in the order of their
   * ids.
   */
  List<ObservedNode> observedNodes() {
    return slots.values().stream().map(NodeSlot::observed).toList();
  }

  /**
   * Returns the slot of the node with the given id, whether or not the node is running.
   *
   * @throws ProblemException with the HTTP status 404 if there is no such node
   */
  NodeSlot slot(String id) {
    return Optional.ofNullable(slots.get(id))
        .orElseThrow(() ->
            new ProblemException(
                StatusCodes.NOT_FOUND,
                "There is no node " + id + ". The nodes are " + ids() + "."));
  }

  Stream<TicketOfficeNode> running() {
    return slots.values().stream().flatMap(slot -> slot.node().stream());
  }

  /**
   * Starts a node as soon as its previous actor system has terminated.
   *
   * @return a stage that completes when the node is running
   * @throws ProblemException with the HTTP status 409 if the node is already starting or running
   */
  CompletionStage<Done> start(String id) {
    return startIfDown(slot(id))
        .orElseThrow(() -> conflict(id + " is starting or running already."));
  }

  private Optional<CompletionStage<Done>> startIfDown(NodeSlot slot) {
    return slot.tryMarkStarting()
        ? Optional.of(
            slot.systemTerminated().thenApplyAsync(terminated -> startNow(slot), blockingExecutor))
        : Optional.empty();
  }

  private void restartDowned(NodeSlot slot) {
    startIfDown(slot)
        .ifPresent(restart ->
            restart.whenComplete((done, failure) -> {
              if (failure != null) {
                LOG.error(
                    "The cluster removed node {}, and the node's automatic restart failed."
                        + " Start the node from the ticket office's web page.",
                    slot.id(),
                    failure);
              }
            }));
  }

  private Done startNow(NodeSlot slot) {
    try {
      var node = new TicketOfficeNode(configOf(slot), slot.adminPort());
      slot.markUp(node, () -> restartDowned(slot));

      return Done.done();
    } catch (RuntimeException e) {
      slot.markStartFailed();
      throw e;
    }
  }

  private Stream<Address> addresses() {
    return slots.values().stream().map(NodeSlot::address);
  }

  /**
   * Stops a node as if its process had crashed.
   *
   * @throws ProblemException with the HTTP status 409 if the node is not running
   */
  void kill(String id) {
    var slot = slot(id);
    slot.takeNode()
        .orElseThrow(() -> notRunning(id))
        .kill(addresses().filter(other -> !other.equals(slot.address())));
  }

  /**
   * Returns the running node with the given id.
   *
   * @throws ProblemException with the HTTP status 409 if the node is not running
   */
  TicketOfficeNode requireRunning(String id) {
    return slot(id).node().orElseThrow(() -> notRunning(id));
  }

  private static ProblemException notRunning(String id) {
    return conflict(id + " is not running.");
  }

  private static ProblemException conflict(String detail) {
    return new ProblemException(StatusCodes.CONFLICT, detail);
  }

  /**
   * Terminates all running nodes concurrently. The returned stage completes when these nodes have
   * terminated.
   */
  CompletionStage<Done> terminate() {
    running().forEach(TicketOfficeNode::terminate);
    return CompletionStages.all(slots.values().stream().map(NodeSlot::systemTerminated).toList())
        .thenApply(all -> Done.done());
  }

  /**
   * Returns the nodes that are ready to accept commands, or all running nodes if no node is ready
   * yet.
   */
  List<TicketOfficeNode> available() {
    var ready = running().filter(TicketOfficeNode::isReady).toList();
    return ready.isEmpty() ? running().toList() : ready;
  }

  /**
   * Returns the node through which to send commands to the given show (the entity that sells the
   * tickets for one performance), or empty if no node is running.
   */
  Optional<TicketOfficeNode> nodeFor(String show) {
    var available = available();
    return available.isEmpty()
        ? Optional.empty()
        : Optional.of(available.get(Math.floorMod(show.hashCode(), available.size())));
  }

  /**
   * Holds the address, the data directory and the state of one node across restarts. While the node
   * is running, the slot also holds the current {@link TicketOfficeNode}.
   */
  static final class NodeSlot {
    private final String id;
    private final Address address;
    private final int adminPort;
    private final Path data;
    private final NodeObserver observer;
    private boolean starting;
    private Optional<TicketOfficeNode> node = Optional.empty();
    private CompletionStage<Done> systemTerminated = CompletableFuture.completedStage(Done.done());

    /** The lifecycle state of a node, as reported to the demo's web page. */
    enum Phase {
      UP,
      STARTING,
      DOWN;

      @JsonValue
      String word() {
        return AdminJson.word(this);
      }
    }

    /**
     * Creates the slot of a node that has not been started yet.
     *
     * @param adminPort the preferred port of the node's web console, or 0 for any free port
     */
    NodeSlot(String id, Address address, int adminPort, Path data) {
      this.id = id;
      this.address = address;
      this.adminPort = adminPort;
      this.data = data;
      this.observer = new NodeObserver(id);
    }

    String id() {
      return id;
    }

    Address address() {
      return address;
    }

    int adminPort() {
      return adminPort;
    }

    Path data() {
      return data;
    }

    synchronized Phase phase() {
      if (node.isPresent()) {
        return Phase.UP;
      }
      return starting ? Phase.STARTING : Phase.DOWN;
    }

    synchronized ObservedNode observed() {
      return observer.observed(phase());
    }

    /** Returns the running node, or empty if the node is down or still starting. */
    synchronized Optional<TicketOfficeNode> node() {
      return node;
    }

    /** Returns a stage that completes when the node's most recent actor system has terminated. */
    synchronized CompletionStage<Done> systemTerminated() {
      return systemTerminated;
    }

    /**
     * Marks the node as starting, provided that it is down.
     *
     * @return false if the node is already starting or running
     */
    synchronized boolean tryMarkStarting() {
      var isDown = phase() == Phase.DOWN;
      starting |= isDown;
      return isDown;
    }

    synchronized void markStartFailed() {
      starting = false;
    }

    /**
     * Records that the node has started, and arranges for it to be marked as down when its actor
     * system terminates.
     *
     * @param onDowned runs if the node terminates although the demo has not stopped it, which
     *     happens when the cluster downs the node
     */
    synchronized void markUp(TicketOfficeNode startedNode, Runnable onDowned) {
      starting = false;
      node = Optional.of(startedNode);
      observer.started(startedNode);
      systemTerminated = startedNode.terminated();
      systemTerminated.thenRun(() -> {
        if (markDown(startedNode) && !startedNode.isStopped()) {
          onDowned.run();
        }
      });
    }

    /**
     * Marks the node as down and returns it, so that the caller can stop it. Returns empty if the
     * node was not running.
     */
    synchronized Optional<TicketOfficeNode> takeNode() {
      var takenNode = node;
      takenNode.ifPresent(this::markDown);
      return takenNode;
    }

    /**
     * Marks the node as down. Does nothing and returns false if this slot no longer holds {@code
     * stoppedNode}.
     */
    private synchronized boolean markDown(TicketOfficeNode stoppedNode) {
      if (node.filter(stoppedNode::equals).isEmpty()) {
        return false;
      }
      node = Optional.empty();
      observer.stopped();
      return true;
    }
  }
}
