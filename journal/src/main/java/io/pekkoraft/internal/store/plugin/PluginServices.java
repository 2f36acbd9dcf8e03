package io.pekkoraft.internal.store.plugin;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.JournalDispatchers;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.group.EntityTraffic;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.reader.ActorHost;
import io.pekkoraft.internal.store.reader.FeedReader;
import io.pekkoraft.internal.store.reader.NodeReaders;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.jspecify.annotations.Nullable;

/**
 * The extension that holds what the persistence plugins of one actor system share, such as the
 * client of the event store, the payload codec and the readers. A reader ({@link FeedReader}) runs
 * one query against the event store. Each plugin accesses these services through its {@link
 * PluginStore}. This class is thread-safe.
 */
public final class PluginServices implements Extension {
  private static final ExtensionKey<PluginServices> ID = new ExtensionKey<>(PluginServices::new);

  private static final int MIN_READER_BYTES = 1 << 20;

  final ActorSystem<?> system;
  final Duration timeout;
  final PluginSections sections;
  final PayloadCodec codec;
  final EntityTraffic traffic;
  final Executor serializers;
  final SequenceGaps gaps = new SequenceGaps();
  final SeenRepairs repairs = new SeenRepairs();
  final SnapshotNamespaces snapshotNamespaces = new SnapshotNamespaces();
  final RecoveryPrefetch prefetch;
  private final long readerBytes;
  private volatile @Nullable NodeReaders readers;
  private volatile @Nullable EventClient client;

  private PluginServices(ActorSystem<?> system) {
    if (IncludedConfigs.isWithoutJournal(system.settings().config())) {
      throw new IllegalStateException(IncludedConfigs.NO_JOURNAL);
    }
    this.system = system;
    this.timeout = system.settings().config().getDuration("pekko-raft.persistence.timeout");
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException(
          "pekko-raft.persistence.timeout must be positive, but is "
              + SettingsReader.text(timeout)
              + ".");
    }
    ReliableDeliveryCheck.run(system.settings().config(), timeout);
    this.readerBytes =
        Math.max(MIN_READER_BYTES, MemoryBudget.get(system).bytesFor(MemoryBudget.Share.QUERIES));
    this.prefetch =
        new RecoveryPrefetch(MemoryBudget.get(system).bytesFor(MemoryBudget.Share.RECOVERIES));
    this.sections = new PluginSections(system.settings().config());
    this.codec = new PayloadCodec(system);
    this.traffic = EntityTraffic.get(system);
    this.serializers = JournalDispatchers.newEntityExecutor(system);
  }

  public static PluginServices get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  /**
   * Returns the running readers that this node lists in its status reports. If this extension has
   * not been started, the method returns an empty list and does not start it.
   */
  public static List<FeedReader> runningReaders(ActorSystem<?> system) {
    var started = system.hasExtension(ID) ? get(system).readers : null;
    return started == null ? List.of() : started.running();
  }

  /**
   * Connects the plugins to the event store, and creates the {@link NodeReaders}, which opens a
   * reader for each query. This method is called once, while the actor system starts.
   */
  public void connect(EventClient client, long maxReaderBytes) {
    var clock = clock();
    var host = new ActorHost(system, "raft-readers", () -> clock.read().millis());
    this.readers = new NodeReaders(client, host, timeout, Math.min(readerBytes, maxReaderBytes));
    this.client = client;
  }

  ClusterClock clock() {
    return ClusterClock.get(system);
  }

  NodeReaders readers() {
    client(); // Throws if connect() has not been called.
    return readers;
  }

  EventClient client() {
    var connected = client;
    if (connected == null && TestPlugins.areUsedBy(system)) {
      throw new IllegalStateException(
          "This actor system opens no event store, because it uses Pekko's plugins for tests."
              + " Either use Pekko's test plugins for all persistence plugins and the read journal,"
              + " or use the replicated plugins for all of them and include"
              + " classpath(\"pekko-raft-test\").");
    }

    if (connected == null) {
      throw new IllegalStateException(
          "The event store has not started with this actor system. Include pekko-raft-persistence"
              + " in its configuration, and do not override library-extensions there: list your own"
              + " extensions in pekko.extensions or pekko.actor.typed.extensions.");
    }
    return connected;
  }
}
