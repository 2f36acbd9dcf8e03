package io.pekkoraft.bench.peers;

import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Requests.Callback;
import io.pekkoraft.bench.load.Workload;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.stream.Collectors;
import org.jgroups.JChannel;
import org.jgroups.raft.Options;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.StateMachine;

/**
 * jgroups-raft with its file log, synced. Its reads are not linearizable: the leader also serves
 * them without a quorum.
 */
public final class JGroupsRaftPeer implements RaftPeer {
  private static final Options IGNORE_RESULT = Options.create(true);
  private static final byte[] QUERY = new byte[1];

  private final Counter counter = new Counter();
  private RaftHandle raft;

  /** Counts the commands. */
  private static final class Counter implements StateMachine {
    private volatile long count;

    @Override
    public byte[] apply(byte[] data, int offset, int length, boolean serializeResponse) {
      if (length > QUERY.length) {
        count++;
      }
      return null;
    }

    @Override
    public void readContentFrom(DataInput in) throws IOException {
      count = in.readLong();
    }

    @Override
    public void writeContentTo(DataOutput out) throws IOException {
      out.writeLong(count);
    }
  }

  @Override
  public void start(PeerOptions options) throws Exception {
    var name = name(options.number());
    // The placeholders of jgroups-raft.xml.
    System.setProperty("bench.port", "" + options.port());
    System.setProperty(
        "bench.hosts",
        options.numbers().stream()
            .map(peer -> "127.0.0.1[" + options.port(peer) + "]")
            .collect(Collectors.joining(",")));
    System.setProperty(
        "bench.members",
        options.numbers().stream().map(JGroupsRaftPeer::name).collect(Collectors.joining(",")));
    System.setProperty("bench.id", name);
    System.setProperty("bench.directory", options.directory().toString());
    options
        .electionTimeout()
        .ifPresent(timeout -> System.setProperty("bench.suspect", "" + timeout.toMillis()));
    var stack = JGroupsRaftPeer.class.getResourceAsStream("/jgroups-raft.xml");
    var channel = new JChannel(stack).name(name);
    raft = new RaftHandle(channel, counter);
    channel.connect("bench");
  }

  private static String name(int peer) {
    return "n" + peer;
  }

  @Override
  public boolean leads(Workload workload) {
    return raft.isLeader();
  }

  @Override
  public Requests open(Workload workload) {
    return Requests.ofBytes(workload, this::propose, this::read, () -> counter.count);
  }

  private void propose(byte[] command, Callback callback) throws Exception {
    raft.setAsync(command, 0, command.length, IGNORE_RESULT).whenComplete(callback);
  }

  private void read(Callback callback) throws Exception {
    raft.getAsync(QUERY, 0, QUERY.length, Options.DEFAULT_OPTIONS).whenComplete(callback);
  }
}
