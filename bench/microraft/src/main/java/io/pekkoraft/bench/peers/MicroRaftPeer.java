package io.pekkoraft.bench.peers;

import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.statemachine.StateMachine;
import io.pekkoraft.bench.load.JacksonCommands;
import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Requests.Callback;
import io.pekkoraft.bench.load.Workload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** MicroRaft with the transport and the store of this benchmark. */
public final class MicroRaftPeer implements RaftPeer {
  private static final Object GROUP = "bench";
  private static final byte[] QUERY = new byte[1];

  private Endpoint self;
  private RaftNode node;

  /** Counts the commands. */
  private static final class Counter implements StateMachine {
    private long count;

    @Override
    public Object runOperation(long commitIndex, Object operation) {
      if (operation instanceof byte[] command && command.length > QUERY.length) {
        if (command[0] != 0) {
          JacksonCommands.read(command);
        }
        count++;
      }
      return count;
    }

    @Override
    public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
      chunks.accept(ByteBuffer.allocate(Long.BYTES).putLong(count).array());
    }

    @Override
    public void installSnapshot(long commitIndex, List<Object> chunks) {
      count = ByteBuffer.wrap((byte[]) chunks.getFirst()).getLong();
    }

    @Override
    public Object getNewTermOperation() {
      return QUERY;
    }
  }

  @Override
  public void start(PeerOptions options) throws IOException {
    self = Endpoint.of(options.number());
    var transport = new TcpTransport(options, new MessageFormat(GROUP));
    node =
        RaftNode.newBuilder()
            .setGroupId(GROUP)
            .setLocalEndpoint(self)
            .setInitialGroupMembers(
                options.numbers().stream()
                    .map(peer -> (RaftEndpoint) Endpoint.of(peer))
                    .collect(Collectors.toList()))
            .setTransport(transport)
            .setStateMachine(new Counter())
            .setStore(new FileStore(options.directory().resolve("log")))
            .setModelFactory(RecordFormat.MODEL)
            .setConfig(config(options))
            .build();
    transport.receive(node::handle);
    node.start().join();
  }

  /** MicroRaft has heartbeats of 1 s at least, so their timeout is 2 s at least. */
  private static RaftConfig config(PeerOptions options) {
    var config = RaftConfig.newBuilder();
    options
        .electionTimeout()
        .ifPresent(timeout ->
            config
                .setLeaderHeartbeatPeriodSecs(1)
                .setLeaderHeartbeatTimeoutSecs(Math.max(2, timeout.toSeconds()))
                .setLeaderElectionTimeoutMillis(timeout.toMillis()));
    return config.build();
  }

  @Override
  public boolean leads(Workload workload) {
    return self.equals(node.getTerm().getLeaderEndpoint());
  }

  @Override
  public Requests open(Workload workload) {
    return Requests.ofBytes(
        workload,
        this::propose,
        this::read,
        () -> (Long) query().get(1, TimeUnit.MINUTES).getResult());
  }

  private void propose(byte[] command, Callback callback) {
    node.replicate(command).whenComplete(callback);
  }

  private void read(Callback callback) {
    query()
        .whenComplete((reply, failure) ->
            callback.accept(failure == null ? reply.getResult() : null, failure));
  }

  private CompletableFuture<Ordered<Object>> query() {
    return node.query(QUERY, QueryPolicy.LINEARIZABLE, Optional.empty(), Optional.empty());
  }
}
