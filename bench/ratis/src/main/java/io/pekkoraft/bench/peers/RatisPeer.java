package io.pekkoraft.bench.peers;

import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Requests.Callback;
import io.pekkoraft.bench.load.Workload;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.TimeDuration;

/** Apache Ratis over gRPC with its defaults, except that reads are linearizable. */
public final class RatisPeer implements RaftPeer {
  private final Counter counter = new Counter();
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();
  private RaftServer server;
  private RaftGroup group;
  private RaftPeerId self;

  /** Counts the commands. */
  private static final class Counter extends BaseStateMachine {
    private volatile long count;

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      var entry = transaction.getLogEntry();
      count++;
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      return CompletableFuture.completedFuture(Message.EMPTY);
    }

    @Override
    public CompletableFuture<Message> query(Message request) {
      return CompletableFuture.completedFuture(Message.EMPTY);
    }
  }

  @Override
  public void start(PeerOptions options) throws IOException {
    var peers =
        options.numbers().stream()
            .map(peer ->
                org.apache.ratis.protocol.RaftPeer.newBuilder()
                    .setId(id(peer))
                    .setAddress("127.0.0.1:" + options.port(peer))
                    .build())
            .toList();
    group = RaftGroup.valueOf(RaftGroupId.valueOf(new UUID(0, 1)), peers);
    self = id(options.number());
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(options.directory().toFile()));
    GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
    GrpcConfigKeys.Server.setPort(properties, options.port());
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    options
        .electionTimeout()
        .ifPresent(timeout -> {
          RaftServerConfigKeys.Rpc.setTimeoutMin(properties, duration(timeout));
          RaftServerConfigKeys.Rpc.setTimeoutMax(properties, duration(timeout.multipliedBy(2)));
        });
    server =
        RaftServer.newBuilder()
            .setServerId(self)
            .setGroup(group)
            .setProperties(properties)
            .setStateMachine(counter)
            .build();
    server.start();
  }

  private static TimeDuration duration(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static RaftPeerId id(int peer) {
    return RaftPeerId.valueOf("n" + peer);
  }

  @Override
  public boolean leads(Workload workload) {
    try {
      return server.getDivision(group.getGroupId()).getInfo().isLeaderReady();
    } catch (IOException e) {
      return false; // The group has not started yet.
    }
  }

  @Override
  public Requests open(Workload workload) {
    return Requests.ofBytes(workload, this::propose, this::read, () -> counter.count);
  }

  private void propose(byte[] command, Callback callback) throws IOException {
    submit(
        Message.valueOf(UnsafeByteOperations.unsafeWrap(command)),
        RaftClientRequest.writeRequestType(),
        callback);
  }

  private void read(Callback callback) throws IOException {
    submit(Message.EMPTY, RaftClientRequest.readRequestType(), callback);
  }

  private void submit(Message message, RaftClientRequest.Type type, Callback callback)
      throws IOException {
    var request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(self)
            .setGroupId(group.getGroupId())
            .setCallId(calls.incrementAndGet())
            .setMessage(message)
            .setType(type)
            .build();
    server
        .submitClientRequestAsync(request)
        .whenComplete(
            (reply, failure) -> callback.completed(failure == null ? failure(reply) : failure));
  }

  private static Throwable failure(RaftClientReply reply) {
    if (reply.isSuccess()) {
      return null;
    }
    return reply.getException() != null
        ? reply.getException()
        : new IllegalStateException(reply.toString());
  }
}
