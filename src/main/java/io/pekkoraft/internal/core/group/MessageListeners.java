package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Lets tools such as the dashboard observe the peers of this actor system. A registered listener is
 * notified of each message that a peer sends, and of each batch of entries that a leader has both
 * appended and applied. A listener can also isolate a peer to simulate a network partition.
 *
 * <p>The peers call the listeners directly, so a listener must be thread-safe and must not block.
 */
public final class MessageListeners implements Extension {
  private static final ExtensionKey<MessageListeners> ID =
      new ExtensionKey<>(system -> new MessageListeners());

  private volatile List<Listener> listeners = List.of();

  public interface Listener {
    /**
     * Called when a peer of this actor system sends a message. The message may still be lost or
     * dropped.
     */
    default void sent(String group, PeerId from, PeerId to, PeerMessage message) {}

    /**
     * Called when a leader has applied a batch of entries, {@code nanos} nanoseconds after it began
     * to replicate the batch.
     */
    default void applied(String group, PeerId leader, int entries, long nanos) {}

    /**
     * Returns true if the messages to and from {@code peer} must be dropped, to simulate a network
     * partition.
     */
    default boolean isolates(PeerKey peer) {
      return false;
    }
  }

  private MessageListeners() {}

  public static MessageListeners get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Adds a listener, unless it is already registered. */
  public synchronized void add(Listener listener) {
    if (!listeners.contains(listener)) {
      var updated = new ArrayList<>(listeners);
      updated.add(listener);
      listeners = List.copyOf(updated);
    }
  }

  /**
   * Removes a listener. A peer that is notifying the listeners at the same moment may still call
   * it.
   */
  public synchronized void remove(Listener listener) {
    listeners = listeners.stream().filter(other -> !other.equals(listener)).toList();
  }

  boolean isIsolated(PeerKey peer) {
    return listeners.stream().anyMatch(listener -> listener.isolates(peer));
  }

  /**
   * Wraps the network of the peer {@code self}, so that the listeners see each message that the
   * peer sends, and so that such a message is dropped if its sender or its receiver is isolated.
   */
  PeerNetwork observeNetwork(String group, PeerId self, PeerNetwork network) {
    return network.filtered((to, message) -> {
      for (var listener : listeners) {
        listener.sent(group, self, to, message);
      }
      return listeners.isEmpty()
          || !(isIsolated(new PeerKey(group, self)) || isIsolated(new PeerKey(group, to)));
    });
  }

  /**
   * Wraps the metrics of the peer {@code self}, so that the listeners see each batch of entries
   * that the peer appends and applies as the leader.
   */
  RaftMetrics observeMetrics(String group, PeerId self, RaftMetrics metrics) {
    return new ObservedMetrics(
        metrics,
        (entries, nanos) -> {
          for (var listener : listeners) {
            listener.applied(group, self, entries, nanos);
          }
        });
  }

  /**
   * Forwards all measurements to {@code metrics}, and additionally passes calls of {@code applied}
   * to {@code appliedListener}.
   */
  record ObservedMetrics(RaftMetrics metrics, AppliedListener appliedListener)
      implements RaftMetrics {
    interface AppliedListener {
      void applied(int entries, long nanos);
    }

    @Override
    public void proposed(int bytes) {
      metrics.proposed(bytes);
    }

    @Override
    public void refused(ProposalsRefused.Reason reason) {
      metrics.refused(reason);
    }

    @Override
    public void applied(int entries, long nanos) {
      appliedListener.applied(entries, nanos);
      metrics.applied(entries, nanos);
    }

    @Override
    public void appended(int entries, long bytes) {
      metrics.appended(entries, bytes);
    }

    @Override
    public void written(long nanos) {
      metrics.written(nanos);
    }

    @Override
    public void read(ReadConsistency consistency) {
      metrics.read(consistency);
    }

    @Override
    public void notified(int count) {
      metrics.notified(count);
    }

    @Override
    public void subscriberTooLate() {
      metrics.subscriberTooLate();
    }

    @Override
    public void slowHandler(String kind, Class<?> type, long nanos) {
      metrics.slowHandler(kind, type, nanos);
    }

    @Override
    public void electionStarted() {
      metrics.electionStarted();
    }

    @Override
    public void electionWon(long nanos) {
      metrics.electionWon(nanos);
    }
  }
}
