package io.pekkoraft.bench.peers;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A server of etcd, and a client that is connected to it. Unlike the other systems, etcd is not
 * embedded: each request crosses a connection to the server.
 */
public class EtcdPeer implements RaftPeer {
  private static final int KEYS = 1000;
  private static final int SECONDS_TO_START = 60;

  private final List<ByteSequence> keys =
      IntStream.range(0, KEYS).mapToObj(number -> bytes("key-" + number)).toList();
  private final AtomicInteger next = new AtomicInteger();
  private ServerProcess server;
  private String endpoint;
  private Client client;
  private KV store;

  @Override
  public void start(PeerOptions options) throws Exception {
    endpoint = clientUrl(options, options.number());
    server = ServerProcess.start(serverCommand(options));
    client = Client.builder().endpoints(endpoint).build();
    store = client.getKVClient();
    var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS_TO_START);
    while (!acceptsCommands()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "etcd at "
                + endpoint
                + " has accepted no command for "
                + SECONDS_TO_START
                + " s since its start; its own messages are in the same log.");
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  final Client client() {
    return client;
  }

  private List<String> serverCommand(PeerOptions options) {
    var number = options.number();
    var cluster =
        options.numbers().stream()
            .map(peer -> "n" + peer + "=" + peerUrl(options, peer))
            .collect(Collectors.joining(","));
    var command =
        new ArrayList<>(
            List.of(
                "etcd",
                "--name=n" + number,
                "--data-dir=" + options.directory().resolve("etcd"),
                "--listen-client-urls=" + endpoint,
                "--advertise-client-urls=" + endpoint,
                "--listen-peer-urls=" + peerUrl(options, number),
                "--initial-advertise-peer-urls=" + peerUrl(options, number),
                "--initial-cluster=" + cluster,
                "--logger=zap",
                "--log-level=warn"));
    options
        .electionTimeout()
        .ifPresent(timeout -> {
          command.add("--election-timeout=" + timeout.toMillis());
          command.add("--heartbeat-interval=" + timeout.toMillis() / 10);
        });
    return command;
  }

  private static String clientUrl(PeerOptions options, int peer) {
    return "http://127.0.0.1:" + options.port(peer);
  }

  private static String peerUrl(PeerOptions options, int peer) {
    return "http://127.0.0.1:" + (options.port(peer) + 1);
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private boolean acceptsCommands() throws InterruptedException {
    try {
      store.put(keys.get(0), bytes("started")).get(1, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  @Override
  public boolean isLeader() {
    try {
      var status = client.getMaintenanceClient().statusMember(endpoint).get(1, TimeUnit.SECONDS);
      return status.getLeader() == status.getHeader().getMemberId();
    } catch (ExecutionException | TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void propose(byte[] command, Callback callback) {
    store
        .put(keys.get(Math.floorMod(next.getAndIncrement(), KEYS)), ByteSequence.from(command))
        .whenComplete((reply, failure) -> callback.completed(failure));
  }

  @Override
  public void read(Callback callback) {
    store.get(keys.get(0)).whenComplete((reply, failure) -> callback.completed(failure));
  }

  @Override
  public long serverPid() {
    return server.pid();
  }

  @Override
  public void close() {
    if (server != null) {
      server.kill();
    }
  }
}
