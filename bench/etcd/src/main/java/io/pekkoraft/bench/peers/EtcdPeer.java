package io.pekkoraft.bench.peers;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Requests.Callback;
import io.pekkoraft.bench.load.Workload;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A server of etcd, and a client that is connected to it. Unlike the other systems, etcd is not
 * embedded: each request crosses a connection to the server.
 */
public final class EtcdPeer implements RaftPeer {
  private static final int FEW_KEYS = 1000;
  private static final int SECONDS_TO_START = 60;
  private static final ByteSequence LOCK = bytes("lock");

  private final Keys manyKeys = new Keys();
  private final Queue<Long> unusedLeases = new ConcurrentLinkedQueue<>();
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
      store.put(bytes("started"), bytes("")).get(1, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  @Override
  public boolean leads(Workload workload) {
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
  public Requests open(Workload workload) throws Exception {
    if (workload.operation() == Workload.Operation.LOCK) {
      // Acquiring creates a key, and releasing deletes it.
      return new Requests(this::lock, () -> revision() / 2);
    }
    var isLarge = workload.variant() == Workload.Variant.DISK;
    if (isLarge) {
      fill();
    }
    Supplier<String> names =
        isLarge ? manyKeys::next : () -> "key-" + ThreadLocalRandom.current().nextInt(FEW_KEYS);
    return Requests.ofBytes(
        workload,
        (value, callback) ->
            store.put(bytes(names.get()), ByteSequence.from(value)).whenComplete(callback),
        callback -> store.get(bytes(names.get())).whenComplete(callback),
        this::revision);
  }

  /** Each change of the keys increments the revision. */
  private long revision() throws Exception {
    return store.get(LOCK).get(1, TimeUnit.MINUTES).getHeader().getRevision();
  }

  private void fill() throws Exception {
    if (store.get(bytes(Keys.name(Keys.COUNT - 1))).get(1, TimeUnit.MINUTES).getCount() == 0) {
      var value = ByteSequence.from(new byte[Long.BYTES]);
      Keys.fill(
          Keys.COUNT,
          keys -> {
            var puts = keys.stream().map(key -> Op.put(bytes(key), value, PutOption.DEFAULT));
            return store.txn().Then(puts.toArray(Op[]::new)).commit();
          });
    }
  }

  /** Each contender keeps its lease, which is so long that it needs no renewal. */
  private void lock(Callback callback) {
    var unused = unusedLeases.poll();
    long lease =
        unused != null
            ? unused
            : client.getLeaseClient().grant(TimeUnit.DAYS.toSeconds(1)).join().getID();
    var locks = client.getLockClient();
    locks
        .lock(LOCK, lease)
        .thenCompose(held -> locks.unlock(held.getKey()))
        .whenComplete((released, failure) -> {
          unusedLeases.add(lease);
          callback.completed(failure);
        });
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
