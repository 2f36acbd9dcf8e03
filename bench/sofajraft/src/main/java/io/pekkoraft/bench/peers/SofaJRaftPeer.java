package io.pekkoraft.bench.peers;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Requests.Callback;
import io.pekkoraft.bench.load.Workload;
import java.nio.ByteBuffer;

/** SOFAJRaft with its defaults: a log in RocksDB that is synced, and reads by ReadIndex. */
public final class SofaJRaftPeer implements RaftPeer {
  private static final byte[] NO_CONTEXT = new byte[0];

  private final Counter counter = new Counter();
  private Node node;

  /** Counts the commands. */
  private static final class Counter extends StateMachineAdapter {
    private volatile long count;

    @Override
    public void onApply(Iterator entries) {
      for (; entries.hasNext(); entries.next()) {
        count++;
        if (entries.done() != null) {
          entries.done().run(Status.OK());
        }
      }
    }
  }

  @Override
  public void start(PeerOptions options) {
    var peers = new Configuration();
    options.numbers().forEach(peer -> peers.addPeer(id(options, peer)));
    var settings = new NodeOptions();
    settings.setInitialConf(peers);
    settings.setLogUri(options.directory().resolve("log").toString());
    settings.setRaftMetaUri(options.directory().resolve("meta").toString());
    settings.setFsm(counter);
    options
        .electionTimeout()
        .ifPresent(timeout -> settings.setElectionTimeoutMs((int) timeout.toMillis()));
    node = new RaftGroupService("bench", id(options, options.number()), settings).start();
  }

  private static PeerId id(PeerOptions options, int peer) {
    return PeerId.parsePeer("127.0.0.1:" + options.port(peer));
  }

  @Override
  public boolean leads(Workload workload) {
    return node.isLeader(false);
  }

  @Override
  public Requests open(Workload workload) {
    return Requests.ofBytes(workload, this::propose, this::read, () -> counter.count);
  }

  private void propose(byte[] command, Callback callback) {
    node.apply(new Task(ByteBuffer.wrap(command), status -> callback.completed(failure(status))));
  }

  private void read(Callback callback) {
    node.readIndex(
        NO_CONTEXT,
        new ReadIndexClosure() {
          @Override
          public void run(Status status, long index, byte[] context) {
            callback.completed(failure(status));
          }
        });
  }

  private static Throwable failure(Status status) {
    return status.isOk() ? null : new IllegalStateException(status.toString());
  }
}
