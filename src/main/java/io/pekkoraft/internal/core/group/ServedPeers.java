package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.outside.ClientAccess;
import io.pekkoraft.internal.core.transport.outside.Endpoint;
import io.pekkoraft.internal.core.transport.outside.GroupView;
import io.pekkoraft.internal.core.transport.outside.ServedGroup;
import io.pekkoraft.internal.core.transport.tcp.TcpSettings;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Offers this node's peers of one group to outside clients. */
@NullMarked
public final class ServedPeers implements ServedGroup {
  private final ActorSystem<?> system;
  private final PeerRegistry registry;
  private final TcpSettings tcp;
  private final String group;
  private final int maxRequestBytes;
  private final BooleanSupplier isOpen;

  private ServedPeers(
      ActorSystem<?> system, String group, int maxRequestBytes, BooleanSupplier isOpen) {
    this.system = system;
    this.registry = PeerRegistry.get(system);
    this.tcp = TcpSettings.of(system.settings().config());
    this.group = group;
    this.maxRequestBytes = maxRequestBytes;
    this.isOpen = isOpen;
  }

  /**
   * Lets outside clients use a group of the application.
   *
   * @param isOpen false while the group must not receive requests, such as a machine group that is
   *     still being bootstrapped
   */
  public static void allow(
      ActorSystem<?> system, String group, PeerSettings settings, BooleanSupplier isOpen) {
    var peers = new ServedPeers(system, group, settings.proposals().maxCommandBytes(), isOpen);
    ClientAccess.get(system).allow(group, peers);
  }

  @Override
  public GroupView view() {
    var node = RaftNode.get(system);
    var here = new TreeSet<PeerId>();
    var peers = new TreeMap<PeerId, Endpoint>();
    for (var peer : node.peersOf(group)) {
      registry.find(group, peer).ifPresent(_ -> here.add(peer));
      node.nodeOf(group, peer)
          .ifPresent(at -> peers.put(peer, new Endpoint(at.getHost().orElseThrow(), tcp.port(at))));
    }
    return new GroupView(here.isEmpty() ? GroupId.NONE : groupId(), maxRequestBytes, here, peers);
  }

  @Override
  public GroupId groupId() {
    return isOpen.getAsBoolean() ? registry.groupIdOf(group) : GroupId.NONE;
  }

  @Override
  public boolean ask(
      PeerId peer,
      Function<ActorRef<Object>, ClientMessage> request,
      Duration timeout,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback) {
    return registry.askLocal(new PeerKey(group, peer), request, timeout, callback);
  }
}
