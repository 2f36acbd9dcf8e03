package io.pekkoraft.bench.peers;

import io.aeron.CommonContext;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;

/**
 * A member of an Aeron Cluster, with a client on the leader. Unlike with Aeron's defaults, the log
 * is synced before each acknowledgement. {@code jvm.options} has the further tuning.
 */
public final class AeronPeer implements RaftPeer {
  private static final String HOST = "127.0.0.1";
  private static final String LOCAL_CHANNEL = "aeron:ipc?term-length=64k";
  private static final String ANY_PORT = "aeron:udp?endpoint=" + HOST + ":0";
  private static final int SYNC_DATA = 1;

  /** Deletes Aeron's buffers in shared memory when this process has ended, also by a kill. */
  private static final String CLEANER = "read -r nothing; rm -rf \"$0\"";

  /** A member has ports for ingress, consensus, log, catch-up and archive, in this order. */
  private static final int PORTS = 5;

  private final CountingService service = new CountingService();
  private AeronSession session;
  private String buffers;

  /** Kept, so that its input stays open. */
  private Process cleaner;

  /**
   * Aeron's threads poll, and are made for cores of their own. Here they share the cores, so an
   * idle thread yields 50 times, and then sleeps for up to 100 µs.
   */
  static IdleStrategy idleStrategy() {
    return new BackoffIdleStrategy(0, 50, 1000, TimeUnit.MICROSECONDS.toNanos(100));
  }

  @Override
  public void start(PeerOptions options) throws IOException {
    buffers = CommonContext.getAeronDirectoryName() + "-bench-" + options.port();
    cleaner = new ProcessBuilder("sh", "-c", CLEANER, buffers).start();
    var clusterDirectory = options.directory().resolve("cluster").toFile();
    ClusteredMediaDriver.launch(
        new MediaDriver.Context()
            .aeronDirectoryName(buffers)
            .dirDeleteOnStart(true)
            .threadingMode(ThreadingMode.SHARED)
            .sharedIdleStrategy(idleStrategy()),
        archive(options),
        consensus(options).clusterDir(clusterDirectory));
    ClusteredServiceContainer.launch(
        new ClusteredServiceContainer.Context()
            .aeronDirectoryName(buffers)
            .clusterDir(clusterDirectory)
            .idleStrategySupplier(AeronPeer::idleStrategy)
            .archiveContext(archiveClient())
            .clusteredService(service));
    session = AeronSession.start(buffers, service::isLeader);
  }

  private Archive.Context archive(PeerOptions options) {
    return new Archive.Context()
        .aeronDirectoryName(buffers)
        .archiveDir(options.directory().resolve("archive").toFile())
        .threadingMode(ArchiveThreadingMode.SHARED)
        .idleStrategySupplier(AeronPeer::idleStrategy)
        .fileSyncLevel(SYNC_DATA)
        .catalogFileSyncLevel(SYNC_DATA)
        .recordingEventsEnabled(false)
        .controlChannel("aeron:udp?endpoint=" + HOST + ":" + (options.port() + PORTS - 1))
        .localControlChannel(LOCAL_CHANNEL)
        .replicationChannel(ANY_PORT);
  }

  private ConsensusModule.Context consensus(PeerOptions options) {
    var context =
        new ConsensusModule.Context()
            .aeronDirectoryName(buffers)
            .clusterMemberId(options.number() - 1)
            .clusterMembers(
                options.numbers().stream()
                    .map(peer -> member(options, peer))
                    .collect(Collectors.joining("|")))
            .ingressChannel("aeron:udp?term-length=1m")
            .isIpcIngressAllowed(true)
            .replicationChannel(ANY_PORT)
            .logChannel("aeron:udp?term-length=16m")
            .fileSyncLevel(SYNC_DATA)
            .idleStrategySupplier(AeronPeer::idleStrategy)
            .archiveContext(archiveClient());
    options
        .electionTimeout()
        .ifPresent(timeout -> context.leaderHeartbeatTimeoutNs(timeout.toNanos()));
    return context;
  }

  private static String member(PeerOptions options, int peer) {
    return (peer - 1)
        + IntStream.range(0, PORTS)
            .mapToObj(offset -> "," + HOST + ":" + (options.port(peer) + offset))
            .collect(Collectors.joining());
  }

  private AeronArchive.Context archiveClient() {
    return new AeronArchive.Context()
        .aeronDirectoryName(buffers)
        .controlRequestChannel(LOCAL_CHANNEL)
        .controlResponseChannel(LOCAL_CHANNEL)
        .lock(NoOpLock.INSTANCE);
  }

  @Override
  public boolean isLeader() {
    return service.isLeader() && session.isConnected();
  }

  @Override
  public void propose(byte[] command, Callback callback) {
    session.send(command, callback);
  }

  /** Aeron Cluster has no reads, so a linearizable read is a message in the log. */
  @Override
  public void read(Callback callback) {
    session.send(new byte[Long.BYTES], callback);
  }
}
