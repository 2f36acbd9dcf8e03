package io.pekkoraft.bench.peers;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import io.pekkoraft.bench.load.JacksonCommands;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Counts the commands, and replies to each message with the count. It takes no snapshots. */
final class CountingService implements ClusteredService {
  static final byte[] QUERY = new byte[1];

  private final UnsafeBuffer reply = new UnsafeBuffer(new byte[Long.BYTES]);
  private volatile boolean isLeader;
  private Cluster cluster;
  private long count;

  boolean isLeader() {
    return isLeader;
  }

  @Override
  public void onStart(Cluster started, Image snapshot) {
    cluster = started;
  }

  @Override
  public void onRoleChange(Cluster.Role role) {
    isLeader = role == Cluster.Role.LEADER;
  }

  @Override
  public void onSessionMessage(
      ClientSession session, long time, DirectBuffer bytes, int offset, int length, Header header) {
    if (bytes.getByte(offset) != 0) {
      var command = new byte[length];
      bytes.getBytes(offset, command);
      JacksonCommands.read(command);
    }
    reply.putLong(0, length == QUERY.length ? count : ++count);
    while (session.offer(reply, 0, Long.BYTES) < 0) {
      cluster.idleStrategy().idle();
    }
  }

  @Override
  public void onSessionOpen(ClientSession session, long time) {}

  @Override
  public void onSessionClose(ClientSession session, long time, CloseReason reason) {}

  @Override
  public void onTimerEvent(long id, long time) {}

  @Override
  public void onTakeSnapshot(ExclusivePublication publication) {}

  @Override
  public void onTerminate(Cluster terminated) {}
}
