package io.pekkoraft.bench.peers;

import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.statemachine.StateMachine;
import io.microraft.store.sqlite.RaftSqliteStore;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** MicroRaft with its SQLite store, and with the transport of this benchmark. */
public final class MicroRaftPeer implements RaftPeer {
  private static final Object GROUP = "bench";
  private static final byte[] QUERY = new byte[1];

  private Endpoint self;
  private RaftNode node;

  /** Keeps the last command. */
  private static final class LastCommand implements StateMachine {
    private volatile Object last;

    @Override
    public Object runOperation(long commitIndex, Object operation) {
      last = operation;
      return null;
    }

    @Override
    public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
      chunks.accept(new byte[Long.BYTES]);
    }

    @Override
    public void installSnapshot(long commitIndex, List<Object> chunks) {}

    @Override
    public Object getNewTermOperation() {
      return new byte[1];
    }
  }

  @Override
  public void start(PeerOptions options) throws IOException {
    self = Endpoint.of(options.number());
    var transport = new TcpTransport(options, new MessageFormat(GROUP));
    var database = options.directory().resolve("raft.db").toFile();
    node =
        RaftNode.newBuilder()
            .setGroupId(GROUP)
            .setLocalEndpoint(self)
            .setInitialGroupMembers(
                options.numbers().stream()
                    .map(peer -> (RaftEndpoint) Endpoint.of(peer))
                    .collect(Collectors.toList()))
            .setTransport(transport)
            .setStateMachine(new LastCommand())
            .setStore(RaftSqliteStore.create(database, RecordFormat.MODEL, new RecordFormat()))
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
  public boolean isLeader() {
    return self.equals(node.getTerm().getLeaderEndpoint());
  }

  @Override
  public void propose(byte[] command, Callback callback) {
    node.replicate(command).whenComplete((result, failure) -> callback.completed(failure));
  }

  @Override
  public void read(Callback callback) {
    node.query(QUERY, QueryPolicy.LINEARIZABLE, Optional.empty(), Optional.empty())
        .whenComplete((result, failure) -> callback.completed(failure));
  }
}
