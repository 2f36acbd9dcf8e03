package io.pekkoraft.bench.peers;

import io.aeron.CommonContext;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Workload;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;

/**
 * A member of an Aeron Cluster, or a client with a media driver of its own. Unlike with Aeron's
 * defaults, the log is synced before each acknowledgement. {@code jvm.options} has the further
 * tuning.
 */
public final class AeronPeer implements RaftPeer {
  private static final String HOST = "127.0.0.1";
  private static final String LOCAL_CHANNEL = "aeron:ipc?term-length=64k";
  private static final String ANY_PORT = "aeron:udp?endpoint=" + HOST + ":0";
  private static final String SESSION_CHANNEL = "aeron:ipc?term-length=4m";
  private static final int SYNC_DATA = 1;
  private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Deletes Aeron's buffers in shared memory when this process has ended, also by a kill. */
  private static final String CLEANER = "read -r nothing; rm -rf \"$0\"";

  /** A member has ports for ingress, consensus, log, catch-up and archive, in this order. */
  private static final int PORTS = 5;

  private final CountingService service = new CountingService();
  private PeerOptions options;
  private AeronSession session;
  private String buffers;

  /** Whether this process is sending requests. */
  private volatile boolean isCaller;

  /** Kept, so that its input stays open. */
  private Process cleaner;

  /**
   * Aeron's threads poll, and are made for cores of their own. Here they share the cores, so an
   * idle thread yields 50 times, and then sleeps for up to 100 µs.
   */
  static IdleStrategy idleStrategy() {
    return new BackoffIdleStrategy(0, 50, 1000, TimeUnit.MICROSECONDS.toNanos(100));
  }

  /** A client's threads rest between its loads, so that they do not slow the other cases. */
  private IdleStrategy clientIdleStrategy() {
    var polling = idleStrategy();
    return new IdleStrategy() {
      @Override
      public void idle(int work) {
        if (work > 0) {
          reset();
        } else {
          idle();
        }
      }

      @Override
      public void idle() {
        if (isCaller) {
          polling.idle();
        } else {
          LockSupport.parkNanos(REST_NANOS);
        }
      }

      @Override
      public void reset() {
        polling.reset();
      }
    };
  }

  @Override
  public void start(PeerOptions options) throws IOException {
    this.options = options;
    buffers = CommonContext.getAeronDirectoryName() + "-bench-" + options.port();
    var cleaning = new ProcessBuilder("sh", "-c", CLEANER, buffers);
    cleaning.environment().remove("LD_PRELOAD"); // The cleaner outlives that library's files.
    cleaner = cleaning.start();
    var driver =
        new MediaDriver.Context()
            .aeronDirectoryName(buffers)
            .dirDeleteOnStart(true)
            .threadingMode(ThreadingMode.SHARED);
    if (options.isClient()) {
      MediaDriver.launch(driver.sharedIdleStrategy(clientIdleStrategy()));
      return;
    }
    var clusterDirectory = options.directory().resolve("cluster").toFile();
    ClusteredMediaDriver.launch(
        driver.sharedIdleStrategy(idleStrategy()),
        archive(options),
        consensus(options).clusterDir(clusterDirectory));
    ClusteredServiceContainer.launch(
        new ClusteredServiceContainer.Context()
            .aeronDirectoryName(buffers)
            .clusterDir(clusterDirectory)
            .idleStrategySupplier(AeronPeer::idleStrategy)
            .archiveContext(archiveClient())
            .clusteredService(service));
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
  public boolean leads(Workload workload) {
    return service.isLeader();
  }

  /** Aeron Cluster has no reads, so a linearizable read is a message in the log. */
  @Override
  public Requests open(Workload workload) {
    isCaller = true;
    if (session == null) {
      session = new AeronSession(sessionContext(), clientIdleStrategy());
    }
    Requests.Sender reader = callback -> session.send(CountingService.QUERY, callback);
    return Requests.ofBytes(
            workload, session::send, reader, () -> (Long) reader.await(1, TimeUnit.MINUTES))
        .withRelease(() -> isCaller = false);
  }

  private AeronCluster.Context sessionContext() {
    var context = new AeronCluster.Context().aeronDirectoryName(buffers);
    if (!options.isClient()) {
      return context.ingressChannel(SESSION_CHANNEL).egressChannel(SESSION_CHANNEL);
    }
    return context
        .ingressChannel("aeron:udp?term-length=4m")
        .ingressEndpoints(
            options.numbers().stream()
                .map(peer -> (peer - 1) + "=" + HOST + ":" + options.port(peer))
                .collect(Collectors.joining(",")))
        .egressChannel(ANY_PORT + "|term-length=4m");
  }
}
