package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.internal.core.transport.request.ControlMessageFormat;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.pekko.serialization.Serialization;

/**
 * Serves the outside clients of one node, and holds the limits that their connections share.
 * Thread-safe.
 */
public final class ClientService {
  final Serialization serialization;
  final ClientAccess groups;
  final ControlMessageFormat controls;
  final RequestPayloads payloads;
  final Limits limits;

  final ByteBudget incompleteFrames;
  final ByteBudget requests;
  final ByteBudget replies;

  /** For the small frames that must be sent even if {@link #replies} is exhausted. */
  final ByteBudget notices;

  private final AtomicInteger clients = new AtomicInteger();

  /**
   * The limits of a node for its outside clients.
   *
   * @param memoryBytes the memory for all frames that are being received, served or sent
   */
  public record Limits(int maxClients, int maxReplyBytes, long memoryBytes) {}

  public ClientService(Serialization serialization, ClientAccess groups, Limits limits) {
    this.serialization = serialization;
    this.groups = groups;
    this.limits = limits;
    this.controls = new ControlMessageFormat(serialization);
    this.payloads = new RequestPayloads(serialization);
    var sixteenth = limits.memoryBytes() / 16;
    this.incompleteFrames = new ByteBudget(3 * sixteenth);
    this.requests = new ByteBudget(6 * sixteenth, limits.maxClients());
    this.replies = new ByteBudget(6 * sixteenth);
    this.notices = new ByteBudget(sixteenth);
  }

  /**
   * Serves a connection whose client has been authenticated.
   *
   * @param onRejected receives the reason when the connection or a request is rejected
   */
  public ServedConnection accept(Wire wire, Consumer<Throwable> onRejected) {
    return new ServedConnection(this, wire, onRejected);
  }

  /** Tells a client why it is not served, and closes the connection. */
  public static void refuse(Wire wire, String reason) {
    wire.write(ClientFrames.readRest(ClientFrames.refused(reason)), wire::close);
  }

  boolean tryAddClient() {
    var max = limits.maxClients();
    return clients.getAndUpdate(count -> count < max ? count + 1 : count) < max;
  }

  void removeClient() {
    clients.decrementAndGet();
  }

  long usedBytes() {
    return incompleteFrames.used() + requests.used() + replies.used() + notices.used();
  }
}
