package io.pekkoraft.internal.core.transport;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts of the messages from other nodes that this node has dropped, or has failed to handle,
 * since it started. A message is addressed to a peer (a member of a Raft group), to a service (a
 * named request handler), or to the node itself. {@link NodeMessage.Relayed} messages that are
 * dropped during routing are not counted.
 *
 * @param unknownSenders the number of messages from a node that is unknown or may not send such a
 *     message, or from an address other than the known address of the sending peer
 * @param unknownReceivers the number of messages for a peer or service that does not run on this
 *     node, and of requests to a peer that is about to be stopped
 * @param late the number of duplicate requests, and of replies to requests that were no longer in
 *     flight, for example because they had timed out
 * @param malformed the number of messages that could not be read, and of rejected connections
 * @param failed the number of messages whose handler threw an exception. These messages may have
 *     taken effect
 */
public record NodeCounters(
    long unknownSenders, long unknownReceivers, long late, long malformed, long failed) {

  /**
   * The mutable counters that the transport increments. {@link #counters} returns their current
   * values as a {@link NodeCounters}. Thread-safe.
   */
  public static final class DropCounters {
    private static final Logger LOG = LoggerFactory.getLogger(DropCounters.class);

    private final AtomicLong unknownSenders = new AtomicLong();
    private final AtomicLong unknownReceivers = new AtomicLong();
    private final AtomicLong late = new AtomicLong();
    private final AtomicLong malformed = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();

    public void recordUnknownSender() {
      unknownSenders.incrementAndGet();
    }

    public void recordUnknownReceiver() {
      unknownReceivers.incrementAndGet();
    }

    public void recordLate() {
      late.incrementAndGet();
    }

    public void recordMalformed(String from, Throwable cause) {
      var message =
          "This node rejected a message or connection from "
              + PrintableText.line(from)
              + ". Check that the sender is a node of this cluster with a compatible version and"
              + " the same TLS settings";
      countAndLog(malformed, message, cause);
    }

    public void recordFailed(String from, Throwable cause) {
      var message =
          "This node failed to handle a message from "
              + PrintableText.line(from)
              + "; the message may have taken effect. Correct the cause that the stack trace shows,"
              + " or report it as a bug";
      countAndLog(failed, message, cause);
    }

    /**
     * Counts and logs a failure. Only the first failure of each kind is logged as a warning,
     * because many may follow.
     */
    private static void countAndLog(AtomicLong counter, String message, Throwable cause) {
      if (counter.getAndIncrement() == 0) {
        LOG.warn("{}. Further failures of this kind are logged at DEBUG level", message, cause);
      } else {
        LOG.debug("{}", message, cause);
      }
    }

    public NodeCounters counters() {
      return new NodeCounters(
          unknownSenders.get(), unknownReceivers.get(), late.get(), malformed.get(), failed.get());
    }
  }
}
