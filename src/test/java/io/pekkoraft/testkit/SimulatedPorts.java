package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.group.OutsidePeers;
import io.pekkoraft.internal.core.transport.outside.ClientAccess;
import io.pekkoraft.internal.core.transport.outside.ClientService;
import io.pekkoraft.internal.core.transport.outside.Endpoint;
import io.pekkoraft.internal.core.transport.outside.GroupView;
import io.pekkoraft.internal.core.transport.outside.ServedConnection;
import io.pekkoraft.internal.core.transport.outside.ServedGroup;
import io.pekkoraft.internal.core.transport.outside.Wire;
import io.pekkoraft.protocol.ClientMessage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Connects the clients and subscribers of a simulation as outside clients. Both ends run the
 * production code; only the sockets are simulated, as streams of bytes that arrive in random
 * pieces.
 */
final class SimulatedPorts {
  private static final int MAX_FRAME_BYTES = 1 << 24;
  private static final long MAX_LATENCY_NANOS = 3_000_000;

  private final Cluster cluster;
  private final SimulatedClient.Shared shared;
  private final SplittableRandom random;
  private final long memoryBytes;
  private final IdentityHashMap<Node, ClientService> services = new IdentityHashMap<>();
  private final Map<PeerId, Integer> ports = new TreeMap<>();
  private final List<End> ends = new ArrayList<>();

  /** Each client is given only the address of {@code seed}. */
  SimulatedPorts(Cluster cluster, PeerId seed, long memoryBytes) {
    this.cluster = cluster;
    this.shared = cluster.shared();
    this.random = shared.world().random();
    this.memoryBytes = memoryBytes;
    cluster.routeClients((process, system) ->
        new OutsidePeers(
            system,
            PeerProcesses.GROUP,
            List.of(addressOf(seed)),
            (node, onOpen, receiver) -> dial(process, node, onOpen, receiver),
            MAX_FRAME_BYTES));
  }

  private Endpoint addressOf(PeerId peer) {
    return new Endpoint(peer.value(), ports.getOrDefault(peer, 1));
  }

  /** Gives a peer's node another address. Its connections fall silent. */
  void move(PeerId peer) {
    shared.record(peer, "moves to another address");
    ports.put(peer, addressOf(peer).port() + 1);
    ends.stream().filter(end -> end.process.peer().equals(peer)).forEach(End::silenceBothWays);
  }

  /** Resets a connection, silences it in one or both directions, or corrupts its next bytes. */
  void disturbOne() {
    ends.removeIf(end -> end.isClosed || !end.process.isAlive());
    if (!ends.isEmpty()) {
      var end = ends.get(random.nextInt(ends.size()));
      switch (random.nextInt(4)) {
        case 0 -> end.close();
        case 1 -> end.isSilent = true;
        case 2 -> end.silenceBothWays();
        default -> end.corruptsNextWrite = true;
      }
    }
  }

  private void dial(Node client, Endpoint node, Consumer<Wire> onOpen, Wire.Receiver receiver) {
    var near = new End(client);
    near.receiver = receiver;
    cluster.later(
        Duration.ofNanos(latency()),
        () -> {
          var peer = PeerId.of(node.host());
          var server = shared.processes().reachable(peer).filter(_ -> node.equals(addressOf(peer)));
          if (server.isEmpty()) {
            near.deliver(() -> receiver.closed("Connection refused."));
            return;
          }
          var far = new End(server.get());
          near.other = far;
          far.other = near;
          ends.addAll(List.of(near, far));
          far.deliver(() -> accept(far));
          near.deliver(() -> onOpen.accept(near));
        });
  }

  private void accept(End end) {
    var connection = services.computeIfAbsent(end.process, this::newService).accept(end, _ -> {});
    end.receiver = connection;
    tickLater(end, connection);
  }

  private void tickLater(End end, ServedConnection connection) {
    cluster.later(
        ServedConnection.TICK,
        () ->
            end.deliver(() -> {
              if (!end.isClosed) {
                connection.tick();
                tickLater(end, connection);
              }
            }));
  }

  private ClientService newService(Node process) {
    var access = ClientAccess.get(process.system());
    access.allow(PeerProcesses.GROUP, new LocalPeer(process));
    return new ClientService(
        SerializationExtension.get(process.system()),
        access,
        new ClientService.Limits(1024, MAX_FRAME_BYTES - 1024, memoryBytes));
  }

  private long latency() {
    return 1 + random.nextLong(MAX_LATENCY_NANOS);
  }

  private final class LocalPeer implements ServedGroup {
    private final Node process;

    LocalPeer(Node process) {
      this.process = process;
    }

    @Override
    public GroupView view() {
      var peers = new TreeMap<PeerId, Endpoint>();
      cluster.peers().forEach(peer -> peers.put(peer, addressOf(peer)));
      var maxBytes = shared.settings().proposals().maxCommandBytes();
      return new GroupView(groupId(), maxBytes, PeerId.setOf(process.peer().value()), peers);
    }

    @Override
    public GroupId groupId() {
      return shared.network().groupIdOf(process);
    }

    @Override
    public boolean ask(
        PeerId peer,
        Function<ActorRef<Object>, ClientMessage> request,
        Duration timeout,
        BiConsumer<Object, Throwable> callback) {
      var actor = shared.processes().reference(process);
      if (actor == null || !peer.equals(process.peer())) {
        return false;
      }
      shared.oracles().countRequest();
      var asks = LocalAsk.in(process.system());
      asks.ask(actor, actor::tell, request, asks.deadlineAfter(timeout), Runnable::run, callback);
      return true;
    }
  }

  private final class End implements Wire {
    private final Node process;
    private final Queue<Runnable> inbox = new ArrayDeque<>();
    private Wire.Receiver receiver;
    private End other;
    private long lastArrival;
    private boolean isClosed;
    private boolean isSilent;
    private boolean corruptsNextWrite;

    End(Node process) {
      this.process = process;
    }

    void silenceBothWays() {
      isSilent = true;
      other.isSilent = true;
    }

    /** The queue keeps the order, because the simulator runs a process's tasks in any order. */
    void deliver(Runnable event) {
      inbox.add(event);
      process.execute(() -> inbox.remove().run());
    }

    private void transmit(Runnable event) {
      var now = shared.world().now();
      lastArrival = Math.max(lastArrival + 1, now + latency());
      shared
          .world()
          .after(
              lastArrival - now,
              () -> {
                if (!isSilent && other.process.isAlive()) {
                  other.deliver(event);
                } else if (!isSilent && random.nextBoolean()) {
                  close(); // The host of a process that has exited resets the connection.
                }
              });
    }

    @Override
    public void execute(Runnable task) {
      deliver(task);
    }

    @Override
    public void write(byte[] bytes, Runnable whenDone) {
      if (corruptsNextWrite) {
        corruptsNextWrite = false;
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      }
      for (var from = 0; from < bytes.length && !isClosed; ) {
        var to = random.nextInt(4) == 0 ? random.nextInt(from, bytes.length) + 1 : bytes.length;
        var piece = ByteBuffer.wrap(Arrays.copyOfRange(bytes, from, to));
        transmit(() -> other.receive(piece));
        from = to;
      }
      deliver(whenDone);
    }

    private void receive(ByteBuffer bytes) {
      if (!isClosed) {
        receiver.received(bytes);
      }
    }

    @Override
    public void close() {
      if (!isClosed) {
        isClosed = true;
        deliver(() -> receiver.closed("The connection has closed."));
        transmit(other::close);
      }
    }
  }
}
