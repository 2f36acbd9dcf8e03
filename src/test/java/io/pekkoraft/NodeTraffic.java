package io.pekkoraft;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.artery.RemoteInstrument;

/** Counts the messages that the transport of an actor system sends over Artery, and their bytes. */
public final class NodeTraffic extends RemoteInstrument {
  /** The settings that send all messages over Artery and install this instrument. */
  public static final String SETTINGS =
      ConnectedNodes.OVER_ARTERY
          + "pekko.remote.artery.advanced.instruments = [\""
          + NodeTraffic.class.getName()
          + "\"]\n";

  // Artery creates an instance for each of its streams, so the counters are static.
  private static final Map<Key, Counters> SENT = new ConcurrentHashMap<>();

  private final ExtendedActorSystem system;

  private record Key(ExtendedActorSystem system, String messageType) {}

  private record Counters(LongAdder messages, LongAdder bytes) {}

  public NodeTraffic(ExtendedActorSystem system) {
    this.system = system;
  }

  /**
   * The number of messages that a node has sent.
   *
   * @param messageType the simple name of the message's class, such as {@code PeerDelivery}
   */
  public static long messages(ActorSystem<?> system, String messageType) {
    return counters(system, messageType).messages().sum();
  }

  /** The total size of the messages that {@link #messages} counts, in bytes. */
  public static long bytes(ActorSystem<?> system, String messageType) {
    return counters(system, messageType).bytes().sum();
  }

  private static Counters counters(ActorSystem<?> system, String messageType) {
    return counters((ExtendedActorSystem) system.classicSystem(), messageType);
  }

  private static Counters counters(ExtendedActorSystem system, String messageType) {
    return SENT.computeIfAbsent(
        new Key(system, messageType), key -> new Counters(new LongAdder(), new LongAdder()));
  }

  /** Pekko reserves the identifiers from 1 to 7 for its own instruments. */
  @Override
  public byte identifier() {
    return 8;
  }

  @Override
  public void remoteWriteMetadata(
      ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

  @Override
  public void remoteMessageSent(
      ActorRef recipient, Object message, ActorRef sender, int size, long time) {
    if (recipient.path().name().startsWith("raft-transport")) {
      var counters = counters(system, message.getClass().getSimpleName());
      counters.messages().increment();
      counters.bytes().add(size);
    }
  }

  @Override
  public void remoteReadMetadata(
      ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

  @Override
  public void remoteMessageReceived(
      ActorRef recipient, Object message, ActorRef sender, int size, long time) {}
}
