package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.internal.core.common.util.MessageBatcher.Batch;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.ClientMessage.SessionRequest;
import io.pekkoraft.protocol.RaftMessage;

/**
 * The commands, session requests and reads that have arrived for a peer while it was busy. Handling
 * such a request costs the peer less than passing a message through its mailbox, so the requests
 * share one message. Each request has its own {@code replyTo}, and so its own outcome and deadline.
 */
public record RequestBatch(Batch<Request<?>> requests) implements RaftMessage {
  /** Returns true if a batch may contain the message. */
  public static boolean accepts(ClientMessage message) {
    return message instanceof Propose
        || message instanceof ReadRequest
        || message instanceof SessionRequest;
  }
}
